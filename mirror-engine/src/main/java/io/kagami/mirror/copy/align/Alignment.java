package io.kagami.mirror.copy.align;

import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.DivergenceFinder.Found;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.OffsetRules;
import io.kagami.mirror.core.OffsetRules.Verdict;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.OffsetLookup.Response;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceCluster.Leader;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Compares a destination log with the source's: before fetching, after OFFSET_OUT_OF_RANGE, and after an unclean leader election. The whole truncation
 * is determined before {@link LogTruncator} starts it. Used on the mirror's loop only.
 */
public final class Alignment {

    private static final long LOCAL_WAIT_MS = 200;
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;
    private static final String LOCAL_LOG = "waiting for the local log; if this persists, see the server log";

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final DivergenceFinder divergence;
    private final LogTruncator truncator;
    private final TruncationPlanner planner;
    private final RetentionGaps gaps;
    private final DeletionCheck deletions;

    private final TruncationGuard guard;
    private final RecopyCheck recopyCheck;

    private enum Trigger {
        /** The partition is in LOG_ALIGNMENT or ULE_RECOVERY. */
        STATE,
        /** The partition is MIRRORING, and its fetch offset is out of range. */
        OUT_OF_RANGE,
        /** The partition is MIRRORING from a new leader, whose Fetch version does not detect divergence. */
        NEW_LEADER
    }

    /** One alignment. Responses are discarded once it is no longer current. */
    private record Run(PartitionAlignment part, Trigger why, BooleanSupplier current) implements Cancellable {
        /** It is current until the partition's next action. */
        static Run of(PartitionAlignment part, Trigger why) {
            long action = part.owner().action();
            return new Run(part, why, () -> part.owner().action() == action);
        }

        boolean mirroring() {
            return why != Trigger.STATE;
        }
    }

    public Alignment(
            LeaderContext mirror,
            SourceCluster source,
            BatchProbe probe,
            RetentionCheck retention,
            DeletionCheck deletions,
            LeaderEvents events) {
        this.mirror = mirror;
        this.source = source;
        this.deletions = deletions;
        this.divergence = new DivergenceFinder(mirror, source, probe);
        this.truncator = new LogTruncator(mirror);

        this.guard = new TruncationGuard(mirror.executor(), source);
        this.recopyCheck = new RecopyCheck(mirror, source, retention, deletions);
        this.planner = new TruncationPlanner(mirror, source, truncator, guard);
        this.gaps = new RetentionGaps(mirror, source, planner, truncator, guard, retention, deletions, events);
    }

    /** The action of LOG_ALIGNMENT. */
    public void align(PartitionAlignment part) {
        Run run = Run.of(part, Trigger.STATE);
        if (source.same(part.fetch().sourceKey())) {
            attempt(run, 1);
            return;
        }
        // This node's metadata may be older than that from which the coordinator created the topic.
        mirror.whenDone(source.refresh(part.id().topic()), run.ifCurrent(refreshed -> {
            if (source.same(part.fetch().sourceKey())) {
                attempt(run, 1);
            } else {
                part.owner().failed(guard.anotherTopic(part));
            }
        }));
    }

    /** Finds what the first alignment of an existing topic would truncate, and changes nothing. */
    public CompletableFuture<TruncationPreview> preview(
            LeaderCalls.Topic topic,
            List<Integer> partitions,
            Set<Flag> permits,
            List<KnownCommon.Memory> sourceMemory) {
        CompletableFuture<TruncationPreview> preview = new CompletableFuture<>();
        new ExistingLogCheck(mirror, source, divergence, recopyCheck, topic, permits, preview::complete)
                .check(partitions, sourceMemory);
        return preview;
    }

    /** Salvages and truncates the tail of a stopping partition. It moves no group, and completes unless the stop is no longer current. */
    public CompletableFuture<Void> truncateToCut(
            PartitionAlignment part, CutPlan cut, long stopId, BooleanSupplier current) {
        String why = "truncated by a consistent failover, which dropped " + cut.commits()
                + " committed transactions and " + cut.plainRecords() + " plain records here";
        LogTruncator.Plan plan = new LogTruncator.Plan(cut.removal(), cut.extent(), stopId, -1, why, false);
        CompletableFuture<Void> done = new CompletableFuture<>();
        truncator.run(part, plan, current, () -> done.complete(null), done::completeExceptionally);
        return done;
    }

