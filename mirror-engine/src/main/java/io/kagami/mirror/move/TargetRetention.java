package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Retention;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Stands in for the retention that the push has turned off in the topics of a {@link Continuation}. */
record TargetRetention(MoveContext move) {
    private static final int DELETE_MS = 30_000;

    /** The size of a log is only estimated. */
    private static final int SIZE_MARGIN = 2;

    /** Deletes on the target what its own retention would have deleted, if the source has deleted it too. Returns the failures. */
    List<Finding> apply() {
        List<Finding> failures = new ArrayList<>();
        Map<String, Relay.Topic> topics = move.relay().topics();
        List<String> names = move.stored().topicsIn(Stage.COPYING).stream()
                .filter(name -> move.stored().resumed().containsKey(name)
                        && topics.getOrDefault(name, Relay.Topic.ABSENT).isSteady())
                .toList();
        if (names.isEmpty()) {
            return List.of();
        }
        ClusterMetadata metadata = move.target().existing(names);
        Map<TopicPartition, Long> starts = new Offsets(move.target().wire()).starts(metadata);
        for (String name : names) {
            ClusterMetadata one = Side.only(metadata, name::equals);
            Map<TopicPartition, Integer> leaders = Offsets.leaders(one);
            expired(name, topics.get(name), one).forEach((partition, offset) -> {
                if (offset > starts.getOrDefault(partition, Long.MAX_VALUE)) {
                    Result<Void> result = move.target()
                            .wire()
                            .call(leaders.get(partition), LogCalls.deleteRecords(partition, offset, DELETE_MS));
                    if (!result.ok()) {
                        failures.add(Code.ERROR.of(
                                name, "the target does not delete its expired records: " + result.reason()));
                    }
                }
            });
        }
        return failures.stream().distinct().toList();
    }

    /** The push fails if the target starts above what the node knows the source to have deleted. */
    private Map<TopicPartition, Long> expired(String name, Relay.Topic topic, ClusterMetadata metadata) {
        Retention retention = move.stored().resumed().get(name).retention();
        Map<TopicPartition, Long> firstKept = retention.ms() < 0
                ? Map.of()
                : new Offsets(move.target().wire())
                        .list(metadata, OffsetQuery.committed(Math.max(0, Pauses.wallMs() - retention.ms())));
        double bytesPerOffset = move.stored().topics().get(name).bytesPerOffset();
        Map<TopicPartition, Long> expired = new HashMap<>();
        for (MirrorPartitionDescription fetched : topic.fetched()) {
            TopicPartition partition = new TopicPartition(name, fetched.partition());
            long end = topic.confirmedOffset(fetched.partition());
            long byTime = firstKept.getOrDefault(partition, 0L);
            long bySize =
                    retention.bytes() < 0 ? 0 : end - Math.round(SIZE_MARGIN * (retention.bytes() / bytesPerOffset));
            expired.put(
                    partition,
                    Collections.min(List.of(
                            Math.max(byTime < 0 ? end : byTime, bySize),
                            end,
                            fetched.sourceStartOffset(),
                            fetched.destinationStartOffset())));
        }
        return expired;
    }
}
