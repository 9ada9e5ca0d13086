package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.sync.configs.core.StricterLimits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Finds the held changes that need no operator, because they would remove none of the present records, however long they were in effect. A shorter
 * {@code retention.ms} therefore qualifies only for an empty topic. Whatever cannot be read stays held. Used on the mirror's loop only.
 */
final class HarmlessChanges {
    /** The keys of a larger topic are not compared. */
    private static final long COUNTED_BYTES_MAX = 64 << 20;
    /** A round starts counts for this long, and the next round continues. */
    private static final long COUNT_MS = 2_000;

    private static final Map<String, String> COMPACT_NOW =
            Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "0");

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    /** The changes for which a count has found records. They are not counted again. */
    private final Set<Change> harmful = new HashSet<>();

    private record Change(LocalTopic topic, EffectiveConfigs wanted) {}

    private record SourceOffsets(Map<SourceKey, EndOffsets.End> starts, Map<SourceKey, EndOffsets.End> ends) {}

    HarmlessChanges(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
    }

    /** @param held the source's configs of each topic that holds a change, as they were just read */
    CompletableFuture<List<String>> find(Map<String, EffectiveConfigs> held) {
        List<Change> changes = new ArrayList<>();
        held.forEach((name, wanted) -> mirror.cluster()
                .topic(name)
                .filter(topic -> topic.role().refill() == Refill.NONE && source.partitions(name) == topic.partitions())
                .ifPresent(topic -> changes.add(new Change(topic, wanted))));
        harmful.retainAll(new HashSet<>(changes));
        changes.removeIf(harmful::contains);
        if (changes.isEmpty()) {
            return completedFuture(List.of());
        }
        List<LocalTopic> topics = changes.stream().map(Change::topic).toList();
        List<SourceKey> keys = SourceKey.of(topics);
        // The source is read first, so that a log which keeps up has reached these end offsets.
        return EndOffsets.read(source, keys)
                .thenCompose(ends -> EndOffsets.readStarts(source, keys)
                        .thenCompose(starts -> review(changes, new SourceOffsets(starts, ends))));
    }

    private CompletableFuture<List<String>> review(List<Change> changes, SourceOffsets offsets) {
        List<String> harmless = new ArrayList<>();
        return leaders.statuses(
                        changes.stream().map(change -> change.topic().name()).toList())
                .thenCompose(statuses -> {
                    long deadlineMs = mirror.executor().elapsedMs() + COUNT_MS;
                    return mirror.flow()
                            .each(
                                    changes,
                                    1,
                                    change -> judge(
                                                    change,
                                                    statuses.of(change.topic().name()),
                                                    offsets,
                                                    deadlineMs)
                                            .thenAccept(found -> {
                                                if (found && isCurrent(change.topic())) {
                                                    harmless.add(change.topic().name());
                                                }
                                            }));
                })
                .thenApply(judged -> harmless);
    }

    private boolean isCurrent(LocalTopic topic) {
        return mirror.cluster().topic(topic.name()).equals(Optional.of(topic));
    }

    private CompletableFuture<Boolean> judge(
            Change change, List<PartitionStatus> parts, SourceOffsets offsets, long deadlineMs) {
        LocalTopic topic = change.topic();
        DestinationConfigs current =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic.name()));
        boolean followsStart = !RetentionRules.hasOwnRetention(current);
        if (parts.size() != topic.partitions()
                || !parts.stream().allMatch(part -> matchesSource(topic, part, offsets, followsStart))) {
            return completedFuture(false);
        }
        List<Position> logs =
                parts.stream().map(part -> part.log().orElseThrow()).toList();
        StricterLimits limits = StricterLimits.between(current, current.synced(change.wanted(), true));
        if (logs.stream().allMatch(Position::isEmpty)) {
            return completedFuture(true);
        } else if (limits.age() || logs.stream().anyMatch(log -> log.sizeInBytes() > limits.bytes())) {
            return completedFuture(false);
        } else if (!limits.compaction() && !HeldRecords.marked(current).compacted()) {
            return completedFuture(true);
        } else if (mirror.executor().elapsedMs() < deadlineMs && isCountable(parts, logs)) {
            return countCompacted(change);
        }
        return completedFuture(false);
    }

    /** Whether the log has all records of the source, and none that only a hold keeps. */
    private static boolean matchesSource(
            LocalTopic topic, PartitionStatus part, SourceOffsets offsets, boolean followsStart) {
        SourceKey key = SourceKey.of(topic, part.id().partition());
        EndOffsets.End start = offsets.starts().get(key);
        EndOffsets.End end = offsets.ends().get(key);
        return part.reportedPhase() == Phase.MIRRORING
                && start.error() == null
                && end.error() == null
                && part.log()
                        .filter(log -> log.highWatermark() >= end.offset()
                                && (!followsStart || log.startOffset() >= start.offset()))
                        .isPresent();
    }

    /** A count ends at the last stable offset. */
    private boolean isCountable(List<PartitionStatus> parts, List<Position> logs) {
        return parts.stream().allMatch(part -> part.openTransaction() < 0)
                && logs.stream().mapToLong(Position::sizeInBytes).sum() <= COUNTED_BYTES_MAX;
    }

    private CompletableFuture<Boolean> countCompacted(Change change) {
        return Stages.map(
                leaders.countRemovals(
                        mirror.partitionsOf(change.topic()).stream().collect(Collectors.toMap(id -> id, id -> 0L)),
                        COMPACT_NOW),
                count -> {
                    boolean none = count.equals(RemovalCount.NONE);
                    if (!none) {
                        harmful.add(change);
                    }
                    return none;
                },
                // The change stays held and reported, and the next round counts again.
                failure -> false);
    }
}
