package io.kagami.mirror.core.packed;

import io.kagami.mirror.core.PartitionName;

/** The key of a committed offset whose topic is known by its name. */
public record GroupPartition(String group, PartitionName at) {
    private static final OffsetMap.Shape<GroupPartition, String> SHAPE = new OffsetMap.Shape<>(
            key -> key.at().topic(),
            GroupPartition::group,
            key -> key.at().partition(),
            (group, topic, partition) -> new GroupPartition(group, new PartitionName(topic, partition)));

    public static <V> OffsetMap<GroupPartition, String, V> newMap(Codec<V> values) {
        return new OffsetMap<>(SHAPE, values);
    }
}
