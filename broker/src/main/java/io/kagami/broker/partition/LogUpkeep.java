package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.cut.CutHold;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Queues segment rolls, resume points, producer expiry and retention on the partition loops, and lists the logs for the cleaner. */
public final class LogUpkeep {
    /** An idle log is checked this many times within its {@code segment.ms}, because each check is a task on its loop. */
    private static final int ROLL_CHECKS = 100;

    private static final long ROLL_CHECK_MS_MAX = 300_000;

    /** Durable states of mirror partitions. Any thread. */
    public interface Phases {
        /** Null when none is known. */
        Phase of(TopicImage topic, int partition);
    }

    private final Map<LogName, LocalPartition> byName;
    private final Collection<LocalPartition> partitions;
    private final RemovalHolds holds;
    private long rollCheckedMs;

    /** @param byName a live view of the node's replicas */
    LogUpkeep(Map<LogName, LocalPartition> byName, RemovalHolds holds) {
        this.byName = byName;
        this.partitions = byName.values();
        this.holds = holds;
    }

    /** Until this is called, no mirror partition has a known state. */
    public void phases(Phases known) {
        holds.phases(known);
    }

    /** Asks every loop to roll what is due; from the housekeeping thread. */
    public void rollDue(long nowMs) {
        for (LocalPartition each : partitions) {
            PartitionLog current = each.log();
            if (current != null && !current.offline()) {
                long periodMs = Math.max(
                        1, Math.min(ROLL_CHECK_MS_MAX, current.options().rollMs(0) / ROLL_CHECKS));
                if (nowMs / periodMs != rollCheckedMs / periodMs) {
                    each.queueUpkeep(log -> log.rollIfDue(nowMs));
                }
            }
        }
        rollCheckedMs = nowMs;
    }

    /** A flush that fails takes its log offline, which {@link LogReopening#reconcile} notices. */
    public void storeResumePoints(List<LogName> due) {
        for (LogName name : due) {
            LocalPartition partition = byName.get(name);
            if (partition != null) {
                partition.queueUpkeep(PartitionLog::storeResumePoint);
            }
        }
    }

    /** Lets every partition forget producers that have been idle for too long. */
    public void expireProducers(long nowMs) {
        partitions.forEach(each -> each.queueUpkeep(log -> log.expireProducers(nowMs)));
    }

    /** Lets every partition delete segments that are too old or too many. */
    public void retain(long nowMs) {
        holds.prune();
        for (LocalPartition each : partitions) {
            // A follower of a mirror partition only follows its leader's log start.
            if (each.tenure() != Partition.NOT_LEADER || each.mode() != Mode.MIRRORED) {
                each.queueUpkeep(log -> each.remover().retainAfterFlush(nowMs));
            }
        }
    }

    /** Partitions whose logs can be compacted; which of them need it, they say themselves. */
    public List<Cleanable> cleanables() {
        List<Cleanable> all = new ArrayList<>();
        for (LocalPartition each : partitions) {
            PartitionLog log = each.log();
            if (log != null && log.options().compaction().enabled() && !log.offline() && each.mode() != Mode.OFFLINE) {
                all.add(new Cleanable(
                        each.toString(),
                        log,
                        () -> each.remover().bound(Reason.COMPACTION),
                        each.remover()::compact,
                        each.owner(),
                        () -> each.queueUpkeep(LogUpkeep::requireOnline)));
            }
        }
        return all;
    }

    public List<Evictable> evictables() {
        return partitions.stream()
                .filter(each -> each.mode() != Mode.OFFLINE && each.backup().offloads())
                .map(each -> new Evictable(each, holds))
                .toList();
    }

    /** The replicas that lack records after their mirror's cut. After a recovery, their topics need not offload. */
    public List<Replica> evictedBeyondCut() {
        List<Replica> found = new ArrayList<>();
        for (LocalPartition each : partitions) {
            PartitionLog log = each.log();
            if (log != null && !log.offline() && !log.view().evicted().isEmpty()) {
                CutHold cut = holds.cut(each);
                if (cut.isOfStoredCut() && cut.compactionOffset() < log.view().localStartOffset()) {
                    found.add(each);
                }
            }
        }
        return found;
    }

    /** Leaves out the replicas with a pending truncation. */
    public List<Downloadable> downloadables() {
        List<Downloadable> all = new ArrayList<>();
        for (LocalPartition each : partitions) {
            PartitionLog log = each.log();
            if (log != null
                    && log.options().tiering().downloads()
                    && !log.offline()
                    && each.mode() != Mode.OFFLINE
                    && each.settled()) {
                all.add(new Downloadable(each.id(), log, each.owner()));
            }
        }
        return all;
    }

    private static void requireOnline(PartitionLog log) {
        if (log.offline()) {
            throw new StorageFault("log " + log.name() + " failed while it was compacted", null);
        }
    }
}
