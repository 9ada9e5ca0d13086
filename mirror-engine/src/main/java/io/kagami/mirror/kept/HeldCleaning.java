package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.status.KeptItem.Cause;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The retention and compaction that a hold keeps from a topic. Records arrive between a preview and its accept, so a busy topic could never be accepted
 * if that were refused. Instead, what the preview has not counted goes to kept ranges first. Used on the mirror's loop only.
 */
record HeldCleaning(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, LogItems logs) {
    /** How long a step is repeated. It covers an election on either cluster. */
    private static final long RETRY_MS = 20_000;

    private static final Purpose UNCOUNTED = new Purpose(Cause.UNCOUNTED, 0, Purpose.PURGE_LIFETIME_MS_MAX, -1);

    /**
     * What removes a topic's records once its hold has ended.
     *
     * @param sourceStarts in the order of the partitions, the log start offsets that it would follow
     */
    private record Cleaning(Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {}

    /** @param reaches by partition, what the count has covered; empty unless an accept {@link #keepsUncounted} */
    record Count(RemovalCount removed, List<RemovalReach> reaches) {}

    /** By the last read of the source's configs. */
    HeldRecords records(String topic) {
        return logs.configs().held(topic, mirror.isRestoring(topic));
    }

    /** The retention and compaction configs of a mirrored topic after its hold, by the last read of the source's. */
    Map<String, String> configsOf(LocalTopic topic) {
        return RetentionRules.cleaningValues(accepted(topic));
    }

    private DestinationConfigs accepted(LocalTopic topic) {
        DestinationConfigs current = logs.destination(topic.name());
        return logs.configs()
                .sourceConfigs()
                .last(topic.name())
                .map(last -> current.synced(last, true))
                .orElse(current);
    }

    /** It fails if the source does. */
    private CompletableFuture<Cleaning> whileMirrored(LocalTopic topic) {
        DestinationConfigs accepted = accepted(topic);
        List<MirrorPartition> ids = mirror.partitionsOf(topic);
        return EndOffsets.readStarts(source, SourceKey.of(List.of(topic))).thenCompose(starts -> {
            Map<MirrorPartition, Long> followed = new LinkedHashMap<>();
            for (MirrorPartition id : ids) {
                EndOffsets.End start = starts.get(SourceKey.of(topic, id.partition()));
                if (start.error() != null) {
                    return CompletableFuture.failedFuture(new IOException(start.error()));
                }
                long copyStart = logs.configs()
                        .sourceConfigs()
                        .startOffsets(topic.name())
                        .leftOut(id.partition())
                        .endOffset();
                followed.put(
                        id,
                        RetentionRules.hasOwnRetention(accepted) || start.offset() <= copyStart ? 0 : start.offset());
            }
            return completedFuture(new Cleaning(followed, RetentionRules.cleaningValues(accepted)));
        });
    }

    private CompletableFuture<Cleaning> of(Cause cause, LocalTopic topic) {
        if (cause != Cause.HELD_AFTER_FAILOVER) {
            return whileMirrored(topic);
        }
        DestinationConfigs current = logs.destination(topic.name());
        Map<String, String> values = RetentionRules.cleaningValues(current);
        values.replaceAll(SourcePolicy.onAcceptance(current)::getOrDefault);
        Map<MirrorPartition, Long> starts = new LinkedHashMap<>();
        mirror.partitionsOf(topic).forEach(id -> starts.put(id, 0L));
        return completedFuture(new Cleaning(starts, values));
    }

    /** The reach is read first, so that the count covers it. */
    CompletableFuture<Count> count(Cause cause, LocalTopic topic) {
        return of(cause, topic)
                .thenCompose(cleaning -> (keepsUncounted(cause)
                                ? reach(cleaning)
                                : completedFuture(List.<RemovalReach>of()))
                        .thenCompose(reaches -> leaders.countRemovals(cleaning.sourceStarts(), cleaning.configs())
                                .thenApply(removed -> new Count(removed, reaches))));
    }

    /** Whether an accept of such an item keeps what its preview has not counted. */
    boolean keepsUncounted(Cause cause) {
        return (cause == Cause.CONFIG_HELD || cause == Cause.HELD_AFTER_FAILOVER)
                && mirror.config().salvage()
                && mirror.cluster().supports(Feature.FORMAT_11);
    }

    private CompletableFuture<List<RemovalReach>> reach(Cleaning cleaning) {
        return leaders.reachOfRemovals(cleaning.sourceStarts(), cleaning.configs());
    }

    /** Completes with the number of offsets that it has kept. It can be repeated. */
    CompletableFuture<Long> keepUncounted(Cause cause, LocalTopic topic, ListedId listed) {
        if (listed.reaches().isEmpty() || !keepsUncounted(cause)) {
            return completedFuture(0L);
        }
        return mirror.flow()
                .retry(
                        RETRY_MS,
                        () -> of(cause, topic)
                                .thenCompose(cleaning -> reach(cleaning)
                                        .thenCompose(now -> leaders.keepLogs(
                                                uncounted(cause, topic, cleaning, listed, now), UNCOUNTED))))
                .thenApply(kept -> kept.stream()
                        .flatMap(log -> Stream.ofNullable(log.kept()))
                        .map(each -> each.keptId()
                                .map(id -> id.toOffset() - id.fromOffset())
                                .orElse(0L))
                        .reduce(0L, Long::sum));
    }

    private Map<MirrorPartition, Extent> uncounted(
            Cause cause, LocalTopic topic, Cleaning cleaning, ListedId listed, List<RemovalReach> now) {
        // A mirrored topic whose compaction is not held has been compacted all the time.
        boolean compacts = cleaning.configs().get("cleanup.policy").contains("compact")
                && (cause == Cause.HELD_AFTER_FAILOVER || records(topic.name()).compacted());
        Map<MirrorPartition, Extent> offsets = new LinkedHashMap<>();
        cleaning.sourceStarts()
                .forEach((id, start) ->
                        offsets.put(id, now.get(id.partition()).beyond(listed.reach(id.partition()), start, compacts)));
        offsets.values().removeIf(Extent::isEmpty);
        return offsets;
    }
}