    /** The action of ULE_RECOVERY. */
    public void converge(PartitionAlignment part) {
        attempt(Run.of(part, Trigger.STATE), 1);
    }

    /** Handles OFFSET_OUT_OF_RANGE. The partition must be detached from its fetcher. */
    public void outOfRange(PartitionAlignment part) {
        whileMirroring(part, Trigger.OUT_OF_RANGE);
    }

    /** Checks that the new source leader's log continues the destination's. The partition must be detached from its fetcher. */
    public void newLeader(PartitionAlignment part) {
        whileMirroring(part, Trigger.NEW_LEADER);
    }

    private void whileMirroring(PartitionAlignment part, Trigger why) {
        long action = part.owner().action();
        long generation = part.fetch().generation();
        attempt(
                new Run(
                        part,
                        why,
                        () -> part.owner().action() == action && part.fetch().generation() == generation),
                1);
    }

    /** Handles a diverging epoch in a response. */
    public void diverged(PartitionAlignment part, int sourceEpoch, long sourceEnd) {
        if (follows(part)) {
            part.owner().followUnclean();
            return;
        }
        Run run = Run.of(part, Trigger.OUT_OF_RANGE);
        String how = ended(sourceEpoch, sourceEnd);
        findDivergence(run, Long.MAX_VALUE, 1, (at, common) -> {
            if (common.end() < at.endOffset()) {
                refuse(run, at, common.end(), how);
            } else {
                part.owner().failed(Failure.realign(StatusCode.DIVERGENCE_NOT_CONFIRMED.of("evidence", how)));
            }
        });
    }

    private static String ended(int sourceEpoch, long sourceEnd) {
        return "the source ends epoch " + sourceEpoch + " at offset " + sourceEnd;
    }

    private static String rewrote(Position at, long from) {
        return "from offset " + from + " the source has different records in the same leader epoch "
                + at.lastBatchEpoch() + ", which can happen when it loses unflushed records in a crash";
    }

