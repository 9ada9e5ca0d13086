/** Reads the points of the backup for an undo. */
package io.kagami.broker.mirror.undo;
