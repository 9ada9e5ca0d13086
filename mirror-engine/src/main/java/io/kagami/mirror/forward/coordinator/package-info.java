/** Turns forwarding on and off, reports who still uses the source, and holds the writes for a drain. */
package io.kagami.mirror.forward.coordinator;
