package io.kagami.broker.core.cluster;

import org.apache.kafka.common.Uuid;

/** A partition, named by the id of its topic. */
public record PartitionId(Uuid topicId, int partition) {}
