package io.kagami.mirror;

import io.kagami.mirror.CutFinder.Found;
import io.kagami.mirror.Questions.Answer;
import io.kagami.mirror.Questions.Question;
import io.kagami.mirror.SourceCluster.Leader;
import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.OffsetRules;
import io.kagami.mirror.core.OffsetRules.Verdict;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.SourceMark;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Finds out where the local log stands to the source's: before fetching, after an offset out of range, and after an unclean election. What has
 * to be cut is known as a whole before {@link Convergence} cuts it. Loop only.
 */
final class Alignment {
    /** Topic config: whether records that the source lost in an unclean election are cut here as well. */
    static final String FOLLOW_UNCLEAN = ConfigRules.UNCLEAN_ELECTION;

    private static final long LOCAL_WAIT_MS = 200;
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;
    private static final String LOCAL_LOG = "waiting for the local log; if that lasts, see the server's log";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Questions questions;
    private final SourceMirrors sourceMirrors;
    private final CutFinder cuts;
    private final Convergence convergence;
    private final Removal removal;
    private final Outcome outcome;
    private final CutGuard guard;

    /** What comes of it. */
    interface Outcome {
        void aligned(MirrorPart part, boolean epochTooLow);

        /** Still mirroring, from the log end that there is now: fetch again. */
        void restarted(MirrorPart part);

        /** To ULE_RECOVERY: the topic allows to follow the source where it goes. */
        void followUnclean(MirrorPart part);

        /** The action of ULE_RECOVERY is done. */
        void converged(MirrorPart part);

        /** No change of the log is in flight any more, and what was wanted of it has changed meanwhile. */
        void leftAlone(MirrorPart part);

        void failed(MirrorPart part, Failure failure);

        /** The leader is not known or did not answer. */
        void leaderNeeded(MirrorPart part, Runnable then);
    }

    private enum Why {
        /** The action of a state. */
        STATE,
        /** While mirroring: the source has no such offset. */
        OUT_OF_RANGE,
        /** While mirroring: another leader, of a source that does not compare epochs when it is fetched from. */
        NEW_LEADER
    }

    /** One run of an action; what comes back for one that is not current any more is dropped. */
    private record Run(MirrorPart part, Why why, BooleanSupplier current) {
        boolean mirroring() {
            return why != Why.STATE;
        }
    }

    Alignment(
            MirrorContext mirror,
            SourceCluster source,
            Questions questions,
            SourceMirrors sourceMirrors,
            CutFinder cuts,
            RetentionGuard retention,
            Outcome outcome) {
        this.mirror = mirror;
        this.source = source;
        this.questions = questions;
        this.sourceMirrors = sourceMirrors;
        this.cuts = cuts;
        this.convergence = new Convergence(mirror, source, outcome::leftAlone);
        this.outcome = outcome;
        this.guard = new CutGuard(source, sourceMirrors);
        this.removal = new Removal(mirror, source, convergence, guard, retention, outcome::failed);
    }

    /** The action of LOG_ALIGNMENT. */
    void align(MirrorPart part) {
        long work = part.work;
        Run run = new Run(part, Why.STATE, () -> part.work == work);
        if (source.same(part.source)) {
            ask(run, 1);
            return;
        }
        mirror.turns().post(() -> {
            if (run.current().getAsBoolean()) {
                outcome.failed(part, guard.anotherTopic(part));
            }
        });
    }

    /** The action of ULE_RECOVERY. */
    void converge(MirrorPart part) {
        long work = part.work;
        ask(new Run(part, Why.STATE, () -> part.work == work), 1);
    }

    /** A fetch from the local end was out of range; the partition is off its fetcher. */
    void outOfRange(MirrorPart part) {
        whileMirroring(part, Why.OUT_OF_RANGE);
    }

    /** Whether the log of the leader that there is now goes on where ours ends; the partition is off its fetcher. */
    void newLeader(MirrorPart part) {
        whileMirroring(part, Why.NEW_LEADER);
    }

    private void whileMirroring(MirrorPart part, Why why) {
        long work = part.work;
        long generation = part.generation;
        ask(new Run(part, why, () -> part.work == work && part.generation == generation), 1);
    }

    /** The source's log is another one from some point on. */
    void diverged(MirrorPart part, int sourceEpoch, long sourceEnd) {
        if (follows(part)) {
            outcome.followUnclean(part);
            return;
        }
        long work = part.work;
        Run run = new Run(part, Why.OUT_OF_RANGE, () -> part.work == work);
        findCut(run, Long.MAX_VALUE, 1, (at, cut) -> refuse(run, at, cut.end(), ended(sourceEpoch, sourceEnd)));
    }

