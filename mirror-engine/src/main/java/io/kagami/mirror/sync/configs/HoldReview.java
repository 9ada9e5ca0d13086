package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.records.RecordSlices;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Finds the holds that keep no record any more, after the source has reverted its change. Either the source removed
 * nothing, or it has the records again, or the accepted configs have removed them on the destination too. A new
 * coordinator starts over, which only prolongs a hold. Used on the mirror's loop only.
 */
final class HoldReview {
    private static final int READ_BYTES = 1 << 20;
    /** A round searches the source's logs for this long, and the next round continues. */
    private static final long SEARCH_MS = 2_000;

    private static final int PARTITIONS_IN_FLIGHT = 8;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    /** A topic's key changes with each command, so nothing carries over a handover or a recopy. */
    private final Map<LocalTopic, Review> reviews = new HashMap<>();

    private record Review(HeldRecords held, long sinceMs, Map<Integer, Range> ranges) {}

    /** The offsets of one partition that were exposed to the mistake. */
    private static final class Range {
        private final long sourceStart;
        private final long endOffset;
        /** The source's log has no gap between the destination's log start offset and this one. */
        private long searchedOffset;
        /** The end of the last read that had a gap, or 0. */
        private long gapEnd;

        Range(long sourceStart, long endOffset) {
            this.sourceStart = sourceStart;
            this.endOffset = endOffset;
        }
    }

    private record Log(MirrorPartition id, Position position, Range range) {
        boolean keepsDeleted() {
            return !position.isEmpty() && position.startOffset() < range.sourceStart;
        }

        boolean hasGap() {
            return position.startOffset() < range.gapEnd;
        }

        long nextOffset() {
            return Math.max(range.searchedOffset, Math.max(position.startOffset(), range.sourceStart));
        }

        boolean mayKeepCompacted() {
            return hasGap() || nextOffset() < range.endOffset;
        }
    }

    HoldReview(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
    }

    void clear() {
        reviews.clear();
    }

    /**
     * A hold stays while either cluster cannot be read.
     *
     * @param reverted for each topic whose configs were just read, the holds that no change explains
     */
    CompletableFuture<Map<String, HeldRecords>> findEmpty(Map<String, HeldRecords> reverted) {
        reviews.entrySet()
                .removeIf(each -> !isCurrent(each.getKey())
                        || !each.getValue()
                                .held()
                                .equals(reverted.getOrDefault(
                                        each.getKey().name(), each.getValue().held())));
        Map<LocalTopic, Review> due = new LinkedHashMap<>();
        reverted.forEach((name, held) -> mirror.cluster()
                .topic(name)
                .filter(topic -> held.any() && topic.role().refill() == Refill.NONE)
                .ifPresent(topic -> due.put(
                        topic,
                        reviews.computeIfAbsent(
                                topic, key -> new Review(held, mirror.executor().elapsedMs(), new HashMap<>())))));
        if (due.isEmpty()) {
            return completedFuture(Map.of());
        }
        List<String> names = due.keySet().stream().map(LocalTopic::name).toList();
        List<SourceKey> keys = SourceKey.of(List.copyOf(due.keySet()));
        return leaders.statuses(names)
                .thenCompose(statuses ->
                        EndOffsets.readStarts(source, keys).thenCompose(starts -> review(due, statuses, starts)));
    }

    private boolean isCurrent(LocalTopic topic) {
        return mirror.cluster().topic(topic.name()).equals(Optional.of(topic));
    }

    private CompletableFuture<Map<String, HeldRecords>> review(
            Map<LocalTopic, Review> due, StatusSnapshot statuses, Map<SourceKey, EndOffsets.End> starts) {
        long deadlineMs = mirror.executor().elapsedMs() + SEARCH_MS;
        Map<String, HeldRecords> empty = new TreeMap<>();
        return mirror.flow()
                .each(due.keySet(), 1, topic -> {
                    Review review = due.get(topic);
                    List<Log> logs = logs(topic, review, statuses, starts);
                    boolean searches = review.held().compacted() && !hasCompactedSince(topic, review.sinceMs());
                    List<Log> searched = searches && logs.stream().noneMatch(Log::hasGap) ? logs : List.of();
                    return mirror.flow()
                            .each(
                                    searched,
                                    PARTITIONS_IN_FLIGHT,
                                    log -> mirror.flow().iterate(true, more -> !more, more -> search(log, deadlineMs)))
                            .thenRun(() -> {
                                HeldRecords ended = review.held()
                                        .minus(new HeldRecords(
                                                logs.stream().anyMatch(Log::keepsDeleted),
                                                searches && logs.stream().anyMatch(Log::mayKeepCompacted)));
                                if (ended.any() && logs.size() == topic.partitions() && isCurrent(topic)) {
                                    empty.put(topic.name(), ended);
                                    reviews.remove(topic);
                                }
                            });
                })
                .thenCompose(reviewed -> source.identity().confirm(empty.keySet()))
                .thenApply(doubts -> {
                    empty.keySet().removeAll(doubts.keySet());
                    return empty;
                });
    }

    /** Omits the partitions whose offsets are unknown. */
    private static List<Log> logs(
            LocalTopic topic, Review review, StatusSnapshot statuses, Map<SourceKey, EndOffsets.End> starts) {
        List<Log> logs = new ArrayList<>();
        for (PartitionStatus part : statuses.of(topic.name())) {
            EndOffsets.End start = starts.get(SourceKey.of(topic, part.id().partition()));
            if (start != null && start.error() == null && part.log().isPresent()) {
                Position position = part.log().get();
                Range range = review.ranges()
                        .computeIfAbsent(
                                part.id().partition(), number -> new Range(start.offset(), position.endOffset()));
                range.searchedOffset = Math.max(range.searchedOffset, start.offset());
                logs.add(new Log(part.id(), position, range));
            }
        }
        return logs;
    }

    /** A compacted topic keeps more than its source only until its own delays have passed. */
    private boolean hasCompactedSince(LocalTopic topic, long sinceMs) {
        DestinationConfigs configs =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic.name()));
        return mirror.compacted(topic.name())
                && Stream.of("min.compaction.lag.ms", "delete.retention.ms")
                        .allMatch(key -> mirror.executor().elapsedMs() - sinceMs > Long.parseLong(configs.value(key)));
    }

    /** One read of the search for the first gap in the source's log. Completes with whether another should follow. The next round repeats a read that fails. */
    private CompletableFuture<Boolean> search(Log log, long deadlineMs) {
        long offset = log.nextOffset();
        if (log.hasGap() || offset >= log.range().endOffset || mirror.executor().elapsedMs() >= deadlineMs) {
            return completedFuture(false);
        }
        return source.probes()
                .read(
                        log.id(),
                        offset,
                        READ_BYTES,
                        data -> {
                            Walk walk = BatchWalker.walk(RecordSlices.of(data), true);
                            if (walk.batches() == 0 || walk.nextOffset() <= offset) {
                                return completedFuture(false);
                            }
                            if (walk.records() < walk.nextOffset() - Math.min(offset, walk.firstOffset())) {
                                log.range().gapEnd = walk.nextOffset();
                            }
                            log.range().searchedOffset = walk.nextOffset();
                            return completedFuture(true);
                        },
                        unavailable -> completedFuture(false));
    }
}
