/** Clusters of several nodes: replication, growth, administration, recovery and upgrades. */
package io.kagami.it.cluster;
