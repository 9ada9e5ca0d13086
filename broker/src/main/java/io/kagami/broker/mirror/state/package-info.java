/** Partition states, stop positions and synced offsets in {@code __mirror_state}. */
package io.kagami.broker.mirror.state;
