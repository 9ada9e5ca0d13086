package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.OffsetLookup.Question;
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
 * Asks the source for its end, for the receipt of a stop that did not know it: the partition was paused or throttled, or the broker was killed on the way. What is
 * told then is at least what is missing. It counts only where the source's log goes on where ours was stopped. A source that does not answer holds up
 * no receipt for long. Loop only.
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
    void find(LocalTopic topic, List<StopReport> parts, Consumer<Map<MirrorPartition, StopFigures>> then) {
        List<StopReport> unknown = parts.stream()
                .filter(part -> (part.before().figures().sourceEnd() < 0
                                || !part.before().current())
                        && part.before().failure() == null)
                .toList();
        if (unknown.isEmpty() || source.isForeign() || !source.isReachable()) {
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
        source.metadata(
                List.of(topic.name()),
                answer -> unknown.forEach(part -> findOne(topic, part, figures -> {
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
        LastPosition ours = at.get();
        if (ours.endOffset() == 0) {
            last(part, ours, leaderEpoch, then);
            return;
        }
        ask(part, ours.epoch(), common -> {
            if (ours.epoch() < 0 || common.epoch() != ours.epoch() || common.endOffset() < ours.endOffset()) {
                then.accept(Optional.empty());
            } else {
                last(part, ours, leaderEpoch, then);
            }
        });
    }

    private void last(StopReport part, LastPosition ours, int leaderEpoch, Consumer<Optional<StopFigures>> then) {
        ask(
                part,
                leaderEpoch,
                last -> then.accept(
                        last.endOffset() < ours.endOffset()
                                ? Optional.empty()
                                : Optional.of(figures(part, ours, last.endOffset()))));
    }

    private void ask(StopReport part, int epoch, Consumer<EpochAnswer> then) {
        source.offsets()
                .ask(new Question(
                        part.id().topic(),
                        part.id().partition(),
                        epoch,
                        answer ->
                                then.accept(answer.epochEnd() != null ? answer.epochEnd() : new EpochAnswer(-1, -1))));
    }

    private StopFigures figures(StopReport part, LastPosition ours, long sourceEnd) {
        long nowMs = mirror.executor().nowMs();
        return new StopFigures(
                sourceEnd,
                nowMs,
                sourceEnd == ours.endOffset() ? nowMs : part.before().figures().hadAllAtMs(),
                part.before().figures().bytesPerOffset(),
                false);
    }
}
