package io.kagami.mirror.align;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.align.DivergenceFinder.Found;
import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.OffsetRules;
import io.kagami.mirror.core.OffsetRules.Verdict;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.OffsetLookup.Answer;
import io.kagami.mirror.source.OffsetLookup.Question;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceCluster.Leader;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.TruncationPreview;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Finds out where the local log stands to the source's: before fetching, after an offset out of range, and after an unclean election. What has
 * to be cut is known as a whole before {@link LogTruncator} cuts it. Loop only.
 */
public final class Alignment {

    private static final long LOCAL_WAIT_MS = 200;
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;
    private static final String LOCAL_LOG = "waiting for the destination log; if this persists, see the server log";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final DivergenceFinder cuts;
    private final LogTruncator truncator;
    private final TruncationPlanner planner;

    private final TruncationGuard guard;

    private enum Why {
        /** The action of a state. */
        STATE,
        /** While mirroring: the source has no such offset. */
        OUT_OF_RANGE,
        /** While mirroring: another leader, of a source that does not compare epochs when it is fetched from. */
        NEW_LEADER
    }

    /** One run of an action; what comes back for one that is not current any more is dropped. */
    private record Run(PartitionAlignment part, Why why, BooleanSupplier current) {
        boolean mirroring() {
            return why != Why.STATE;
        }
    }

    public Alignment(MirrorContext mirror, SourceCluster source, BatchProbe probe, RetentionCheck retention) {
        this.mirror = mirror;
        this.source = source;
        this.cuts = new DivergenceFinder(mirror, source.offsets(), probe);
        this.truncator = new LogTruncator(mirror);

        this.guard = new TruncationGuard(source);
        this.planner = new TruncationPlanner(mirror, source, truncator, guard, retention);
    }

    /** The action of LOG_ALIGNMENT. */
    public void align(PartitionAlignment part) {
        long action = part.owner().action();
        Run run = new Run(part, Why.STATE, () -> part.owner().action() == action);
        if (source.same(part.fetch().sourceKey())) {
            ask(run, 1);
            return;
        }
        mirror.executor().post(() -> {
            if (run.current().getAsBoolean()) {
                part.owner().failed(guard.anotherTopic(part));
            }
        });
    }

    /** Finds what the first alignment of an existing topic would truncate, and changes nothing. */
    public void preview(
            LocalTopic topic,
            Set<Permit> permits,
            List<KnownCommon.Memory> sourceMemory,
            Consumer<TruncationPreview> then) {
        new ExistingLogCheck(mirror, source, cuts, topic, permits, then).look(sourceMemory);
    }

    /** The action of ULE_RECOVERY. */
    public void converge(PartitionAlignment part) {
        long action = part.owner().action();
        ask(new Run(part, Why.STATE, () -> part.owner().action() == action), 1);
    }

    /** A fetch from the local end was out of range; the partition is off its fetcher. */
    public void outOfRange(PartitionAlignment part) {
        whileMirroring(part, Why.OUT_OF_RANGE);
    }

    /** Whether the log of the leader that there is now goes on where ours ends; the partition is off its fetcher. */
    public void newLeader(PartitionAlignment part) {
        whileMirroring(part, Why.NEW_LEADER);
    }

    private void whileMirroring(PartitionAlignment part, Why why) {
        long action = part.owner().action();
        long generation = part.fetch().generation();
        ask(
                new Run(
                        part,
                        why,
                        () -> part.owner().action() == action && part.fetch().generation() == generation),
                1);
    }

    /** The source's log is another one from some point on. */
    public void diverged(PartitionAlignment part, int sourceEpoch, long sourceEnd) {
        if (follows(part)) {
            part.owner().followUnclean();
            return;
        }
        long action = part.owner().action();
        Run run = new Run(part, Why.OUT_OF_RANGE, () -> part.owner().action() == action);
        findCut(run, Long.MAX_VALUE, 1, (at, cut) -> refuse(run, at, cut.end(), ended(sourceEpoch, sourceEnd)));
    }

    private static String ended(int sourceEpoch, long sourceEnd) {
        return "the source ends epoch " + sourceEpoch + " at offset " + sourceEnd;
    }

    private static String rewrote(Position at, long from) {
        return "from offset " + from + " the source has different records in the same leader epoch "
                + at.lastBatchEpoch() + ", which can happen when it loses unflushed records in a crash";
    }

