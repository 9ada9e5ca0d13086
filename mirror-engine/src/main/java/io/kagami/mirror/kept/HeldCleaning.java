package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.mirror.sync.configs.AcceptancePreview;
import io.kagami.mirror.sync.configs.AcceptancePreview.Cleaning;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.mirror.sync.configs.core.HeldRecords;
import io.kagami.mirror.sync.configs.core.RetentionRules;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.status.KeptItem.Cause;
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

    /** It fails if the source does. */
    CompletableFuture<Cleaning> of(Item item, LocalTopic topic) {
        if (item.cause() != Cause.HELD_AFTER_FAILOVER) {
            return new AcceptancePreview(mirror, source, leaders, logs.configs()).cleaning(topic);
        }
        DestinationConfigs current = logs.destination(topic.name());
        Map<String, String> values = RetentionRules.cleaningValues(current);
        values.replaceAll(SourcePolicy.onAcceptance(current)::getOrDefault);
        Map<MirrorPartition, Long> starts = new LinkedHashMap<>();
        mirror.partitionsOf(topic).forEach(id -> starts.put(id, 0L));
        return completedFuture(new Cleaning(starts, values));
    }

    /** Whether an accept of the item keeps what its preview has not counted. */
    boolean keepsUncounted(Item item) {
        return (item.cause() == Cause.CONFIG_HELD || item.cause() == Cause.HELD_AFTER_FAILOVER)
                && mirror.config().salvage()
                && mirror.cluster().supports(Feature.FORMAT_11);
    }

    CompletableFuture<List<RemovalReach>> reach(Cleaning cleaning) {
        return leaders.reachOfRemovals(cleaning.sourceStarts(), cleaning.configs());
    }

    /** Completes with the number of offsets that it has kept. It can be repeated. */
    CompletableFuture<Long> keepUncounted(Item item, LocalTopic topic, ListedId listed) {
        if (listed.reaches().isEmpty() || !keepsUncounted(item)) {
            return completedFuture(0L);
        }
        return mirror.flow()
                .retry(
                        RETRY_MS,
                        () -> of(item, topic)
                                .thenCompose(cleaning -> reach(cleaning)
                                        .thenCompose(now ->
                                                leaders.keepLogs(uncounted(item, cleaning, listed, now), UNCOUNTED))))
                .thenApply(kept -> kept.stream()
                        .flatMap(log -> Stream.ofNullable(log.kept()))
                        .map(each -> each.keptId()
                                .map(id -> id.toOffset() - id.fromOffset())
                                .orElse(0L))
                        .reduce(0L, Long::sum));
    }

    private Map<MirrorPartition, Extent> uncounted(
            Item item, Cleaning cleaning, ListedId listed, List<RemovalReach> now) {
        // A mirrored topic whose compaction is not held has been compacted all the time.
        boolean compacts = cleaning.configs().get("cleanup.policy").contains("compact")
                && (item.cause() == Cause.HELD_AFTER_FAILOVER
                        || HeldRecords.marked(logs.destination(item.topic())).compacted());
        Map<MirrorPartition, Extent> offsets = new LinkedHashMap<>();
        cleaning.sourceStarts()
                .forEach((id, start) ->
                        offsets.put(id, now.get(id.partition()).beyond(listed.reach(id.partition()), start, compacts)));
        offsets.values().removeIf(Extent::isEmpty);
        return offsets;
    }
}
