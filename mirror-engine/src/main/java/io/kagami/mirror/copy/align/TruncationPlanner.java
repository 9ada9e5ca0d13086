package io.kagami.mirror.copy.align;

import static io.kagami.mirror.copy.align.Cancellable.ifCurrent;

import io.kagami.log.StorageFault;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Extent;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.DivergenceFinder.Found;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Plans the truncation and ledger entry for a divergence or a recopy, and passes them through {@link TruncationGuard} to {@link
 * LogTruncator}. Continuations run only while {@code current} is true; an error fails the partition. Used on the mirror's loop only.
 */
final class TruncationPlanner {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final LogTruncator truncator;
    private final TruncationGuard guard;

    TruncationPlanner(MirrorContext mirror, SourceCluster source, LogTruncator truncator, TruncationGuard guard) {
        this.mirror = mirror;
        this.source = source;
        this.truncator = truncator;
        this.guard = guard;
    }

    /**
     * Truncates the records that the source does not have.
     *
     * @param all whether to wait for out-of-sync replicas too
     */
    void truncateTail(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            Found.Point common,
            boolean all,
            Runnable then) {
        if (failsAsLostHandover(part, common.end())) {
            return;
        }
        int epoch = source.leader(part.id().topic(), part.id().partition()).epoch();
        String why = "truncated to the last offset in common with the source, which was in leader epoch " + epoch;
        LogTruncator.Plan plan = tail(Reason.SOURCE_TRUNCATION, epoch, at, common.end(), why, all);
        runTail(part, current, plan, common, then);
    }

    /** No truncation is permitted then, because the retained records could no longer continue the log. */
    boolean failsAsLostHandover(PartitionAlignment part, long commonOffset) {
        Optional<CopyBack> lost =
                mirror.pushes().retained().pending(part.id()).filter(copy -> commonOffset < copy.endOffset());
        lost.ifPresent(copy -> part.owner().failed(copy.lostFrom(commonOffset)));
        return lost.isPresent();
    }

    private void runTail(
            PartitionAlignment part,
            BooleanSupplier current,
            LogTruncator.Plan plan,
            Found.Point common,
            Runnable then) {
        if (common.unproven()) {
            String text = "the logs diverge at an unknown offset at or below the source's log start offset "
                    + common.sourceStart();
            recordUnproven(
                    part, current, common.sourceStart(), plan.mark(), text, () -> run(part, current, plan, then));
        } else {
            run(part, current, plan, then);
        }
    }

    /** Records that a log can no longer be compared after its alignment has failed. */
    void recordUncompared(PartitionAlignment part, BooleanSupplier current, Position at, Runnable then) {
        String text = "an alignment had failed, and the source has since deleted the records that could be compared";
        recordUnproven(part, current, at.endOffset(), at.endOffset(), text, then);
    }

    /** The source may have replaced records below the offset and deleted them before they were mirrored. Nothing tells how many. */
    private void recordUnproven(
            PartitionAlignment part, BooleanSupplier current, long below, long mark, String text, Runnable then) {
        long first = mirror.leftOut(part.id()).endOffset();
        if (below <= first) {
            then.run();
            return;
        }
        String action = text + "; if the source replaced records in this range, the new ones were never mirrored";
        guard.check(
                part,
                current,
                () -> recordGap(part, current, gapEntry(part, first, below, mark, action), text, then),
                why -> part.owner().failed(why));
    }

    /**
     * What mirroring into an existing log takes from it. The preview and the alignment's check of the permit both use it.
     *
     * @param emptied whether a retention gap empties the log, which it does not do during a copy-back
     */
    static Extent takenToResume(MirrorContext mirror, MirrorPartition id, Position at, long common, boolean emptied) {
        boolean whole = emptied && mirror.pushes().retained().pending(id).isEmpty();
        return at.extentOf(Removal.from(whole ? 0 : common, Reason.RESUMED_MIRRORING));
    }

    /** Truncates what was written since a stop, so that mirroring can resume. */
    void truncateToResume(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            Found.Point common,
            boolean onlyControlRecords,
            Runnable then) {
        String why = onlyControlRecords
                ? "removed the control records of a stop, to resume mirroring; no application record was removed"
                : "truncated to the last offset in common with the source, to "
                        + (mirror.isRestoring(part.id().topic()) ? "undo a failover" : "resume mirroring");
        LogTruncator.Plan plan = tail(Reason.RESUMED_MIRRORING, command(part), at, common.end(), why, false);
        // A kept range is a replicated log of its own, so a drill would otherwise double the partitions.
        runTail(part, current, onlyControlRecords ? plan.withoutSalvage() : plan, common, then);
    }

    /** Moves an empty log back to the source's log start. Nothing shows that the offsets have other records now, so no group is rewound. */
    void copyAgain(PartitionAlignment part, BooleanSupplier current, Position at, long sourceStart, Runnable then) {
        String text = "the destination has deleted its last mirrored record, so the logs cannot be compared";
        long from = Math.max(sourceStart, mirror.leftOut(part.id()).endOffset());
        Removal removal = Removal.restartAt(from, Reason.RESUMED_MIRRORING);
        LogTruncator.Plan plan = new LogTruncator.Plan(
                removal,
                at.extentOf(removal).extendedTo(from),
                upTo(command(part), at.endOffset()),
                -1,
                text + "; these offsets are copied again, and no record was removed",
                false);
        recordUnproven(part, current, sourceStart, plan.mark(), text, () -> run(part, current, plan, then));
    }

