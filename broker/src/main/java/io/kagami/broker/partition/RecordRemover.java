package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.core.Truncations;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogDirectory.Disposal;
import io.kagami.log.LogIntegrity;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.PartitionLog;
import io.kagami.log.StartDigest;
import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.Hold;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Extent;
import io.kagami.log.core.Removal.Reason;
import io.kagami.log.core.Removal.Scope;
import io.kagami.log.core.Removal.Shape;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.core.configs.HeldRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The only class that removes records from a replica's log. It limits each removal by the holds of its {@link Reason}, refuses one that exceeds
 * what was announced, and brings the replication and mirror state in line with the shorter log. Used on the partition's loop, unless a method says otherwise.
 */
public final class RecordRemover {
    private static final Logger LOG = LoggerFactory.getLogger(RecordRemover.class);

    private final LocalPartition partition;
    private final RemovalHolds holds;

    /** The metadata stores no reason, so the leader remembers that of its last proposal. */
    private Optional<Proposal> proposal = Optional.empty();

    private record Proposal(Truncation truncation, Reason reason) {}

    /** @param lost the ranges that this attempt has given up */
    public record Repaired(LogIntegrity.Result result, List<DamagedRange> lost) {}

    RecordRemover(LocalPartition partition, RemovalHolds holds) {
        this.partition = partition;
        this.holds = holds;
    }

    /** The offset that a removal for this reason must not pass now. Any thread. */
    public long bound(Reason reason) {
        long bound = RemovalHolds.NONE;
        for (Hold hold : reason.holds()) {
            bound = Math.min(bound, holds.offsetOf(hold, partition));
        }
        return bound;
    }

    /** See {@link Partition#pushableOffset}. */
    long pushableOffset() {
        return holds.pushableOffset(partition);
    }

    /** Any thread. */
    public LogOptions.Compaction compaction() {
        return partition.log().options().compaction();
    }

    /** Moves a truncation to the end of the last batch that stays. It only reads, so its failure does not take the log offline. */
    Removal ofWholeBatches(Removal removal) {
        return Removal.from(partition.view().endIfTruncated(removal.offset()), removal.reason())
                .announcedUpTo(removal.announcedEnd());
    }

    /** See {@link Partition#remove}. A truncation of all replicas must be {@link #ofWholeBatches}. */
    Optional<Truncation> remove(Removal removal) {
        boolean everywhere = removal.reason().scope() == Scope.PARTITION;
        if (everywhere) {
            partition.refuseUnlessLeader();
        }
        Extent extent = extentOf(removal);
        if (!extent.isEmpty() && extent.endOffset() > removal.announcedEnd()) {
            throw new IllegalArgumentException(partition + " has records up to offset " + extent.lastOffset()
                    + ", but their removal was prepared only below offset " + removal.announcedEnd());
        }
        if (!extent.isEmpty() && removal.reason().holds().contains(Hold.LAST_COPY)) {
            refuseIfHeld();
        }
        if (removal.shape() == Shape.HEAD) {
            deleteBelow(Math.min(removal.offset(), bound(removal.reason())), removal.reason());
        } else if (everywhere) {
            return truncateEverywhere(removal);
        } else {
            truncate(removal);
        }
        return Optional.empty();
    }

    /** A client would take a removal that a hold has limited for a complete one. */
    private void refuseIfHeld() {
        HeldRecords held = holds.heldFromClients(partition);
        if (held.any()) {
            throw new PolicyViolationException(held.afterStop().cause());
        }
    }

    private Optional<Truncation> truncateEverywhere(Removal removal) {
        LogView view = partition.view();
        Truncation truncation = removal.shape() == Shape.ALL
                ? Truncation.restartAt(removal.offset())
                : Truncations.at(view, removal.offset());
        // The record of a truncation also lowers the log's copy in the bucket.
        if (partition.role().image().replicas().size() > 1 || holds.isBackedUp()) {
            proposal = Optional.of(new Proposal(truncation, removal.reason()));
            return Optional.of(truncation);
        }
        apply(truncation, removal.reason());
        return Optional.empty();
    }

    /** Applies a truncation from the metadata, and returns whether the log has changed. */
    boolean applyStored(Truncation truncation) {
        Reason reason = proposal.filter(own -> own.truncation().equals(truncation))
                .map(Proposal::reason)
                .orElse(isLeader() ? Reason.STORED_TRUNCATION : Reason.LEADER_TRUNCATION);
        proposal = Optional.empty();
        return apply(truncation, reason);
    }

