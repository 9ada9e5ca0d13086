package io.kagami.mirror.core;

/** A partition by its topic's name, as groups and transactions know it. */
public record PartitionName(String topic, int partition) {}