    private void ask(Run run, int attempt) {
        PartitionAlignment part = run.part();
        if (!run.current().getAsBoolean() || source.isForeign()) {
            return;
        }
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty() || part.fetch().isWriting()) {
            part.owner().note(local.isEmpty() ? LOCAL_LOG : "waiting for an in-flight append");
            mirror.executor().after(LOCAL_WAIT_MS, () -> ask(run, attempt));
        } else if (part.fetch().phase() == Phase.ULE_RECOVERY) {
            findCut(run, Long.MAX_VALUE, attempt, (at, cut) -> recover(run, at, cut.end()));
        } else if (permitted(part, Permit.RECOPY)
                && local.get().startOffset() < local.get().endOffset()) {
            recopy(run, attempt);
        } else if (Lifecycle.firstAlignment(part.owner().state())) {
            first(run, attempt);
        } else {
            compare(run, local.get(), attempt);
        }
    }

    /** An operator wants all copied anew, whatever the logs have in common; once the log is empty, it is aligned as any other. */
    private void recopy(Run run, int attempt) {
        PartitionAlignment part = run.part();
        source.offsets().ask(new Question(part.id().topic(), part.id().partition(), -1, answer -> {
            Optional<Position> at = mirror.local().position(part.id());
            if (!run.current().getAsBoolean()) {
                return;
            }
            if (answer.refused()) {
                part.owner().failed(answer.refusal());
            } else if (!answer.ok() || at.isEmpty()) {
                again(run, answer.text(), attempt);
            } else {
                part.fetch().onSourceStart(answer.sourceStart());
                planner.all(part, run.current(), at.get(), () -> ask(run, 1));
            }
        }));
    }

    /** Only epochs decide: all there is here came from this source. */
    private void compare(Run run, Position at, int attempt) {
        PartitionAlignment part = run.part();
        int lastEpoch = at.startOffset() == at.endOffset() ? -1 : at.lastBatchEpoch();
        int leaderEpoch =
                source.leader(part.id().topic(), part.id().partition()).epoch();
        source.offsets().ask(new Question(part.id().topic(), part.id().partition(), lastEpoch, answer -> {
            if (run.current().getAsBoolean()) {
                onAnswer(run, lastEpoch, leaderEpoch, answer, attempt);
            }
        }));
    }

    private void onAnswer(Run run, int lastEpoch, int leaderEpoch, Answer answer, int attempt) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (answer.refused()) {
            part.owner().failed(answer.refusal());
            return;
        }
        if (!answer.ok() || local.isEmpty()) {
            again(run, answer.text(), attempt);
            return;
        }
        part.fetch().onSourceStart(answer.sourceStart());
        Position at = local.get();
        Verdict verdict = OffsetRules.judge(new OffsetRules.Facts(
                at.startOffset(),
                at.endOffset(),
                lastEpoch,
                answer.sourceStart(),
                answer.epochEnd(),
                part.unknownEpochs()));
        if (verdict instanceof Verdict.AskAgain undefined) {
            part.onUnknownEpochs(undefined.undefined());
            again(run, "the source has no end offset for leader epoch " + lastEpoch, attempt);
            return;
        }
        part.onUnknownEpochs(0);
        part.owner().note(null);
        if (verdict instanceof Verdict.Aligned) {
            part.fetch()
                    .onEpochsCompared(run.why() == Why.NEW_LEADER ? OptionalInt.of(leaderEpoch) : OptionalInt.empty());
            if (run.why() == Why.STATE && at.startOffset() < at.endOffset()) {
                compareRecords(run, attempt);
            } else {
                aligned(run, at);
            }
        } else if (verdict instanceof Verdict.StartAt start) {
            restart(run, start.offset());
        } else if (verdict instanceof Verdict.RetentionGap gap) {
            planner.gap(part, run.current(), at, gap.firstMissing(), gap.sourceStart(), () -> restarted(run));
        } else if (verdict instanceof Verdict.Diverged diverged) {
            onDiverged(run, diverged.epoch(), diverged.endOffset(), attempt);
        } else if (verdict instanceof Verdict.Failed failed) {
            part.owner().failed(failed.failure());
        } else {
            throw new AssertionError(verdict);
        }
    }

    /** The epochs are the same in both logs. */
    private void compareRecords(Run run, int attempt) {
        findCut(run, Long.MAX_VALUE, attempt, (at, cut) -> {
            if (cut.end() < at.endOffset()) {
                onDiverged(run, at, cut.end(), rewrote(at, cut.end()));
            } else {
                aligned(run, at);
            }
        });
    }

    private void again(Run run, String why, int attempt) {
        run.part().owner().note(why);
        long delay = RetryPolicy.backoffMs(
                attempt, RETRY_INITIAL_MS, RETRY_MAX_MS, mirror.executor().jitter());
        Runnable retry = () -> ask(run, attempt + 1);
        mirror.executor()
                .after(
                        delay,
                        () -> source.metadata(
                                List.of(run.part().id().topic()), metadata -> retry.run(), failure -> retry.run()));
    }

    private void aligned(Run run, Position at) {
        PartitionAlignment part = run.part();
        if (run.why() == Why.NEW_LEADER) {
            part.owner().resumeFetching();
            return;
        }
        if (run.why() == Why.OUT_OF_RANGE) {
            part.owner()
                    .failed(Failure.realign(
                            "offset " + at.endOffset() + " is out of range on the source, whose log start offset is "
                                    + part.fetch().sourceStart()));
            return;
        }
        // a crash may have come between a cut and this wait, so it is not left to the cut
        boolean all = Lifecycle.afterUnclean(part.owner().state()) && follows(part);
        truncator.awaitReplicas(part, all, run.current(), () -> settled(run));
    }

    private void settled(Run run) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            ask(run, 1);
            return;
        }
        Position at = local.get();
        Leader leader = source.leader(part.id().topic(), part.id().partition());
        EpochFence.Verdict fence = EpochFence.judge(-1, leader.epoch(), at.leaderEpoch());
        // an operator who starts or recovers it has seen a jump, but nothing makes room above the largest epoch
        boolean accepted = Lifecycle.onCommand(part.owner().state()) && EpochFence.refusal(leader.epoch()) == null;
        if (fence.action() == EpochFence.Action.FAIL && !accepted) {
            part.owner().failed(Failure.permanent(fence.text()));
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
        findCut(run, Long.MAX_VALUE, attempt, (at, found) -> {
            long cut = found.end();
            if (cut >= at.endOffset()) {
                again(run, "the source returned inconsistent end offsets for leader epoch " + sourceEpoch, attempt);
            } else {
                onDiverged(run, at, cut, ended(sourceEpoch, sourceEnd));
            }
        });
    }

    private void onDiverged(Run run, Position at, long cut, String how) {
        PartitionAlignment part = run.part();
        if (follows(part) || permitted(part, Permit.TRUNCATE_LOCAL)) {
            planner.uncommon(part, run.current(), at, cut, Kind.TRUNCATED, false, () -> ask(run, 1));
        } else {
            refuse(run, at, cut, how);
        }
    }

    private void recover(Run run, Position at, long cut) {
        PartitionAlignment part = run.part();
        if (cut < at.endOffset()) {
            planner.uncommon(part, run.current(), at, cut, Kind.TRUNCATED, true, () -> part.owner()
                    .converged());
        } else {
            truncator.awaitReplicas(
                    part, true, run.current(), () -> part.owner().converged());
        }
    }

    private interface Judge {
        void found(Position at, Found.Cut cut);
    }

    private void findCut(Run run, long bound, int attempt, Judge then) {
        PartitionAlignment part = run.part();
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            again(run, LOCAL_LOG, attempt);
            return;
        }
        Position at = local.get();
        cuts.find(part.id(), at, bound, found -> {
            if (!run.current().getAsBoolean()) {
                return;
            }
            if (found instanceof Found.Cut cut) {
                part.fetch().onSourceStart(cut.sourceStart());
                then.found(at, cut);
            } else if (found instanceof Found.NoAnswer no) {
                if (part.fetch().phase() == Phase.MIRRORING) {
                    part.owner().failed(Failure.realign("the logs diverge at an unknown offset: " + no.text()));
                } else {
                    again(run, no.text(), attempt);
                }
            } else {
                part.owner().failed(Failure.retryable("alignment: " + ((Found.Refused) found).text()));
            }
        });
    }

    /** A run begins on a log of which it is not known where its records come from. */
    private void first(Run run, int attempt) {
        PartitionAlignment part = run.part();
        source.mirrors().positions(List.of(part.id().topicId()), answer -> {
            if (!run.current().getAsBoolean()) {
                return;
            }
            if (answer.ok()) {
                first(run, answer, attempt);
            } else {
                again(run, answer.failure(), attempt);
            }
        });
    }

    private void first(Run run, SourceMirrors.Answer answer, int attempt) {
        PartitionAlignment part = run.part();
        Optional<Failure> loop = source.mirrors().loop(part.id().topic());
        Optional<Position> local = mirror.local().position(part.id());
        if (loop.isPresent()) {
            part.owner().failed(loop.get());
        } else if (local.isEmpty()) {
            again(run, LOCAL_LOG, attempt);
        } else if (local.get().startOffset() == local.get().endOffset()) {
            compare(run, local.get(), attempt);
        } else {
            Optional<LastPosition> bound = ExistingLogCheck.bound(
                    mirror,
                    source,
                    part.id(),
                    answer.memory(part.id().topicId(), part.id().partition()));
            bound.ifPresent(stop -> part.fetch().onEarlierStop(stop.stoppedAtMs()));
            long limit = bound.map(LastPosition::endOffset).orElse(local.get().startOffset());
            findCut(run, limit, attempt, (at, found) -> {
                long cut = found.end();
                if (bound.isPresent() && cut < at.endOffset() && !permitted(part, Permit.TRUNCATE_LOCAL)) {
                    ExistingLogCheck.onlyMarks(mirror, part.id(), at, found, bound.get(), only -> {
                        if (run.current().getAsBoolean()) {
                            judgeFirst(run, at, cut, true, only);
                        }
                    });
                } else {
                    judgeFirst(run, at, cut, bound.isPresent(), false);
                }
            });
        }
    }

    /** @param onlyMarks what would be cut is no record of anybody */
    private void judgeFirst(Run run, Position at, long cut, boolean bounded, boolean onlyMarks) {
        PartitionAlignment part = run.part();
        boolean gap = bounded && part.fetch().sourceStart() > at.endOffset();
        long from = gap ? at.startOffset() : cut;
        if (!bounded && !permitted(part, Permit.FROM_SCRATCH)) {
            part.owner()
                    .failed(Failure.permanent("no alignment position: the " + (at.endOffset() - at.startOffset())
                            + " destination offsets, [" + at.startOffset() + ", " + at.endOffset()
                            + "), have no known common history with the source; nothing was truncated. Use "
                            + "--from-scratch to truncate them and mirror the partition again"));
        } else if (bounded
                && from < at.endOffset()
                && !(onlyMarks && !gap)
                && !permitted(part, Permit.TRUNCATE_LOCAL)) {
            part.owner()
                    .failed(
                            Failure.permanent(
                                    (at.endOffset() - from) + " destination offsets, [" + from + ", " + at.endOffset()
                                            + "), are not on the source; nothing was truncated. Use --truncate-local to truncate them"));
        } else if (gap && cut >= at.endOffset()) {
            planner.gap(part, run.current(), at, at.endOffset(), part.fetch().sourceStart(), () -> restarted(run));
        } else if (!bounded) {
            planner.all(part, run.current(), at, () -> ask(run, 1));
        } else if (cut < at.endOffset()) {
            planner.uncommon(part, run.current(), at, cut, Kind.FAILBACK_CUT, false, () -> ask(run, 1));
        } else {
            aligned(run, at);
        }
    }

    private boolean follows(PartitionAlignment part) {
        return ConfigRules.followsUncleanElection(
                mirror.cluster().configs(part.id().topic()));
    }

    /** What an operator permits holds for the alignment that he asked for, not for those that errors lead to later. */
    private boolean permitted(PartitionAlignment part, Permit permit) {
        Optional<LocalTopic> topic = mirror.cluster().topic(part.id().topic());
        return Lifecycle.onCommand(part.owner().state())
                && topic.isPresent()
                && topic.get().permits().contains(permit);
    }

    /** An empty log is put where the source's begins: nothing is lost, if it was the source that said so. */
    private void restart(Run run, long offset) {
        guard.look(run.part(), run.current(), () -> putAt(run, offset), why -> run.part()
                .owner()
                .failed(why));
    }

    private void putAt(Run run, long offset) {
        truncator.change(
                run.part(),
                mirror.local().restartAt(run.part().id(), offset),
                run.current(),
                at -> {
                    if (run.current().getAsBoolean()) {
                        restarted(run);
                    }
                },
                failure -> {
                    if (run.current().getAsBoolean()) {
                        run.part()
                                .owner()
                                .failed(Failure.realign("the destination log cannot be reset to offset " + offset + ": "
                                        + Texts.reason(failure)));
                    }
                });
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
            ask(run, 1);
        }
    }

    /** Nothing is cut; the text says what would be. */
    private void refuse(Run run, Position at, long cut, String how) {
        run.part()
                .owner()
                .failed(Failure.permanent("the logs diverge: " + how + "; the destination log ends at " + at.endOffset()
                        + " in epoch " + at.lastBatchEpoch() + "; aligning them would truncate "
                        + (at.endOffset() - cut) + " offsets, [" + cut + ", " + at.endOffset()
                        + "); nothing was truncated because " + ConfigRules.UNCLEAN_ELECTION
                        + " is false. Use --recover --truncate-local to truncate them; with "
                        + "salvage=true they are saved to salvage files"));
    }
}
