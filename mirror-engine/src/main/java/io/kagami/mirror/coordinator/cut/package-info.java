/** Keeps a mirror's consistent cut, and takes a failover to it. {@link io.kagami.mirror.coordinator.cut.ConsistentCuts} is the entry point. */
package io.kagami.mirror.coordinator.cut;
