/** Runs the stop of each partition on its leader. */
package io.kagami.mirror.failover.leader;
