/** The stop sequence of a partition, and the receipt of a failover or drain. */
package io.kagami.mirror.failover.core;
