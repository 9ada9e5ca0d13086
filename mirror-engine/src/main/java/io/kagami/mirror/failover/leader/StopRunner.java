package io.kagami.mirror.failover.leader;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.Alignment;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.cut.leader.CutLogs;
import io.kagami.mirror.cut.leader.CutSteps;
import io.kagami.mirror.failover.core.StopSequence;
import io.kagami.mirror.failover.core.StopSequence.At;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PartitionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the {@link StopSequence} of all stopping partitions in {@link StopWaves waves}, without the source. A failed step is retried until it succeeds, with the reason in
 * the partition's note. Used on the mirror's loop only.
 */
public final class StopRunner {
    private static final long LOCAL_WAIT_MS = 200;
    private static final int RESTORED_CHUNKS_AT_ONCE = 8;

    private final LeaderContext mirror;
    private final StopPositions positions;
    private final LeaderEvents events;
    private final Flow.Gate restoredChunks;
    private final CutSteps.Shared cuts;
    private final StopWaves waves;
    /** Each partition waits until no producer id up to the given one can be allocated. */
    private final List<Pending<Long, Void>> passing = new ArrayList<>();

    private boolean passingNow;
    private boolean closed;

    public StopRunner(
            LeaderContext mirror, StopPositions positions, LeaderEvents events, CutLogs logs, Alignment alignment) {
        this.cuts = new CutSteps.Shared(mirror, logs, alignment, positions::stored, events);
        this.mirror = mirror;
        this.positions = positions;
        this.events = events;
        this.waves = new StopWaves(mirror.executor());
        this.restoredChunks = new Flow.Gate(mirror.flow(), RESTORED_CHUNKS_AT_ONCE);
    }

    /**
     * Runs the sequence from its first step. Requires that the partition has no write in flight. Completes when the partition may become writable, and never if the
     * topic was deleted or another action begins first.
     */
    public CompletableFuture<Void> run(LedPartition part, Supplier<PartitionStatus> status) {
        LocalTopic topic = mirror.cluster()
                .topic(part.id().topic())
                .filter(found -> found.topicId().equals(part.id().topicId()))
                .orElse(null);
        if (topic == null) {
            return new CompletableFuture<>();
        }
        Failpoint.reached("stop:begun");
        part.note(StopSequence.Step.CLOSE.doing());
        Run run = new Run(part, status, topic);
        waves.add(topic.name(), run::start);
        return run.done;
    }

    private static At at(Position log) {
        return new At(log.endOffset(), log.highWatermark(), log.lastBatchEpoch(), log.leaderEpoch());
    }

    /** One partition's sequence. It ends early if the lifecycle starts another action. */
    private final class Run {
        private final LedPartition part;
        private final Supplier<PartitionStatus> status;
        private final long action;
        private final CompletableFuture<Void> stepsDone = new CompletableFuture<>();
        private final CompletableFuture<Void> done = new CompletableFuture<>();
        private final HandoverRestore handover;
        private final CutSteps cut;
        private final UndoSteps undo;
        private final SchemaIdSkip schemaIds;
        private StopSequence sequence;

        /** The offset at which the log must continue; 0 without an offset gap, and -1 until the coordinator has been asked. */
        private long gapEnd;

        /** Chosen once, so that each retry does not add another margin. */
        private int stopEpoch = -1;

        Run(LedPartition part, Supplier<PartitionStatus> status, LocalTopic topic) {
            this.part = part;
            this.status = status;
            this.action = part.action();
            this.sequence = StopSequence.begin(topic.desiredIndex());
            this.cut = new CutSteps(cuts, part, topic);
            this.undo = new UndoSteps(mirror, events, positions, restoredChunks, part, topic);

            this.schemaIds = new SchemaIdSkip(mirror, part, topic);
            this.gapEnd = topic.role().lastStop().hasOffsetGap() ? -1 : 0;
            this.handover = new HandoverRestore(mirror, restoredChunks, part);
        }

        private boolean isCancelled() {
            return part.action() != action;
        }

        CompletableFuture<Void> start() {
            next();
            return stepsDone;
        }

