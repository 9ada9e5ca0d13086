/** Topologies, membership and task assignment of streams groups. */
package io.kagami.broker.group.core.streams;
