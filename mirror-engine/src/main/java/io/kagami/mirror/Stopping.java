package io.kagami.mirror;

import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.StopSequence;
import io.kagami.mirror.core.StopSequence.At;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Carries out the {@link StopSequence} of each partition, all partitions at once, without the source. A step that fails is tried again for as
 * long as it takes, with the reason in the partition's note. Loop only.
 */
final class Stopping {
    private static final long LOCAL_WAIT_MS = 200;
    /** In place of a cluster id. */
    private static final String NO_SOURCE = "";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final OffsetClamp offsets;
    private final Consumer<MirrorPart> done;
    private final List<Passing> passing = new ArrayList<>();
    private boolean passingNow;
    private boolean closed;

    /** Waits until the producer id is passed. */
    private record Passing(long producerId, Runnable then, Consumer<Throwable> failed) {}

    /** @param done the partition may become writable */
    Stopping(MirrorContext mirror, SourceCluster source, OffsetClamp offsets, Consumer<MirrorPart> done) {
        this.mirror = mirror;
        this.source = source;
        this.offsets = offsets;
        this.done = done;
    }

    /** Begins, or begins anew: nothing of the partition is in flight from the source. */
    void begin(MirrorPart part) {
        Optional<LocalTopic> topic = mirror.cluster().topic(part.id.topic());
        if (topic.isEmpty() || !topic.get().topicId().equals(part.id.topicId())) {
            return; // deleted; the mirror drops its partitions at the next look
        }
        Failpoint.reached("stop:begun");
        part.stop = StopSequence.begin(topic.get().desiredIndex());
        next(part, part.work);
    }

    private void next(MirrorPart part, long work) {
        if (closed || part.work != work) {
            return;
        }
        StopSequence now = part.stop;
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty()) {
            part.note = "the stop waits: its log takes no writes";
            mirror.turns().after(LOCAL_WAIT_MS, () -> next(part, work));
            return;
        }
        At at = at(local.get());
        switch (now.step()) {
            case CLOSE -> run(part, work, mirror.local().closeMirror(part.id, false), closedAt -> now.closed());
            case FORCE -> run(part, work, mirror.local().force(part.id), forced -> now.forced(at(forced)));
            case POSITION -> run(part, work, store(part, local.get()), now::positionStored);
            case EPOCH -> {
                int epoch = now.epochFor(at, part.seenEpoch);
                run(part, work, mirror.local().raiseLeaderEpoch(part.id, epoch), raised -> now.epochRaised(at(raised)));
            }
            case ABORT -> run(part, work, mirror.local().abortOpen(part.id, now.epoch()), aborted -> now.aborted());
            case RESET ->
                run(
                        part,
                        work,
                        mirror.local().resetProducers(part.id, now.epoch()),
                        reset -> now.reset(at(reset.position()), reset.maxProducerId()));
            case PRODUCER_IDS -> pass(part, work, now);
            case DONE ->
                offsets.clamp(part, now.position().endOffset(), () -> {
                    if (part.work == work && !closed) {
                        part.note = null;
                        done.accept(part);
                    }
                });
        }
    }

    private static At at(Position position) {
        return new At(
                position.endOffset(), position.highWatermark(), position.lastBatchEpoch(), position.leaderEpoch());
    }

    private CompletionStage<LastPosition> store(MirrorPart part, Position at) {
        LastPosition position = StopSequence.position(
                part.stop.stopId(), mirror.name(), at(at), mirror.turns().nowMs());
        return mirror.journal()
                .putLastPosition(storedUnder(part, at), part.id.topicId(), part.id.partition(), position);
    }

    /**
     * A run that was stopped before it was aligned has nothing of the source, whatever its log holds: what it stores must not take the place of
     * where the run before ended, which is still true.
     */
    private String storedUnder(MirrorPart part, Position at) {
        boolean known = !Lifecycle.neverAligned(part.state) || at.startOffset() == at.endOffset();
        boolean begun = mirror.journal()
                .lastPosition(sourceId(source), part.id.topicId(), part.id.partition())
                .filter(position -> position.stopId() == part.stop.stopId())
                .isPresent();
        return begun || known ? sourceId(source) : NO_SOURCE;
    }

    /** What the stop has stored; of an earlier one when it has stored nothing. */
    static Optional<LastPosition> stored(MirrorContext mirror, SourceCluster source, MirrorPartition id, long stopId) {
        Optional<LastPosition> last = mirror.journal().lastPosition(sourceId(source), id.topicId(), id.partition());
        return last.filter(position -> position.stopId() == stopId)
                .or(() -> mirror.journal()
                        .lastPosition(NO_SOURCE, id.topicId(), id.partition())
                        .filter(position -> position.stopId() == stopId))
                .or(() -> last);
    }

    /** A mirror that never met its source has stored nothing under the id of another. */
    private static String sourceId(SourceCluster source) {
        return source.pinned() == null ? NO_SOURCE : source.pinned();
    }

    private <T> void run(MirrorPart part, long work, CompletionStage<T> stage, Function<T, StopSequence> then) {
        source.onLoop(
                stage,
                value -> {
                    if (part.work == work) {
                        advance(part, work, then.apply(value));
                    }
                },
                failure -> failed(part, work, failure));
    }

    private void advance(MirrorPart part, long work, StopSequence next) {
        StopSequence before = part.stop;
        if (next.step() == before.step()) {
            failed(part, work, new IllegalStateException("not all replicas have caught up"));
            return;
        }
        Failpoint.reached("stop:after-" + before.step().name().toLowerCase(Locale.ROOT));
        part.note = null;
        part.stop = next;
        next(part, work);
    }

    private void failed(MirrorPart part, long work, Throwable failure) {
        if (part.work != work || closed) {
            return;
        }
        part.stop = part.stop.failed();
        part.note = part.stop.step().doing() + " failed (" + part.stop.attempts() + " times), trying again: "
                + SourceCluster.text(failure);
        mirror.turns().after(part.stop.pauseMs(mirror.turns().jitter()), () -> next(part, work));
    }

    /** One proposal for all partitions that are at this step: the largest of their ids. */
    private void pass(MirrorPart part, long work, StopSequence now) {
        passing.add(new Passing(
                now.maxProducerId(),
                () -> {
                    if (part.work == work) {
                        advance(part, work, now.idsPassed());
                    }
                },
                failure -> failed(part, work, failure)));
        passNext();
    }

    private void passNext() {
        if (passingNow || passing.isEmpty() || closed) {
            return;
        }
        passingNow = true;
        List<Passing> together = List.copyOf(passing);
        passing.clear();
        long largest = together.stream().mapToLong(Passing::producerId).max().orElse(-1);
        source.onLoop(
                largest < 0
                        ? java.util.concurrent.CompletableFuture.completedFuture(null)
                        : mirror.cluster().passProducerId(largest),
                passed -> {
                    passingNow = false;
                    together.forEach(each -> each.then().run());
                    passNext();
                },
                failure -> {
                    passingNow = false;
                    together.forEach(each -> each.failed().accept(failure));
                    passNext();
                });
    }

    void close() {
        closed = true;
    }
}
