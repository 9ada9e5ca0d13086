/** Compares the replicas of mirror partitions with the source, for {@code kagami mirrors verify}. */
package io.kagami.broker.mirror.verify;
