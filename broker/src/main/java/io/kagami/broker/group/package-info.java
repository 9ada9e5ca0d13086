/** Runs the group coordinator on the partitions of {@code __consumer_offsets}. */
package io.kagami.broker.group;
