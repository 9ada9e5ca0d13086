/** Keeps the offsets that the mirrored records cover, sets groups back in a failover, and compares them with the source. */
package io.kagami.mirror.sync.covered;
