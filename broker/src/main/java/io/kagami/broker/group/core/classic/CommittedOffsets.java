package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/** The committed offsets of one group, by topic and partition. */
public final class CommittedOffsets {
    private static final Codec<Commit> COMMIT = new Codec<>(
            (out, commit) -> out.number(commit.offset())
                    .number(commit.leaderEpoch())
                    .text(commit.metadata())
                    .number(commit.commitTimestampMs())
                    .number(commit.expireTimestampMs()),
            in -> new Commit(in.number(), (int) in.number(), in.text(), in.number(), in.number()));
    /** Looking a topic up takes as long as unpacking so many offsets. */
    private static final int OFFSETS_PER_LOOKUP = 4;

    private final PackedMap<PartitionName, Commit> offsets = new PackedMap<>(Codec.PARTITION, COMMIT);
    private long bytes;
    /** No name of a topic here is longer. */
    private int topicLengthMax;

    /** A null value removes. */
    public void put(String topic, int partition, Commit value) {
        PartitionName at = new PartitionName(topic, partition);
        boolean hadTopic = hasTopic(topic);
        topicLengthMax = Math.max(topicLengthMax, value == null ? 0 : topic.length());
        Commit before = value == null ? offsets.remove(at) : offsets.put(at, value);
        bytes += Footprint.offset(value) - Footprint.offset(before);
        if (value != null && !hadTopic) {
            bytes += Footprint.topic(topic);
        } else if (value == null && hadTopic && !hasTopic(topic)) {
            bytes -= Footprint.topic(topic);
        }
    }

    /** See {@link Footprint}. */
    public long bytes() {
        return bytes;
    }

    /** Null when nothing is committed. */
    public Commit get(String topic, int partition) {
        // A lookup packs the name, and a request can ask for very many partitions under one name of 32 KB.
        return topic.length() > topicLengthMax ? null : offsets.get(new PartitionName(topic, partition));
    }

    public boolean hasTopic(String topic) {
        return offsets.anyStartsWith(key -> key.name(topic));
    }

    /** In the order of the topics and partitions. */
    public Map<PartitionName, Commit> all() {
        return Collections.unmodifiableMap(offsets);
    }

    /** In the same order. */
    public Stream<Map.Entry<PartitionName, Commit>> of(Set<String> topics) {
        return topics.size() < offsets.size() / OFFSETS_PER_LOOKUP
                ? topics.stream().sorted().flatMap(topic -> offsets.startingWith(key -> key.name(topic)))
                : offsets.entrySet().stream()
                        .filter(offset -> topics.contains(offset.getKey().topic()));
    }

    public boolean isEmpty() {
        return offsets.isEmpty();
    }

    /** Tombstones for those that match, without removing anything. */
    public List<GroupRecord> tombstones(String groupId, BiPredicate<String, Commit> which) {
        return offsets.entrySet().stream()
                .filter(offset -> which.test(offset.getKey().topic(), offset.getValue()))
                .<GroupRecord>map(offset -> new GroupRecord.Offset(
                        groupId, offset.getKey().topic(), offset.getKey().partition(), null))
                .toList();
    }
}