    private boolean apply(Truncation truncation, Reason reason) {
        // Parked followers must learn of a new leader epoch even if the disk hangs.
        partition.role().announceChange();
        LogView before = partition.view();
        boolean changed;
        if (!truncation.restarts()) {
            truncate(Removal.from(Truncations.offsetIn(before, truncation), reason));
            changed = partition.view().endOffset() != before.endOffset();
        } else if (before.sizeInBytes() > 0 || before.startOffset() != truncation.offset()) {
            truncate(Removal.restartAt(truncation.offset(), reason));
            changed = true;
        } else {
            partition.role().replaced(before);
            changed = false;
        }
        partition.mirrorWrites().onTruncated(truncation, partition.view().endOffset());
        return changed;
    }

    private void truncate(Removal removal) {
        Extent extent = extentOf(removal);
        if (removal.shape() == Shape.ALL) {
            partition.log().restartAt(removal.offset());
        } else {
            // No local batch would stay. The empty log gets its evicted range back from the leader or the bucket.
            LogView view = partition.view();
            boolean evicted = removal.offset() < view.localStartOffset();
            partition.log().truncateTo(evicted ? Math.min(removal.offset(), view.startOffset()) : removal.offset());
        }
        partition.role().replaced(partition.view());
        report(Level.INFO, removal.reason(), extent);
        // It waits for the disk, so the replica must first finish its change of state.
        partition.queueUpkeep(PartitionLog::renewResumePoint);
    }

    /** Replaces the log by the partition's offloaded range, which is committed. */
    void restartAfter(LogPrefix prefix, long removedEnd) {
        partition.role().lease().revoke();
        partition.log().restartAt(prefix, removedEnd);
        partition.role().replaced(partition.view());
        partition.role().onCommitted(prefix.range().endOffset());
    }

    private void deleteBelow(long offset, Reason reason) {
        Extent extent = extentOf(Removal.below(offset, reason));
        if (reason == Reason.SOURCE_DELETION) {
            // The source has deleted these records too, but its next leader may still have them.
            if (offset == partition.view().endOffset()) {
                keepDigest(offset);
            }
            // This need not be durable, because the mirror repeats it after a crash.
            partition.log().advanceStart(offset);
        } else {
            if (reason.scope() == Scope.PARTITION) {
                keepDigest(offset);
            }
            partition.log().deleteBelow(offset);
        }
        if (reason == Reason.RELAYED) {
            // Only whole segments free space, so the next removal needs another one.
            List<SegmentFacts> segments = partition.view().facts();
            partition.log().rollIfActive(segments.get(segments.size() - 1).baseOffset());
        }
        report(Level.DEBUG, reason, extent);
    }

    /**
     * Moves a follower's log start offset to its leader's.
     *
     * @param digest the value of the leader's {@link StartDigest}, or -1
     */
    void followStart(long leaderStart, int digest) {
        LogView view = partition.view();
        if (digest >= 0 && view.startOffset() <= leaderStart && leaderStart <= view.endOffset()) {
            partition.log().keepDigest(new StartDigest(leaderStart, digest));
        }
        long start = Math.min(leaderStart, view.endOffset());
        if (start > view.startOffset()) {
            remove(Removal.below(start, Reason.LEADER_DELETION));
        }
    }

    /** The caller knows that the bucket has the records. */
    void evictBelow(long offset) {
        long from = partition.view().localStartOffset();
        partition.log().evictBelow(Math.min(offset, bound(Reason.EVICTION)));
        report(Level.DEBUG, Reason.EVICTION, new Extent(from, partition.view().localStartOffset()));
    }

    /** As {@link #retain}, but the loop serves its partitions while the producer snapshots are flushed. */
    void retainAfterFlush(long nowMs) {
        PartitionLog log = partition.log();
        // Planning an evicted range can need the bucket, and its eviction has flushed the snapshot.
        boolean due = log.view().evicted().isEmpty()
                && log.retainedFrom(nowMs, bound(Reason.RETENTION)) > log.view().startOffset();
        Optional<CompletionStage<Void>> flush = due ? log.flushSnapshots() : Optional.empty();
        if (flush.isPresent()) {
            flush.get().whenComplete((flushed, failure) -> partition.queueUpkeep(current -> retain(nowMs)));
        } else {
            retain(nowMs);
        }
    }

