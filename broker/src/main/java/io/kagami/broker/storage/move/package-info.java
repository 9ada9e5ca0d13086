/** Carries logs from one data directory to another while they are used. */
package io.kagami.broker.storage.move;
