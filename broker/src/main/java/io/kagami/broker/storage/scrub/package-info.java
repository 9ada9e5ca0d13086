/** Schedules the passes over a node's files, and reports them and the known damage. */
package io.kagami.broker.storage.scrub;