    private void attempt(Run run, int attempt) {
        PartitionAlignment part = run.part();
        if (!run.current().getAsBoolean() || source.isWrongCluster()) {
            return;
        }
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty() || part.fetch().isWriting()) {
            part.owner().note(local.isEmpty() ? LOCAL_LOG : "waiting for an in-flight append");
            mirror.executor().after(LOCAL_WAIT_MS, () -> attempt(run, attempt));
        } else if (part.fetch().phase() == Phase.ULE_RECOVERY) {
            findDivergence(run, Long.MAX_VALUE, attempt, (at, common) -> recover(run, at, common));
        } else if (planner.permitted(part, Permit.RECOPY) && needsReset(part, local.get())) {
            recopy(run, attempt);
        } else if (awaitsStartOffset(part, local.get())) {
            // The comparison that follows finds a retention gap if the source has passed the start offset by now.
            restart(run, mirror.leftOut(part.id()).endOffset(), () -> attempt(run, 1));
        } else {
            compareLogs(run, local.get(), attempt);
        }
    }

    private void compareLogs(Run run, Position at, int attempt) {
        if (Lifecycle.firstAlignment(run.part().owner().state())) {
            first(run, attempt);
        } else {
            compare(run, at, attempt);
        }
    }

    /** A recopy also copies what the start position has left out or a buffer has dropped, so even an empty log may have to move. */
    private boolean needsReset(PartitionAlignment part, Position at) {
        return !at.isEmpty()
                || (at.endOffset() > 0
                        && (mirror.policy().push().dropsRecords()
                                || !mirror.leftOut(part.id()).isEmpty()));
    }

    /** Whether the log is still as it was created, in a topic that does not start at the earliest offset. */
    private boolean awaitsStartOffset(PartitionAlignment part, Position at) {
        return at.endOffset() == 0
                && Lifecycle.firstAlignment(part.owner().state())
                && !planner.permitted(part, Permit.RECOPY)
                && !truncator.wasTruncated(part)
                && !mirror.leftOut(part.id()).isEmpty();
    }

    /** Empties the log for {@code --recopy}, then aligns it as usual. */
    private void recopy(Run run, int attempt) {
        PartitionAlignment part = run.part();
        mirror.whenDone(source.offsets().logStart(part.id().topic(), part.id().partition()), run.ifCurrent(response -> {
            Optional<Position> at = mirror.local().position(part.id());
            if (response.refused()) {
                part.owner()
                        .failed(response.refusal(source.prefix().strip(part.id().topic())));
            } else if (!response.ok() || at.isEmpty()) {
                retry(run, response.text(), attempt);
            } else if (at.get().isEmpty() && at.get().endOffset() <= response.sourceStart()) {
                compareLogs(run, at.get(), attempt);
            } else {
                part.fetch().onSourceStart(response.sourceStart());
                planner.all(part, run.current(), at.get(), () -> attempt(run, 1));
            }
        }));
    }

    /** Compares by leader epochs, which is valid because the whole log came from this source. */
    private void compare(Run run, Position at, int attempt) {
        PartitionAlignment part = run.part();
        int lastEpoch = at.isEmpty() ? -1 : at.lastBatchEpoch();
        int leaderEpoch =
                source.leader(part.id().topic(), part.id().partition()).epoch();
        mirror.whenDone(
                source.offsets().epochEnd(part.id().topic(), part.id().partition(), lastEpoch),
                run.ifCurrent(response -> {
                    Runnable judge = () -> onResponse(run, lastEpoch, leaderEpoch, response, attempt);
                    if (response.ok() && lostEvidence(part, at, response.sourceStart())) {
                        planner.recordUncompared(part, run.current(), at, judge);
                    } else {
                        judge.run();
                    }
                }));
    }

    /** Whether the source has deleted all records in which the failed alignment may have found a divergence. */
    private boolean lostEvidence(PartitionAlignment part, Position at, long sourceStart) {
        return Lifecycle.recoversFailedAlignment(part.owner().state())
                && sourceStart >= at.endOffset()
                && (!at.isEmpty() || mirror.local().startDigest(part.id()).isPresent());
    }

    private void onResponse(Run run, int lastEpoch, int leaderEpoch, Response response, int attempt) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (response.refused()) {
            part.owner().failed(response.refusal(source.prefix().strip(part.id().topic())));
            return;
        }
        if (!response.ok() || local.isEmpty()) {
            retry(run, response.text(), attempt);
            return;
        }
        part.fetch().onSourceStart(response.sourceStart());
        Position at = local.get();
        Verdict verdict = OffsetRules.judge(new OffsetRules.Facts(
                at.startOffset(),
                at.endOffset(),
                lastEpoch,
                response.sourceStart(),
                response.epochEnd(),
                part.unknownEpochs()));
        if (verdict instanceof Verdict.AskAgain undefined) {
            part.onUnknownEpochs(undefined.undefined());
            retry(run, "the source has no end offset for leader epoch " + lastEpoch, attempt);
            return;
        }
        part.onUnknownEpochs(0);
        part.owner().note(null);
        if (verdict instanceof Verdict.Aligned) {
            part.fetch()
                    .onEpochsCompared(
                            run.why() == Trigger.NEW_LEADER ? OptionalInt.of(leaderEpoch) : OptionalInt.empty());
            if (run.why() == Trigger.STATE && !at.isEmpty()) {
                compareRecords(run, attempt);
            } else if (at.isEmpty() && at.startOffset() > response.sourceStart()) {
                compareEmpty(run, attempt);
            } else {
                aligned(run, at);
            }
        } else if (verdict instanceof Verdict.StartAt start) {
            // A log that a handover has emptied is no first copy, so it can miss records.
            long formerStart = mirror.pushes()
                    .retained()
                    .pending(part.id())
                    .map(copy -> copy.original().startOffset())
                    .orElse(Long.MAX_VALUE);
            if (start.offset() > formerStart) {
                onGap(run, at, formerStart, start.offset(), attempt);
            } else {
                restart(run, start.offset(), () -> restarted(run));
            }
        } else if (verdict instanceof Verdict.RetentionGap gap) {
            onGap(run, at, gap.firstMissing(), gap.sourceStart(), attempt);
        } else if (verdict instanceof Verdict.Diverged diverged) {
            onDiverged(run, diverged.epoch(), diverged.endOffset(), attempt);
        } else if (verdict instanceof Verdict.Failed failed) {
            part.owner().failed(failed.failure());
        } else {
            throw new AssertionError(verdict);
        }
    }

    /** The epochs match, but the source may have rewritten records within an epoch. */
    private void compareRecords(Run run, int attempt) {
        findDivergence(run, Long.MAX_VALUE, attempt, (at, common) -> {
            if (common.end() >= at.endOffset()) {
                aligned(run, at);
            } else {
                onDiverged(run, at, common, rewrote(at, Math.max(at.startOffset(), common.end())));
            }
        });
    }

    /** The source may have replaced records that retention has deleted here. Continuing at the log end would skip the new ones. */
    private void compareEmpty(Run run, int attempt) {
        PartitionAlignment part = run.part();
        findDivergence(run, Long.MAX_VALUE, attempt, (at, common) -> {
            long first =
                    Math.max(common.sourceStart(), mirror.leftOut(part.id()).endOffset());
            if (common.end() < at.endOffset() && run.mirroring() && follows(part)) {
                part.owner().followUnclean();
            } else if (common.end() < at.endOffset()) {
                onDiverged(run, at, common, "the source has lost records that the destination has already deleted");
            } else if (first < at.endOffset() && lacksDigest(part)) {
                planner.copyAgain(part, run.current(), at, common.sourceStart(), () -> attempt(run, 1));
            } else {
                aligned(run, at);
            }
        });
    }

    /** Only a stop or an earlier release deletes records without a digest. Other alignments trust such a log, or each upgrade would copy it again. */
    private boolean lacksDigest(PartitionAlignment part) {
        PartitionState state = part.owner().state();
        return (Lifecycle.firstAlignment(state) || Lifecycle.recoversFailedAlignment(state))
                && mirror.local().startDigest(part.id()).isEmpty();
    }

    private void retry(Run run, String why, int attempt) {
        run.part().owner().note(why);
        long delay = RetryPolicy.backoffMs(
                attempt, RETRY_INITIAL_MS, RETRY_MAX_MS, mirror.executor().jitter());
        mirror.executor()
                .after(
                        delay,
                        () -> mirror.whenDone(
                                source.refresh(run.part().id().topic()), refreshed -> attempt(run, attempt + 1)));
    }

    private void aligned(Run run, Position at) {
        PartitionAlignment part = run.part();
        if (run.why() == Trigger.NEW_LEADER) {
            part.owner().resumeFetching();
            return;
        }
        if (run.why() == Trigger.OUT_OF_RANGE) {
            long sourceStart = part.fetch().sourceStart();
            part.owner()
                    .failed(Failure.realign(StatusCode.OFFSET_OUT_OF_RANGE.of(
                            "offset", at.endOffset(), "sourceStartOffset", sourceStart)));
            return;
        }
        // Always wait: a crash may have interrupted the wait after a truncation.
        boolean all = Lifecycle.afterUnclean(part.owner().state()) && follows(part) && truncator.wasTruncated(part);
        truncator.awaitReplicas(part, all, run.current(), () -> settled(run));
    }

    private void settled(Run run) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            attempt(run, 1);
            return;
        }
        Position at = local.get();
        Leader leader = source.leader(part.id().topic(), part.id().partition());
        EpochFence.Verdict fence = EpochFence.judge(-1, leader.epoch(), at.leaderEpoch());
        // A start or recover accepts an epoch jump, unless the epoch would overflow.
        boolean accepted = Lifecycle.onCommand(part.owner().state()) && EpochFence.refusal(leader.epoch()) == null;
        if (fence.action() == EpochFence.Action.FAIL && !accepted) {
            part.owner().failed(Failure.permanent(fence.cause()));
            return;
        }
        part.fetch().onAligned();
        int known = Math.max(leader.epoch(), at.lastBatchEpoch());
        part.owner().aligned(EpochFence.tooLow(known, at.leaderEpoch()));
    }

    private void onDiverged(Run run, int sourceEpoch, long sourceEnd, int attempt) {
        PartitionAlignment part = run.part();
        if (run.mirroring()) {
            diverged(part, sourceEpoch, sourceEnd);
            return;
        }
        findDivergence(run, Long.MAX_VALUE, attempt, (at, common) -> {
            if (common.end() >= at.endOffset()) {
                retry(run, "the source returned inconsistent end offsets for leader epoch " + sourceEpoch, attempt);
            } else {
                onDiverged(run, at, common, ended(sourceEpoch, sourceEnd));
            }
        });
    }

    private void onDiverged(Run run, Position at, Found.Point common, String how) {
        PartitionAlignment part = run.part();
        if (follows(part) || planner.permitted(part, Permit.TRUNCATE_LOCAL)) {
            planner.truncateTail(part, run.current(), at, common, false, () -> attempt(run, 1));
        } else {
            refuse(run, at, common.end(), how);
        }
    }

    private void recover(Run run, Position at, Found.Point common) {
        PartitionAlignment part = run.part();
        if (common.end() < at.endOffset()) {
            planner.truncateTail(
                    part, run.current(), at, common, true, () -> part.owner().converged());
        } else {
            truncator.awaitReplicas(
                    part, true, run.current(), () -> part.owner().converged());
        }
    }

    private interface Judge {
        void found(Position at, Found.Point common);
    }

    private void findDivergence(Run run, long bound, int attempt, Judge then) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            retry(run, LOCAL_LOG, attempt);
            return;
        }
        Position at = local.get();
        divergence.find(part.id(), at, bound, run.ifCurrent(found -> {
            if (found instanceof Found.Point common) {
                part.fetch().onSourceStart(common.sourceStart());
                then.found(at, common);
            } else if (found instanceof Found.Unavailable no) {
                if (part.fetch().phase() == Phase.MIRRORING && run.why() != Trigger.NEW_LEADER) {
                    part.owner().failed(Failure.realign(StatusCode.DIVERGENCE_NOT_LOCATED.of("reason", no.text())));
                } else {
                    retry(run, no.text(), attempt);
                }
            } else {
                part.owner()
                        .failed(Failure.retryable(StatusCode.PARTITION_ERROR.of(
                                "reason", "alignment: " + ((Found.Refused) found).text())));
            }
        }));
    }

    /** The first alignment after a start, when the origin of the log's records is unknown. */
    private void first(Run run, int attempt) {
        PartitionAlignment part = run.part();
        mirror.whenDone(source.mirrors().positions(List.of(part.id().topicId())), run.ifCurrent(response -> {
            if (response.ok()) {
                first(run, response, attempt);
            } else {
                retry(run, response.failure(), attempt);
            }
        }));
    }

    private void first(Run run, SourceMirrors.Response response, int attempt) {
        PartitionAlignment part = run.part();
        Optional<Failure> loop = source.mirrors().loop(part.id().topic());
        Optional<Position> local = mirror.local().position(part.id());
        if (loop.isPresent()) {
            part.owner().failed(loop.get());
        } else if (local.isEmpty()) {
            retry(run, LOCAL_LOG, attempt);
        } else if (local.get().endOffset() == 0) {
            compare(run, local.get(), attempt);
        } else {
            Optional<LastPosition> bound = ExistingLogCheck.bound(
                    mirror,
                    source,
                    part.id(),
                    response.memory(part.id().topicId(), part.id().partition()));
            if (bound.isPresent() && mirror.isRestoring(part.id().topic())) {
                restore(run, bound.get(), attempt);
            } else {
                first(run, local.get(), bound, attempt);
            }
        }
    }

    /** Decides on a recopy before the tail is truncated, because the tail is the evidence. */
    private void restore(Run run, LastPosition stop, int attempt) {
        PartitionAlignment part = run.part();
        Consumer<String> failed = run.ifCurrent(problem -> retry(run, problem, attempt));
        findDivergence(run, stop.endOffset(), attempt, (at, common) -> {
            RecopyCheck.Log log =
                    new RecopyCheck.Log(part.id(), part.fetch().sourceKey().topicId(), at, common, stop);
            Runnable truncateTail = () -> first(run, at, Optional.of(stop), attempt);
            Consumer<RecopyReason> recopy = why -> recopyCheck.keptOffset(
                    log,
                    run.ifCurrent(kept -> {
                        if (kept < common.common()) {
                            restoreAll(run, log, kept, why, failed);
                        } else {
                            truncateTail.run();
                        }
                    }),
                    failed);
            recopyCheck.run(log, true, run.ifCurrent(reason -> reason.ifPresentOrElse(recopy, truncateTail)), failed);
        });
    }

    /** A recopy also drops what the source has deleted since the failover. A failed review holds those records for the next attempt. */
    private void restoreAll(Run run, RecopyCheck.Log log, long kept, RecopyReason why, Consumer<String> failed) {
        Runnable recopy =
                () -> planner.restoreAll(run.part(), run.current(), log, kept, why.text(), () -> attempt(run, 1));
        long sourceStart = log.common().sourceStart();
        if (kept > 0 || sourceStart <= log.at().startOffset()) {
            recopy.run();
            return;
        }
        mirror.onLoop(
                deletions.review(new DeletionCheck.Deletion(log.id(), 0, sourceStart, -1)),
                run.ifCurrent(reviewed -> recopy.run()),
                failure -> failed.accept(Texts.reason(failure)));
    }

    private void first(Run run, Position log, Optional<LastPosition> bound, int attempt) {
        PartitionAlignment part = run.part();
        if (log.isEmpty()) {
            firstOfEmpty(run, bound.map(LastPosition::endOffset).orElse(0L), attempt);
            return;
        }
        bound.ifPresent(stop -> part.fetch().onEarlierStop(stop.stoppedAtMs()));
        long limit = bound.map(LastPosition::endOffset).orElse(log.startOffset());
        findDivergence(run, limit, attempt, (at, found) -> {
            if (bound.isPresent() && found.end() < at.endOffset()) {
                ExistingLogCheck.onlyMarks(
                        mirror,
                        part.id(),
                        at,
                        found,
                        bound.get(),
                        run.ifCurrent(only -> checkGap(run, at, found, true, only, attempt)));
            } else {
                checkGap(run, at, found, bound.isPresent(), false, attempt);
            }
        });
    }

    /** An empty log may end above its last mirrored offset. Moving it back removes no record, and so needs no permit. */
    private void firstOfEmpty(Run run, long bound, int attempt) {
        findDivergence(run, bound, attempt, (at, common) -> {
            if (common.end() < at.endOffset()) {
                planner.truncateToResume(run.part(), run.current(), at, common, false, () -> attempt(run, 1));
            } else {
                compare(run, at, attempt);
            }
        });
    }

    /** @param onlyMarks whether only the control records of an earlier stop would be truncated */
    private void checkGap(Run run, Position at, Found.Point found, boolean bounded, boolean onlyMarks, int attempt) {
        if (bounded && run.part().fetch().sourceStart() > at.endOffset()) {
            recopyCheck.keepsDeleted(
                    run.part().id().topic(),
                    run.ifCurrent(keeps -> judgeFirst(run, at, found, true, onlyMarks, !keeps)),
                    run.ifCurrent(problem -> retry(run, problem, attempt)));
        } else {
            judgeFirst(run, at, found, bounded, onlyMarks, false);
        }
    }

    /** @param emptied whether a retention gap empties the log */
    private void judgeFirst(
            Run run, Position at, Found.Point found, boolean bounded, boolean onlyMarks, boolean emptied) {
        PartitionAlignment part = run.part();
        long common = found.end();
        if (bounded && common < at.endOffset() && planner.failsAsLostHandover(part, common)) {
            return;
        }
        boolean gap = bounded && part.fetch().sourceStart() > at.endOffset();
        Removal.Extent taken = TruncationPlanner.takenToResume(mirror, part.id(), at, common, emptied);
        if (!bounded && !planner.permitted(part, Permit.FROM_SCRATCH)) {
            refuse(part, StatusCode.NO_ALIGNMENT_POSITION, at.startOffset(), at.endOffset());
        } else if (bounded
                && !taken.isEmpty()
                && !(onlyMarks && !emptied)
                && !planner.permitted(part, Permit.TRUNCATE_LOCAL)) {
            refuse(part, StatusCode.LOCAL_RECORDS, taken.startOffset(), taken.endOffset());
        } else if (gap && common >= at.endOffset()) {
            onGap(run, at, at.endOffset(), part.fetch().sourceStart(), 1);
        } else if (!bounded) {
            planner.all(part, run.current(), at, () -> attempt(run, 1));
        } else if (common < at.endOffset()) {
            planner.truncateToResume(part, run.current(), at, found, onlyMarks, () -> attempt(run, 1));
        } else {
            aligned(run, at);
        }
    }

    private boolean follows(PartitionAlignment part) {
        return ConfigRules.followsUncleanElection(
                mirror.cluster().configs().overrides(part.id().topic()));
    }

    /** Moves an empty log to an offset, after confirming the source's identity. */
    private void restart(Run run, long offset, Runnable then) {
        guard.check(
                run.part(),
                run.current(),
                () -> putAt(run, offset, then),
                why -> run.part().owner().failed(why));
    }

    private void onGap(Run run, Position at, long firstMissing, long sourceStart, int attempt) {
        Runnable then = () -> restarted(run);
        gaps.handle(
                new RetentionGaps.Gap(
                        run.part(),
                        run.current(),
                        at,
                        firstMissing,
                        sourceStart,
                        then,
                        why -> retry(run, why, attempt)),
                () -> restart(run, sourceStart, then));
    }

    private void putAt(Run run, long offset, Runnable then) {
        run.part().fetch().onCopyStart();
        truncator.change(
                run.part(),
                mirror.local().remove(run.part().id(), Removal.restartAt(offset, Removal.Reason.SOURCE_START)),
                run.current(),
                run.ifCurrent(at -> then.run()),
                run.ifCurrent(failure -> run.part()
                        .owner()
                        .failed(Failure.realign(
                                StatusCode.LOG_RESET_FAILED.of("offset", offset, "reason", Texts.reason(failure))))));
    }

    private void restarted(Run run) {
        if (run.mirroring()) {
            run.part().owner().resumeFetching();
            return;
        }
        Optional<Position> at = mirror.local().position(run.part().id());
        if (at.isPresent()) {
            aligned(run, at.get());
        } else {
            attempt(run, 1);
        }
    }

    /** Fails the partition with the range that would have to be truncated. */
    private void refuse(Run run, Position at, long common, String how) {
        if (planner.failsAsLostHandover(run.part(), common)) {
            return;
        }
        long end = at.endOffset();
        String config = ConfigRules.UNCLEAN_ELECTION;
        Notice cause = at.isEmpty()
                ? StatusCode.EMPTY_LOG_DIVERGES.of(
                        "evidence",
                        how,
                        "endOffset",
                        end,
                        "offsets",
                        end - common,
                        "startOffset",
                        common,
                        "config",
                        config)
                : StatusCode.LOGS_DIVERGE.of(
                        "evidence",
                        how,
                        "endOffset",
                        end,
                        "epoch",
                        at.lastBatchEpoch(),
                        "offsets",
                        end - common,
                        "startOffset",
                        common,
                        "config",
                        config);
        run.part().owner().failed(Failure.permanent(cause));
    }

    private static void refuse(PartitionAlignment part, StatusCode code, long startOffset, long endOffset) {
        part.owner()
                .failed(Failure.permanent(code.of(
                        "offsets", endOffset - startOffset, "startOffset", startOffset, "endOffset", endOffset)));
    }
}
