package io.kagami.mirror.failover.stop;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.StopReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Requests source end offsets for a receipt, if the partition was paused or throttled, or the broker crashed during the stop. The result can include
 * records written since the stop, and is used only if the source's log continues the destination's. The wait is bounded. Used on the mirror's loop only.
 */
final class SourceEndLookup {
    private static final long WAIT_MS = 2_000;

    private final MirrorContext mirror;
    private final SourceCluster source;

    SourceEndLookup(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** Completes with new figures for the partitions that lacked current ones and for which the source responded. */
    CompletableFuture<Map<MirrorPartition, StopFigures>> find(List<LocalTopic> topics, List<StopReport> parts) {
        List<StopReport> unknown = parts.stream()
                .filter(part -> (part.before().figures().sourceEnd() < 0
                                || !part.before().current())
                        && part.before().failure() == null)
                .toList();
        if (unknown.isEmpty() || source.isWrongCluster() || !source.isReachable()) {
            return completedFuture(Map.of());
        }
        Map<MirrorPartition, StopFigures> found = new HashMap<>();
        Map<String, LocalTopic> byName = new HashMap<>();
        topics.forEach(topic -> byName.put(topic.name(), topic));
        CompletableFuture<List<Void>> all = Stages.branch(
                source.metadata(unknown.stream()
                        .map(part -> part.id().topic())
                        .distinct()
                        .toList()),
                metadata -> mirror.flow()
                        .each(
                                unknown,
                                unknown.size(),
                                part -> findOne(byName.get(part.id().topic()), part)
                                        .thenAccept(
                                                figures -> figures.ifPresent(known -> found.put(part.id(), known)))),
                failure -> completedFuture(List.of()));
        return mirror.flow().within(WAIT_MS, all, List.of()).thenApply(done -> Map.copyOf(found));
    }

    private CompletableFuture<Optional<StopFigures>> findOne(LocalTopic topic, StopReport part) {
        Optional<LastPosition> at = Optional.ofNullable(part.position());
        int leaderEpoch = source.fencingEpoch(part.id().topic(), part.id().partition());
        if (at.isEmpty()
                || leaderEpoch < Math.max(0, at.get().epoch())
                || !source.same(SourceKey.of(topic, part.id().partition()))) {
            return completedFuture(Optional.empty());
        }
        LastPosition destination = at.get();
        if (destination.endOffset() == 0) {
            return last(part, destination, leaderEpoch);
        }
        return epochEnd(part, destination.epoch())
                .thenCompose(common -> destination.epoch() < 0
                                || common.epoch() != destination.epoch()
                                || common.endOffset() < destination.endOffset()
                        ? completedFuture(Optional.empty())
                        : last(part, destination, leaderEpoch));
    }

    private CompletableFuture<Optional<StopFigures>> last(StopReport part, LastPosition destination, int leaderEpoch) {
        return epochEnd(part, leaderEpoch)
                .thenApply(last -> last.endOffset() < destination.endOffset()
                        ? Optional.empty()
                        : Optional.of(figures(part, destination, last.endOffset())));
    }

    private CompletableFuture<EpochAnswer> epochEnd(StopReport part, int epoch) {
        return source.offsets()
                .epochEnd(part.id().topic(), part.id().partition(), epoch)
                .thenApply(response -> response.epochEnd() != null ? response.epochEnd() : new EpochAnswer(-1, -1));
    }

    private StopFigures figures(StopReport part, LastPosition destination, long sourceEnd) {
        // The leader has dated the stop by its own clock, so this node's clock cannot say that this is later.
        long afterStopMs = destination.stoppedAtMs() + 1;
        return new StopFigures(
                sourceEnd,
                afterStopMs,
                sourceEnd == destination.endOffset()
                        ? afterStopMs
                        : part.before().figures().hadAllAtMs(),
                part.before().figures().bytesPerOffset(),
                false);
    }
}
