package io.kagami.mirror.core.packed;

import java.util.Collections;
import java.util.Set;

/** The key of a table with one entry for each group and topic. */
public record GroupTopic(String group, String topic) {
    private static final OffsetMap.Shape<GroupTopic, String> SHAPE = new OffsetMap.Shape<>(
            GroupTopic::topic, GroupTopic::group, key -> 0, (group, topic, partition) -> new GroupTopic(group, topic));

    public static <V> OffsetMap<GroupTopic, String, V> newMap(Codec<V> values) {
        return new OffsetMap<>(SHAPE, values);
    }

    public static Set<GroupTopic> newSet() {
        return Collections.newSetFromMap(newMap(Codec.MEMBER));
    }
}
