package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** The committed offsets of one group, by topic and partition. */
public final class CommittedOffsets {
    private final NavigableMap<String, NavigableMap<Integer, Commit>> topics = new TreeMap<>();
    private long bytes;

    /** A null value removes. */
    public void put(String topic, int partition, Commit value) {
        NavigableMap<Integer, Commit> partitions = topics.get(topic);
        if (partitions == null) {
            partitions = new TreeMap<>();
            topics.put(topic, partitions);
            bytes += Footprint.topic(topic);
        }
        Commit before = value == null ? partitions.remove(partition) : partitions.put(partition, value);
        bytes += Footprint.offset(value) - Footprint.offset(before);
        if (partitions.isEmpty()) {
            topics.remove(topic);
            bytes -= Footprint.topic(topic);
        }
    }

    /** See {@link Footprint}. */
    public long bytes() {
        return bytes;
    }

    /** Null when nothing is committed. */
    public Commit get(String topic, int partition) {
        return topics.getOrDefault(topic, Collections.emptyNavigableMap()).get(partition);
    }

    public NavigableMap<String, NavigableMap<Integer, Commit>> all() {
        return Collections.unmodifiableNavigableMap(topics);
    }

    public boolean isEmpty() {
        return topics.isEmpty();
    }

    /** Tombstones for those that match, without removing anything. */
    public List<GroupRecord> tombstones(String groupId, BiPredicate<String, Commit> which) {
        List<GroupRecord> records = new ArrayList<>();
        for (Map.Entry<String, NavigableMap<Integer, Commit>> topic : topics.entrySet()) {
            for (Map.Entry<Integer, Commit> partition : topic.getValue().entrySet()) {
                if (which.test(topic.getKey(), partition.getValue())) {
                    records.add(new GroupRecord.Offset(groupId, topic.getKey(), partition.getKey(), null));
                }
            }
        }
        return records;
    }
}