    /** Deletes the chunks and segments that are too old or too many. */
    void retain(long nowMs) {
        long startOffset = partition.view().startOffset();
        Runnable again = () -> partition.queueUpkeep(log -> retain(nowMs));
        try {
            // A follower of a mirror partition only follows its leader's log start.
            if (isLeader() || !partition.isReadOnly()) {
                retainKnownParts(nowMs);
            }
            // Only the oldest index page is known chunk by chunk.
            if (partition.view().startOffset() > startOffset
                    && !partition.view().evicted().isEmpty()) {
                again.run();
            }
        } catch (NotLocalException e) {
            if (e.isDownloading()) {
                e.ended().thenRun(again);
            } else {
                LOG.debug("The retention of {} waits for the bucket: {}", partition, e.getMessage());
            }
        }
    }

    private void retainKnownParts(long nowMs) {
        PartitionLog log = partition.log();
        long bound = bound(Reason.RETENTION);
        Extent extent = extentOf(Removal.below(log.retainedFrom(nowMs, bound), Reason.RETENTION));
        keepDigest(extent.endOffset());
        boolean evicted = !log.view().evicted().isEmpty();
        if (!evicted) {
            log.retain(nowMs, bound);
        } else if (!extent.isEmpty()) {
            // A second plan could differ from that of the digest, because it depends on a cache.
            log.deleteBelow(extent.endOffset());
        }
        if (!extent.isEmpty()) {
            partition.role().announceChange();
        }
        report(evicted ? Level.INFO : Level.DEBUG, Reason.RETENTION, extent);
    }

    private void keepDigest(long startOffset) {
        PartitionLog log = partition.log();
        if (partition.isReadOnly() && startOffset > log.view().startOffset()) {
            StartDigests.keep(
                    partition,
                    log.view(),
                    startOffset,
                    digest -> partition.log().keepDigest(digest));
        }
    }

    /** On a cleaner thread. The holds are read again before each segment is replaced. */
    Cleaned compact(Compactor compactor, long nowMs, Executor loop) throws CleaningFailed, Pace.Stopped {
        return partition
                .log()
                .compact(compactor, nowMs, () -> bound(Reason.COMPACTION), () -> bound(Reason.TOMBSTONE_EXPIRY), loop);
    }

    /** Makes one attempt at the log's damage, on the repair thread. */
    public Repaired repair(LogIntegrity log, Supplier<List<Donor>> donors, Pace pace) throws Pace.Stopped {
        List<DamagedRange> before = unrecordedLosses();
        LogIntegrity.Result result = log.repair(donors, pace, partition.loop());
        List<DamagedRange> lost = new ArrayList<>(unrecordedLosses());
        lost.removeAll(before);
        lost.forEach(range -> report(Level.ERROR, Reason.DAMAGE, range.extent()));
        partition.onRepaired();
        return new Repaired(result, lost);
    }

    /** What repairs have given up, and the ledger may still lack. */
    private List<DamagedRange> unrecordedLosses() {
        return partition.view().damage().stream()
                .filter(DamagedRange::isUnrecordedLoss)
                .toList();
    }

    /** Takes a whole log out of its directory. Nothing may write to it any more. */
    static void detach(LogDirectory directory, LogName name, Reason reason) {
        directory.detach(name, reason == Reason.STRAY ? Disposal.STRAY : Disposal.DELETE);
        LOG.atDebug()
                .addKeyValue("log", name)
                .addKeyValue("reason", reason)
                .addKeyValue("scope", reason.scope())
                .log("Removed a log");
    }

    private boolean isLeader() {
        return partition.tenure() != Partition.NOT_LEADER;
    }

    private Extent extentOf(Removal removal) {
        LogView view = partition.view();
        return removal.extentIn(view.startOffset(), view.endOffset());
    }

    private void report(Level level, Reason reason, Extent extent) {
        if (!extent.isEmpty()) {
            LOG.atLevel(level)
                    .addKeyValue("log", partition)
                    .addKeyValue("reason", reason)
                    .addKeyValue("scope", reason.scope())
                    .addKeyValue("firstOffset", extent.startOffset())
                    .addKeyValue("lastOffset", extent.lastOffset())
                    .log(reason == Reason.DAMAGE ? "No intact copy has these offsets" : "Removed records");
        }
    }
}
