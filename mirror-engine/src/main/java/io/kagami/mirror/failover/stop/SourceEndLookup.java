package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.failover.core.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.OffsetLookup.Request;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.StopReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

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

    /** {@code then} runs once, with new figures for the partitions that lacked current ones and for which the source responded. */
    void find(List<LocalTopic> topics, List<StopReport> parts, Consumer<Map<MirrorPartition, StopFigures>> then) {
        List<StopReport> unknown = parts.stream()
                .filter(part -> (part.before().figures().sourceEnd() < 0
                                || !part.before().current())
                        && part.before().failure() == null)
                .toList();
        if (unknown.isEmpty() || source.isWrongCluster() || !source.isReachable()) {
            then.accept(Map.of());
            return;
        }
        Map<MirrorPartition, StopFigures> found = new HashMap<>();
        AtomicBoolean over = new AtomicBoolean();
        Runnable once = () -> {
            if (!over.getAndSet(true)) {
                then.accept(Map.copyOf(found));
            }
        };
        AtomicInteger open = new AtomicInteger(unknown.size());
        mirror.executor().after(WAIT_MS, once);
        Map<String, LocalTopic> byName = new HashMap<>();
        topics.forEach(topic -> byName.put(topic.name(), topic));
        source.metadata(
                unknown.stream().map(part -> part.id().topic()).distinct().toList(),
                response -> unknown.forEach(part -> findOne(byName.get(part.id().topic()), part, figures -> {
                    figures.ifPresent(known -> found.put(part.id(), known));
                    if (open.decrementAndGet() == 0) {
                        once.run();
                    }
                })),
                failure -> once.run());
    }

    private void findOne(LocalTopic topic, StopReport part, Consumer<Optional<StopFigures>> then) {
        Optional<LastPosition> at = Optional.ofNullable(part.position());
        int leaderEpoch = source.fencingEpoch(part.id().topic(), part.id().partition());
        if (at.isEmpty()
                || leaderEpoch < Math.max(0, at.get().epoch())
                || !source.same(SourceKey.of(topic, part.id().partition()))) {
            then.accept(Optional.empty());
            return;
        }
        LastPosition destination = at.get();
        if (destination.endOffset() == 0) {
            last(part, destination, leaderEpoch, then);
            return;
        }
        request(part, destination.epoch(), common -> {
            if (destination.epoch() < 0
                    || common.epoch() != destination.epoch()
                    || common.endOffset() < destination.endOffset()) {
                then.accept(Optional.empty());
            } else {
                last(part, destination, leaderEpoch, then);
            }
        });
    }

    private void last(
            StopReport part, LastPosition destination, int leaderEpoch, Consumer<Optional<StopFigures>> then) {
        request(
                part,
                leaderEpoch,
                last -> then.accept(
                        last.endOffset() < destination.endOffset()
                                ? Optional.empty()
                                : Optional.of(figures(part, destination, last.endOffset()))));
    }

    private void request(StopReport part, int epoch, Consumer<EpochAnswer> then) {
        source.offsets()
                .request(new Request(
                        part.id().topic(),
                        part.id().partition(),
                        epoch,
                        response -> then.accept(
                                response.epochEnd() != null ? response.epochEnd() : new EpochAnswer(-1, -1))));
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
