/** Reverses mistakes on the source, by running a stop, a push and a handover. */
package io.kagami.mirror.undo.coordinator;
