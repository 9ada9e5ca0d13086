package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Reads high watermarks, or the offsets at a timestamp, from the source's leaders with ListOffsets, which a byte quota does not empty. Used on the mirror's loop only. */
public final class EndOffsets {
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long EARLIEST_LOCAL = -4;
    private static final short EARLIEST_LOCAL_VERSION = 8;
    private static final int PARTITIONS_PER_REQUEST = 2_000;

    /** @param error why the offset is -1; null if it is known, or if no record is as new as the requested timestamp */
    public record End(long offset, String error) {
        public static End unknown(String error) {
            return new End(-1, error);
        }
    }

    private final SourceCluster source;
    private final long timestamp;
    private final IsolationLevel isolation;
    private final Consumer<Map<SourceKey, End>> done;
    private final Map<SourceKey, End> ends = new LinkedHashMap<>();
    private int pending = 1;

    private EndOffsets(
            SourceCluster source, long timestamp, IsolationLevel isolation, Consumer<Map<SourceKey, End>> done) {
        this.timestamp = timestamp;
        this.isolation = isolation;
        this.source = source;
        this.done = done;
    }

    /** Calls {@code done} once, with an entry for each partition. The leaders are those of the last metadata. */
    public static void read(SourceCluster source, Collection<SourceKey> keys, Consumer<Map<SourceKey, End>> done) {
        new EndOffsets(source, LATEST, IsolationLevel.READ_UNCOMMITTED, done).start(keys);
    }

    /** As {@link #read}, for any ListOffsets timestamp and as a read_committed consumer: the latest offset is the last stable offset. */
    public static void readCommitted(
            SourceCluster source, Collection<SourceKey> keys, long timestamp, Consumer<Map<SourceKey, End>> done) {
        new EndOffsets(source, timestamp, IsolationLevel.READ_COMMITTED, done).start(keys);
    }

    /** As {@link #read}, for the log start offsets. */
    static void readStarts(SourceCluster source, Collection<SourceKey> keys, Consumer<Map<SourceKey, End>> done) {
        new EndOffsets(source, EARLIEST, IsolationLevel.READ_UNCOMMITTED, done).start(keys);
    }

    /** As {@link #read}, for the first offsets in local segments. They are 0 on a broker that is too old for tiered storage. */
    static void readLocalStarts(SourceCluster source, Collection<SourceKey> keys, Consumer<Map<SourceKey, End>> done) {
        new EndOffsets(source, EARLIEST_LOCAL, IsolationLevel.READ_UNCOMMITTED, done).start(keys);
    }

    private void start(Collection<SourceKey> keys) {
        Map<Integer, List<SourceKey>> byLeader = new TreeMap<>();
        for (SourceKey key : keys) {
            int leader = source.leader(key.topic(), key.partition()).node();
            if (!source.same(key)) {
                ends.put(key, End.unknown("the topic was recreated on the source"));
            } else if (leader < 0) {
                ends.put(key, End.unknown("the partition has no leader on the source"));
            } else {
                ends.put(key, End.unknown("the source omitted the partition from its ListOffsets response"));
                byLeader.computeIfAbsent(leader, node -> new ArrayList<>()).add(key);
            }
        }
        byLeader.forEach((leader, led) -> {
            for (int from = 0; from < led.size(); from += PARTITIONS_PER_REQUEST) {
                request(leader, led.subList(from, Math.min(led.size(), from + PARTITIONS_PER_REQUEST)));
            }
        });
        finishOne();
    }

    private void request(int leader, List<SourceKey> keys) {
        Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
        Map<TopicPartition, SourceKey> requested = new HashMap<>();
        for (SourceKey key : keys) {
            requested.put(new TopicPartition(key.topic(), key.partition()), key);
            topics.computeIfAbsent(key.topic(), name -> new ListOffsetsTopic().setName(name))
                    .partitions()
                    .add(new ListOffsetsPartition()
                            .setPartitionIndex(key.partition())
                            .setCurrentLeaderEpoch(source.fencingEpoch(key.topic(), key.partition()))
                            .setTimestamp(timestamp));
        }
        pending++;
        source.send(
                leader,
                new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setIsolationLevel(isolation.id())
                        .setTopics(new ArrayList<>(topics.values())),
                reply -> {
                    try (reply) {
                        ((ListOffsetsResponseData) reply.body()).topics().forEach(topic -> topic.partitions()
                                .forEach(row -> ends.replace(
                                        requested.get(new TopicPartition(topic.name(), row.partitionIndex())),
                                        row.errorCode() == 0 && (row.offset() >= 0 || timestamp >= 0)
                                                ? new End(row.offset(), null)
                                                : End.unknown("ListOffsets returned no offset ("
                                                        + Errors.forCode(row.errorCode()) + ")"))));
                        if (timestamp == EARLIEST_LOCAL && reply.version() < EARLIEST_LOCAL_VERSION) {
                            keys.forEach(key -> ends.put(key, new End(0, null)));
                        }
                    }
                    finishOne();
                },
                failure -> {
                    keys.forEach(key -> ends.put(key, End.unknown(Texts.reason(failure))));
                    finishOne();
                });
    }

    private void finishOne() {
        if (--pending == 0) {
            done.accept(ends);
        }
    }
}
