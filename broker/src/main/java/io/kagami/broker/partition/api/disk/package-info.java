/** Reads logs for requests without letting a network thread wait for a disk. */
package io.kagami.broker.partition.api.disk;