        void next() {
            // What remains then waits for the coordinator, which may wait for the partitions of later waves.
            if (isCancelled() || sequence.step() == StopSequence.Step.DONE) {
                stepsDone.complete(null);
            }
            if (isCancelled()) {
                return;
            }
            LocalPartitions local = mirror.local();
            MirrorPartition id = part.id();
            Position log = local.position(id).orElse(null);
            if (log == null) {
                part.note("the stop is waiting for the destination log to accept writes");
                mirror.executor().after(LOCAL_WAIT_MS, this::next);
                return;
            }
            switch (sequence.step()) {
                case CLOSE -> await(handover.close(), position -> sequence.closed());
                case FORCE ->
                    await(
                            cut.truncate()
                                    .thenCompose(truncated -> undo.rewrite())
                                    .thenCompose(rewritten -> local.force(id)),
                            flushed -> sequence.forced(at(flushed)));
                case POSITION -> {
                    LastPosition position = StopSequence.position(
                            sequence.stopId(),
                            mirror.name(),
                            at(log),
                            mirror.executor().nowMs());
                    await(
                            mirror.flow()
                                    .on(handover.after(positions.store(part, log, undo.position(position))))
                                    .thenCompose(undo::markReturned),
                            sequence::positionStored);
                }
                case EPOCH -> {
                    if (stopEpoch < 0) {
                        stopEpoch = sequence.epochFor(at(log), part.fetch().seenEpoch());
                    }
                    await(local.raiseLeaderEpoch(id, stopEpoch), raised -> sequence.epochRaised(at(raised)));
                }
                case ABORT -> {
                    int epoch = sequence.epoch();
                    await(
                            cut.commit(epoch)
                                    .thenCompose(committed -> undo.commit(epoch))
                                    .thenCompose(committed -> local.abortOpen(id, epoch)),
                            aborted -> sequence.aborted());
                }
                case RESET -> reset();
                case PRODUCER_IDS -> {
                    mirror.whenDone(
                            Pending.<Long, Void>enqueue(sequence.maxProducerId(), passing::add),
                            passed -> advance(sequence::idsPassed),
                            this::failed);
                    passNext();
                }
                case DONE ->
                    mirror.onLoop(
                            events.beforeWritable(
                                    status.get(), sequence.position().endOffset()),
                            ready -> finish(),
                            this::failed);
            }
        }

        /** The stop has been recorded and must finish, also if its gap was lost with the stored state. The receipt then says so. */
        private void reset() {
            if (gapEnd >= 0) {
                await(
                        schemaIds.after(
                                () -> mirror.local().resetProducers(part.id(), sequence.epoch(), gapEnd),
                                sequence.position()),
                        reset -> sequence.reset(at(reset.position()), reset.maxProducerId()));
                return;
            }
            mirror.onLoop(
                    events.gapOf(part.id()),
                    found -> {
                        gapEnd = found.map(
                                        gap -> gap.endOffset(sequence.position().endOffset()))
                                .orElse(0L);
                        next();
                    },
                    this::failed);
        }

        private <T> void await(CompletionStage<T> step, Function<T, StopSequence> result) {
            mirror.onLoop(step, value -> advance(() -> result.apply(value)), this::failed);
        }

        private void advance(Supplier<StopSequence> result) {
            if (isCancelled()) {
                return;
            }
            StopSequence next = result.get();
            if (next.step() == sequence.step()) {
                failed(new IllegalStateException("not all replicas have caught up"));
                return;
            }
            Failpoint.reached("stop:after-" + sequence.step().name().toLowerCase(Locale.ROOT));
            part.note(next.step().doing());
            sequence = next;
            next();
        }

        private void failed(Throwable failure) {
            if (isCancelled()) {
                return;
            }
            sequence = sequence.failed();
            part.note(sequence.step().doing() + " failed (" + sequence.attempts() + " times); retrying: "
                    + Texts.reason(failure));
            mirror.executor().after(sequence.pauseMs(mirror.executor().jitter()), this::next);
        }

        private void finish() {
            if (!isCancelled()) {
                part.note(null);
                done.complete(null);
            }
        }
    }

    /** Writes one metadata record, with the largest producer id, for all waiting partitions. */
    private void passNext() {
        if (passingNow || passing.isEmpty() || closed) {
            return;
        }
        passingNow = true;
        List<Pending<Long, Void>> together = List.copyOf(passing);
        passing.clear();
        long largest = together.stream().mapToLong(Pending::request).max().orElse(-1);
        mirror.onLoop(
                largest < 0
                        ? CompletableFuture.completedFuture(null)
                        : mirror.cluster().passProducerId(largest),
                passed -> {
                    passingNow = false;
                    together.forEach(each -> each.result().complete(null));
                    passNext();
                },
                failure -> {
                    passingNow = false;
                    together.forEach(each -> each.result().completeExceptionally(failure));
                    passNext();
                });
    }

    public void close() {
        closed = true;
        waves.close();
    }
}
