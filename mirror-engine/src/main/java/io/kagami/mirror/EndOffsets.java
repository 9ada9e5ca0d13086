package io.kagami.mirror;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Reads high watermarks from the source's leaders with ListOffsets, which a byte quota does not empty. Used on the mirror's loop only. */
final class EndOffsets {
    private static final long LATEST = -1;
    private static final int PARTITIONS_PER_REQUEST = 2_000;

    /** @param error why the offset is -1, otherwise null */
    record End(long offset, String error) {
        static End unknown(String error) {
            return new End(-1, error);
        }
    }

    private final SourceCluster source;
    private final Consumer<Map<MirrorPart, End>> done;
    private final Map<MirrorPart, End> ends = new LinkedHashMap<>();
    private int pending = 1;

    private EndOffsets(SourceCluster source, Consumer<Map<MirrorPart, End>> done) {
        this.source = source;
        this.done = done;
    }

    /** Calls {@code done} once, with an entry for each partition. The leaders are those of the last metadata. */
    static void read(SourceCluster source, Collection<MirrorPart> parts, Consumer<Map<MirrorPart, End>> done) {
        new EndOffsets(source, done).start(parts);
    }

    private void start(Collection<MirrorPart> parts) {
        Map<Integer, List<MirrorPart>> byLeader = new TreeMap<>();
        for (MirrorPart part : parts) {
            int leader = source.leader(part.id.topic(), part.id.partition()).node();
            if (!source.same(part.source)) {
                ends.put(part, End.unknown("the topic was recreated on the source"));
            } else if (leader < 0) {
                ends.put(part, End.unknown("it has no leader on the source"));
            } else {
                ends.put(part, End.unknown("the source omitted it from ListOffsets"));
                byLeader.computeIfAbsent(leader, node -> new ArrayList<>()).add(part);
            }
        }
        byLeader.forEach((leader, led) -> {
            for (int from = 0; from < led.size(); from += PARTITIONS_PER_REQUEST) {
                request(leader, led.subList(from, Math.min(led.size(), from + PARTITIONS_PER_REQUEST)));
            }
        });
        finishOne();
    }

    private void request(int leader, List<MirrorPart> parts) {
        Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
        Map<TopicPartition, MirrorPart> requested = new HashMap<>();
        for (MirrorPart part : parts) {
            requested.put(new TopicPartition(part.id.topic(), part.id.partition()), part);
            topics.computeIfAbsent(part.id.topic(), name -> new ListOffsetsTopic().setName(name))
                    .partitions()
                    .add(new ListOffsetsPartition()
                            .setPartitionIndex(part.id.partition())
                            .setCurrentLeaderEpoch(source.fencingEpoch(part.id.topic(), part.id.partition()))
                            .setTimestamp(LATEST));
        }
        pending++;
        source.send(
                leader,
                new ListOffsetsRequestData().setReplicaId(-1).setTopics(new ArrayList<>(topics.values())),
                reply -> {
                    try (reply) {
                        ((ListOffsetsResponseData) reply.body()).topics().forEach(topic -> topic.partitions()
                                .forEach(row -> ends.replace(
                                        requested.get(new TopicPartition(topic.name(), row.partitionIndex())),
                                        row.errorCode() == 0 && row.offset() >= 0
                                                ? new End(row.offset(), null)
                                                : End.unknown("ListOffsets returned no offset ("
                                                        + Errors.forCode(row.errorCode()) + ")"))));
                    }
                    finishOne();
                },
                failure -> {
                    parts.forEach(part -> ends.put(part, End.unknown(SourceCluster.text(failure))));
                    finishOne();
                });
    }

    private void finishOne() {
        if (--pending == 0) {
            done.accept(ends);
        }
    }
}
