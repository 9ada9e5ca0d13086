package io.kagami.mirror;

import io.kagami.mirror.Questions.Question;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Asks the source for its end, for the receipt of a stop that did not know it: the partition was paused or throttled, or the broker was killed on the way. What is
 * told then is at least what is missing. It counts only where the source's log goes on where ours was stopped. A source that does not answer holds up
 * no receipt for long. Loop only.
 */
final class LateEnds {
    private static final long WAIT_MS = 2_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Questions questions;

    LateEnds(MirrorContext mirror, SourceCluster source, Questions questions) {
        this.mirror = mirror;
        this.source = source;
        this.questions = questions;
    }

    /** Completes the figures of the topic's partitions as far as it can, then runs {@code then}, once. */
    void find(LocalTopic topic, List<MirrorPart> parts, Runnable then) {
        List<MirrorPart> unknown = parts.stream()
                .filter(part -> (part.figures.sourceEnd() < 0 || part.figuresStale) && part.failure == null)
                .toList();
        if (unknown.isEmpty() || source.isForeign() || !source.isReachable()) {
            then.run();
            return;
        }
        AtomicBoolean over = new AtomicBoolean();
        Runnable once = () -> {
            if (!over.getAndSet(true)) {
                then.run();
            }
        };
        AtomicInteger open = new AtomicInteger(unknown.size());
        mirror.turns().after(WAIT_MS, once);
        source.metadata(
                List.of(topic.name()),
                answer -> unknown.forEach(part -> find(part, topic.desiredIndex(), figures -> {
                    if (!over.get()) {
                        figures.ifPresent(known -> part.figures = known);
                    }
                    if (open.decrementAndGet() == 0) {
                        once.run();
                    }
                })),
                failure -> once.run());
    }

    private void find(MirrorPart part, long stopId, Consumer<Optional<StopFigures>> then) {
        Optional<LastPosition> at = Stopping.stored(mirror, source, part.id, stopId);
        int leaderEpoch = source.fencingEpoch(part.id.topic(), part.id.partition());
        if (at.isEmpty() || leaderEpoch < Math.max(0, at.get().epoch()) || !source.same(part.source)) {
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

    private void last(MirrorPart part, LastPosition ours, int leaderEpoch, Consumer<Optional<StopFigures>> then) {
        ask(
                part,
                leaderEpoch,
                last -> then.accept(
                        last.endOffset() < ours.endOffset()
                                ? Optional.empty()
                                : Optional.of(figures(part, ours, last.endOffset()))));
    }

    private void ask(MirrorPart part, int epoch, Consumer<EpochAnswer> then) {
        questions.ask(new Question(
                part.id.topic(),
                part.id.partition(),
                epoch,
                answer -> then.accept(answer.epochEnd() != null ? answer.epochEnd() : new EpochAnswer(-1, -1))));
    }

    private StopFigures figures(MirrorPart part, LastPosition ours, long sourceEnd) {
        long nowMs = mirror.turns().nowMs();
        return new StopFigures(
                sourceEnd,
                nowMs,
                sourceEnd == ours.endOffset() ? nowMs : part.figures.hadAllAtMs(),
                part.figures.bytesPerOffset(),
                false);
    }
}