    private static String ended(int sourceEpoch, long sourceEnd) {
        return "the source ends epoch " + sourceEpoch + " at offset " + sourceEnd;
    }

    private static String rewrote(Position at, long from) {
        return "from offset " + from + " on the source has other records in the same leader epoch "
                + at.lastBatchEpoch() + ", as after a crash in which it lost its newest ones";
    }

    private void ask(Run run, int attempt) {
        MirrorPart part = run.part();
        if (!run.current().getAsBoolean() || source.isForeign()) {
            return;
        }
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty() || part.appendsInFlight > 0) {
            part.note = local.isEmpty() ? LOCAL_LOG : "waiting for an append in flight";
            mirror.turns().after(LOCAL_WAIT_MS, () -> ask(run, attempt));
        } else if (part.phase() == Phase.ULE_RECOVERY) {
            findCut(run, Long.MAX_VALUE, attempt, (at, cut) -> recover(run, at, cut.end()));
        } else if (permitted(part, Permit.RECOPY)
                && local.get().startOffset() < local.get().endOffset()) {
            recopy(run, attempt);
        } else if (Lifecycle.firstAlignment(part.state)) {
            first(run, attempt);
        } else {
            compare(run, local.get(), attempt);
        }
    }

    /** An operator wants all copied anew, whatever the logs have in common; once the log is empty, it is aligned as any other. */
    private void recopy(Run run, int attempt) {
        MirrorPart part = run.part();
        questions.ask(new Question(part.id.topic(), part.id.partition(), -1, answer -> {
            Optional<Position> at = mirror.local().position(part.id);
            if (!run.current().getAsBoolean()) {
                return;
            }
            if (answer.refused()) {
                outcome.failed(part, answer.refusal());
            } else if (!answer.ok() || at.isEmpty()) {
                again(run, answer.text(), attempt);
            } else {
                part.sourceStart = answer.sourceStart();
                removal.all(part, run.current(), at.get(), () -> ask(run, 1));
            }
        }));
    }

    /** Only epochs decide: all there is here came from this source. */
    private void compare(Run run, Position at, int attempt) {
        MirrorPart part = run.part();
        int lastEpoch = at.startOffset() == at.endOffset() ? -1 : at.lastBatchEpoch();
        int leaderEpoch = source.leader(part.id.topic(), part.id.partition()).epoch();
        questions.ask(new Question(part.id.topic(), part.id.partition(), lastEpoch, answer -> {
            if (run.current().getAsBoolean()) {
                onAnswer(run, lastEpoch, leaderEpoch, answer, attempt);
            }
        }));
    }

    private void onAnswer(Run run, int lastEpoch, int leaderEpoch, Answer answer, int attempt) {
        MirrorPart part = run.part();
        Optional<Position> local = mirror.local().position(part.id);
        if (answer.refused()) {
            outcome.failed(part, answer.refusal());
            return;
        }
        if (!answer.ok() || local.isEmpty()) {
            again(run, answer.text(), attempt);
            return;
        }
        part.sourceStart = answer.sourceStart();
        Position at = local.get();
        Verdict verdict = OffsetRules.judge(new OffsetRules.Facts(
                at.startOffset(),
                at.endOffset(),
                lastEpoch,
                answer.sourceStart(),
                answer.epochEnd(),
                part.undefinedEpochs));
        if (verdict instanceof Verdict.AskAgain undefined) {
            part.undefinedEpochs = undefined.undefined();
            again(run, "the source does not know epoch " + lastEpoch, attempt);
            return;
        }
        part.undefinedEpochs = 0;
        part.note = null;
        if (verdict instanceof Verdict.Aligned) {
            part.comparedWith = run.why() == Why.NEW_LEADER ? leaderEpoch : MirrorPart.NOT_COMPARED;
            if (run.why() == Why.STATE && at.startOffset() < at.endOffset()) {
                compareRecords(run, attempt);
            } else {
                aligned(run, at);
            }
        } else if (verdict instanceof Verdict.StartAt start) {
            restart(run, start.offset());
        } else if (verdict instanceof Verdict.RetentionGap gap) {
            removal.gap(part, run.current(), at, gap.firstMissing(), gap.sourceStart(), () -> restarted(run));
        } else if (verdict instanceof Verdict.Diverged diverged) {
            onDiverged(run, diverged.epoch(), diverged.endOffset(), attempt);
        } else if (verdict instanceof Verdict.Failed failed) {
            outcome.failed(part, failed.failure());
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
        run.part().note = why;
        long delay = RetryPolicy.backoffMs(
                attempt, RETRY_INITIAL_MS, RETRY_MAX_MS, mirror.turns().jitter());
        mirror.turns().after(delay, () -> outcome.leaderNeeded(run.part(), () -> ask(run, attempt + 1)));
    }

    private void aligned(Run run, Position at) {
        MirrorPart part = run.part();
        if (run.why() == Why.NEW_LEADER) {
            outcome.restarted(part);
            return;
        }
        if (run.why() == Why.OUT_OF_RANGE) {
            outcome.failed(
                    part,
                    Failure.realign("offset " + at.endOffset() + " is out of range at the source, whose log starts at "
                            + part.sourceStart));
            return;
        }
        // a crash may have come between a cut and this wait, so it is not left to the cut
        boolean all = Lifecycle.afterUnclean(part.state) && follows(part);
        convergence.awaitReplicas(part, all, run.current(), () -> settled(run));
    }

    private void settled(Run run) {
        MirrorPart part = run.part();
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty()) {
            ask(run, 1);
            return;
        }
        Position at = local.get();
        Leader leader = source.leader(part.id.topic(), part.id.partition());
        EpochFence.Verdict fence = EpochFence.judge(-1, leader.epoch(), at.leaderEpoch());
        // an operator who starts or recovers it has seen a jump, but nothing makes room above the largest epoch
        boolean accepted = Lifecycle.onCommand(part.state) && EpochFence.refusal(leader.epoch()) == null;
        if (fence.action() == EpochFence.Action.FAIL && !accepted) {
            outcome.failed(part, Failure.permanent(fence.text()));
            return;
        }
        part.mark = SourceMark.NONE; // the records have been compared: whatever went back before is settled
        int known = Math.max(leader.epoch(), at.lastBatchEpoch());
        outcome.aligned(part, EpochFence.tooLow(known, at.leaderEpoch()));
    }

    private void onDiverged(Run run, int sourceEpoch, long sourceEnd, int attempt) {
        MirrorPart part = run.part();
        if (run.mirroring()) {
            diverged(part, sourceEpoch, sourceEnd);
            return;
        }
        findCut(run, Long.MAX_VALUE, attempt, (at, found) -> {
            long cut = found.end();
            if (cut >= at.endOffset()) {
                again(run, "the source changed its mind on epoch " + sourceEpoch, attempt);
            } else {
                onDiverged(run, at, cut, ended(sourceEpoch, sourceEnd));
            }
        });
    }

    private void onDiverged(Run run, Position at, long cut, String how) {
        MirrorPart part = run.part();
        if (follows(part) || permitted(part, Permit.TRUNCATE_LOCAL)) {
            removal.uncommon(part, run.current(), at, cut, Kind.TRUNCATED, false, () -> ask(run, 1));
        } else {
            refuse(run, at, cut, how);
        }
    }

    private void recover(Run run, Position at, long cut) {
        MirrorPart part = run.part();
        if (cut < at.endOffset()) {
            removal.uncommon(part, run.current(), at, cut, Kind.TRUNCATED, true, () -> outcome.converged(part));
        } else {
            convergence.awaitReplicas(part, true, run.current(), () -> outcome.converged(part));
        }
    }

    private interface Judge {
        void found(Position at, Found.Cut cut);
    }

    private void findCut(Run run, long bound, int attempt, Judge then) {
        MirrorPart part = run.part();
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty()) {
            again(run, LOCAL_LOG, attempt);
            return;
        }
        Position at = local.get();
        cuts.find(part.id, at, bound, found -> {
            if (!run.current().getAsBoolean()) {
                return;
            }
            if (found instanceof Found.Cut cut) {
                part.sourceStart = cut.sourceStart();
                then.found(at, cut);
            } else if (found instanceof Found.NoAnswer no) {
                if (part.phase() == Phase.MIRRORING) {
                    outcome.failed(part, Failure.realign("the logs diverge; where, is not known: " + no.text()));
                } else {
                    again(run, no.text(), attempt);
                }
            } else {
                outcome.failed(part, Failure.retryable("alignment: " + ((Found.Refused) found).text()));
            }
        });
    }

    /** A run begins on a log of which it is not known where its records come from. */
    private void first(Run run, int attempt) {
        MirrorPart part = run.part();
        sourceMirrors.positions(List.of(part.id.topicId()), answer -> {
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
        MirrorPart part = run.part();
        Optional<Failure> loop = sourceMirrors.loop(part.id.topic());
        Optional<Position> local = mirror.local().position(part.id);
        if (loop.isPresent()) {
            outcome.failed(part, loop.get());
        } else if (local.isEmpty()) {
            again(run, LOCAL_LOG, attempt);
        } else if (local.get().startOffset() == local.get().endOffset()) {
            compare(run, local.get(), attempt);
        } else {
            Optional<LastPosition> bound = Takeover.bound(mirror, source, part.id, answer);
            if (part.complete.atMs() == 0) {
                bound.ifPresent(stop -> part.complete = part.complete.at(stop.stoppedAtMs()));
            }
            long limit = bound.map(LastPosition::endOffset).orElse(local.get().startOffset());
            findCut(run, limit, attempt, (at, found) -> {
                long cut = found.end();
                if (bound.isPresent() && cut < at.endOffset() && !permitted(part, Permit.TRUNCATE_LOCAL)) {
                    Takeover.onlyMarks(mirror, source, part.id, at, found, bound.get(), only -> {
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
        MirrorPart part = run.part();
        boolean gap = bounded && part.sourceStart > at.endOffset();
        long from = gap ? at.startOffset() : cut;
        if (!bounded && !permitted(part, Permit.FROM_SCRATCH)) {
            outcome.failed(
                    part,
                    Failure.permanent(
                            "no alignment position: nothing tells how the " + (at.endOffset() - at.startOffset())
                                    + " local offsets, [" + at.startOffset() + ", " + at.endOffset()
                                    + "), stand to the source; nothing was cut. --from-scratch cuts them and copies anew"));
        } else if (bounded
                && from < at.endOffset()
                && !(onlyMarks && !gap)
                && !permitted(part, Permit.TRUNCATE_LOCAL)) {
            outcome.failed(
                    part,
                    Failure.permanent((at.endOffset() - from) + " local offsets, [" + from + ", " + at.endOffset()
                            + "), are not at the source; nothing was cut. --truncate-local cuts them"));
        } else if (gap && cut >= at.endOffset()) {
            removal.gap(part, run.current(), at, at.endOffset(), part.sourceStart, () -> restarted(run));
        } else if (!bounded) {
            removal.all(part, run.current(), at, () -> ask(run, 1));
        } else if (cut < at.endOffset()) {
            removal.uncommon(part, run.current(), at, cut, Kind.FAILBACK_CUT, false, () -> ask(run, 1));
        } else {
            aligned(run, at);
        }
    }

    private boolean follows(MirrorPart part) {
        return ConfigRules.followsUncleanElection(mirror.cluster().configs(part.id.topic()));
    }

    /** What an operator permits holds for the alignment that he asked for, not for those that errors lead to later. */
    private boolean permitted(MirrorPart part, Permit permit) {
        Optional<LocalTopic> topic = mirror.cluster().topic(part.id.topic());
        return Lifecycle.onCommand(part.state)
                && topic.isPresent()
                && topic.get().permits().contains(permit);
    }

    /** An empty log is put where the source's begins: nothing is lost, if it was the source that said so. */
    private void restart(Run run, long offset) {
        guard.look(run.part(), run.current(), () -> putAt(run, offset), why -> outcome.failed(run.part(), why));
    }

    private void putAt(Run run, long offset) {
        convergence.change(
                run.part(),
                mirror.local().restartAt(run.part().id, offset),
                run.current(),
                at -> {
                    if (run.current().getAsBoolean()) {
                        restarted(run);
                    }
                },
                failure -> {
                    if (run.current().getAsBoolean()) {
                        outcome.failed(
                                run.part(),
                                Failure.realign("the local log can't be put at offset " + offset + ": "
                                        + SourceCluster.text(failure)));
                    }
                });
    }

    private void restarted(Run run) {
        if (run.mirroring()) {
            outcome.restarted(run.part());
            return;
        }
        Optional<Position> at = mirror.local().position(run.part().id);
        if (at.isPresent()) {
            aligned(run, at.get());
        } else {
            ask(run, 1);
        }
    }

    /** Nothing is cut; the text says what would be. */
    private void refuse(Run run, Position at, long cut, String how) {
        outcome.failed(
                run.part(),
                Failure.permanent("the logs diverge: " + how + ", the local log ends at " + at.endOffset()
                        + " in epoch " + at.lastBatchEpoch()
                        + "; converging would cut " + (at.endOffset() - cut) + " offsets, [" + cut + ", "
                        + at.endOffset() + "); nothing was cut, because " + FOLLOW_UNCLEAN
                        + " is off. --recover --truncate-local cuts them and keeps them in salvage files"));
    }
}