    private static LogTruncator.Plan tail(
            Reason reason, long mark, Position at, long truncateTo, String why, boolean all) {
        Removal removal = Removal.from(truncateTo, reason);
        return new LogTruncator.Plan(
                removal, at.extentOf(removal).extendedTo(truncateTo), upTo(mark, at.endOffset()), truncateTo, why, all);
    }

    /** Empties the log and moves it to the source's log start offset. */
    void all(PartitionAlignment part, BooleanSupplier current, Position at, Runnable then) {
        // Records that the source deleted before they were mirrored are lost too.
        long missing = Math.max(at.endOffset(), part.fetch().sourceStart());
        Removal removal = Removal.restartAt(part.fetch().sourceStart(), Reason.RESUMED_MIRRORING);
        LogTruncator.Plan plan = new LogTruncator.Plan(
                removal,
                at.extentOf(removal).extendedTo(missing),
                upTo(command(part), missing),
                part.fetch().sourceStart(),
                "recopy: truncated the whole log to mirror it again from the source",
                false);
        run(part, current, plan, then);
    }

    /**
     * Truncates the log for a restore. The offsets below the common point get the same records again, so groups are
     * rewound only to that point.
     *
     * @param keptOffset the records below it stay; 0 to empty the log
     */
    void restoreAll(
            PartitionAlignment part,
            BooleanSupplier current,
            RecopyCheck.Log log,
            long keptOffset,
            String reason,
            Runnable then) {
        Position at = log.at();
        Found.Point common = log.common();
        boolean whole = keptOffset == 0;
        long first = RecopyCheck.firstOffset(mirror, part.id(), common);
        long from = whole ? Math.min(first, at.startOffset()) : keptOffset;
        long mark = upTo(command(part), at.endOffset());
        Removal removal = whole
                ? Removal.restartAt(first, Reason.RESUMED_MIRRORING)
                : Removal.from(from, Reason.RESUMED_MIRRORING);
        LogTruncator.Plan plan = new LogTruncator.Plan(
                removal,
                at.extentOf(removal).extendedTo(from),
                mark,
                common.common(),
                "recopy: truncated " + (whole ? "the whole log" : "all but the held records")
                        + " to undo a failover, because " + reason,
                false);
        Runnable empty = () -> runTail(part, current, plan, common, then);
        if (!mirror.config().salvage() || common.common() <= at.startOffset() || common.common() >= at.endOffset()) {
            empty.run();
            return;
        }
        // After a false alarm, these records are produced to the source, and the mirrored ones must not be.
        LogTruncator.Plan written = tail(
                Reason.RESUMED_MIRRORING,
                ~command(part),
                at,
                common.common(),
                "saved what was written since the failover in a file of its own, before a recopy",
                false);
        mirror.onLoop(
                truncator.save(part, written, at),
                saved -> empty.run(),
                ifCurrent(current, failure -> fail(part, failure)));
    }

    /**
     * Combines a ledger mark with the end of the lost range. A repeated step can lose a longer range, if a deposed leader sent more records or the source
     * deleted more, and that needs its own entry.
     */
    static long upTo(long mark, long end) {
        return mark ^ Long.rotateLeft(end, Integer.SIZE);
    }

    /** The metadata index of the start or recover. It distinguishes truncations at the same offset after different failovers. */
    private long command(PartitionAlignment part) {
        return mirror.cluster()
                .topic(part.id().topic())
                .map(LocalTopic::desiredIndex)
                .orElse(0L);
    }

    /** A permit applies only to the alignment that its command started, not to later ones caused by errors. A restore may truncate in its first. */
    boolean permitted(PartitionAlignment part, Permit permit) {
        PartitionState state = part.owner().state();
        return mirror.cluster()
                .topic(part.id().topic())
                .filter(topic -> (Lifecycle.onCommand(state) && topic.role().permits(permit))
                        || (Lifecycle.firstAlignment(state) && topic.role().isRestoring() && permit != Permit.RECOPY))
                .isPresent();
    }

    LedgerEntry gapEntry(PartitionAlignment part, long first, long sourceStart, long mark, String action) {
        return part.id()
                .ledgerEntry(
                        mirror.executor().nowMs(), Kind.RETENTION_GAP, first, sourceStart - 1, mark, -1, action, null);
    }

    void recordGap(PartitionAlignment part, BooleanSupplier current, LedgerEntry entry, String text, Runnable then) {
        mirror.onLoop(
                mirror.ledger().add(entry), ifCurrent(current, written -> then.run()), ifCurrent(current, failure -> {
                    Notice why = StatusCode.LEDGER_WRITE_FAILED.of("loss", text, "reason", Texts.reason(failure));
                    part.owner()
                            .failed(MirrorPeers.awaitsUpgrade(failure) ? Failure.storage(why) : Failure.realign(why));
                }));
    }

    void run(PartitionAlignment part, BooleanSupplier current, LogTruncator.Plan plan, Runnable then) {
        Consumer<Throwable> broken = failure -> fail(part, failure);
        guard.check(
                part,
                current,
                () -> truncator.run(part, plan, current, then, broken),
                why -> part.owner().failed(why));
    }

    static void fail(PartitionAlignment part, Throwable failure) {
        Notice cause = StatusCode.TRUNCATION_FAILED.of("reason", Texts.reason(failure));
        boolean storage = Causes.of(failure) instanceof StorageFault || MirrorPeers.awaitsUpgrade(failure);
        part.owner().failed(storage ? Failure.storage(cause) : Failure.realign(cause));
    }
}
