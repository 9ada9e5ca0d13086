/** Keeps a mirror's consistent cut, and takes a failover to it. {@link io.kagami.mirror.cut.coordinator.ConsistentCuts} is the entry point. */
package io.kagami.mirror.cut.coordinator;
