package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.AppliedTruncation;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.metadata.core.ReplicationChange.Discard;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndReport;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.LogsTruncated;
import io.kagami.broker.metadata.core.ReplicationChange.LostLogsDiscarded;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationPoint;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationsApplied;
import io.kagami.log.LogView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a running broker must tell the cluster next. Damage comes first, so that it is never elected on the strength of records it has lost. */
public final class BrokerReports {
    /**
     * One local replica.
     *
     * @param end null if the log is offline
     * @param unreported damage that was found when the log was opened; null if there is none
     * @param truncatedIndex of the last {@link Mirroring.Pending pending} truncation that is durable
     * @param point the log end as a truncation, if the replica leads and has seen that it is due; else null
     */
    public record LocalReplica(
            PartitionId id, LogEnd end, Failure unreported, long truncatedIndex, TruncationPoint point) {
        public static LocalReplica offline(PartitionId id) {
            return new LocalReplica(id, null, null, -1, null);
        }

        /** @param followed the partition as the replica knew it before the view was taken */
        public static LocalReplica of(
                PartitionId id,
                int self,
                PartitionImage followed,
                LogView log,
                long highWatermark,
                Failure unreported,
                long truncatedIndex) {
            boolean due = followed.leader() == self
                    && followed.mirroring().pointDue()
                    && !followed.mirroring().pending().containsKey(self);
            return new LocalReplica(
                    id,
                    followed.leader() == PartitionImage.NO_LEADER
                            ? new LogEnd(
                                    log.lastEpoch(),
                                    log.intactEndOffset(),
                                    lastEpochs(log),
                                    highWatermark,
                                    log.startOffset())
                            : new LogEnd(log.lastEpoch(), log.endOffset()),
                    unreported,
                    truncatedIndex,
                    due
                            ? new TruncationPoint(
                                    id, followed.leaderEpoch(), Truncations.at(log, log.endOffset()), false)
                            : null);
        }
    }

    private BrokerReports() {}

    private static List<EpochStart> lastEpochs(LogView log) {
        List<EpochStart> epochs = new ArrayList<>();
        long end = log.endOffset();
        while (end > log.startOffset() && epochs.size() < LogEnd.EPOCHS_MAX) {
            int epoch = log.epochAt(end - 1);
            end = log.startOfEpoch(epoch).orElse(log.startOffset());
            epochs.add(new EpochStart(epoch, end));
        }
        return epochs;
    }

    /** False if {@link #next} has nothing to report of an online, undamaged replica of this partition. */
    public static boolean mayConcern(PartitionImage partition, int self) {
        return partition.leader() == PartitionImage.NO_LEADER
                || partition.offline().contains(self)
                || partition.mirroring().pending().containsKey(self)
                || (partition.leader() == self
                        && (partition.mirroring().pointDue()
                                || !partition.lost().isEmpty()));
    }

    /** @param image one that the replicas have followed */
    public static Optional<ReplicationChange> next(
            ClusterImage image, BrokerImage self, Collection<LocalReplica> replicas) {
        Map<Failure, List<PartitionId>> failures = new EnumMap<>(Failure.class);
        List<LogEndReport> ends = new ArrayList<>();
        List<AppliedTruncation> truncated = new ArrayList<>();
        List<TruncationPoint> points = new ArrayList<>();
        List<Discard> discards = new ArrayList<>();
        for (LocalReplica replica : replicas) {
            PartitionImage partition = image.partition(replica.id()).orElse(null);
            if (partition == null || !partition.replicas().contains(self.id())) {
                continue;
            }
            Failure failure = failure(replica, partition.offline().contains(self.id()));
            Mirroring.Pending pending = partition.mirroring().pending().get(self.id());
            if (failure != null) {
                failures.computeIfAbsent(failure, any -> new ArrayList<>()).add(replica.id());
            } else if (pending != null) {
                if (pending.index() == replica.truncatedIndex()) {
                    truncated.add(new AppliedTruncation(replica.id(), pending.index()));
                }
            } else if (replica.point() != null) {
                points.add(replica.point());
            } else if (partition.leader() == self.id() && !partition.lost().isEmpty()) {
                discards.add(new Discard(replica.id(), partition.partitionEpoch()));
            } else if (replica.end() != null
                    && partition.comparesLogOf(self.id(), image.brokers())
                    && !partition.logEnds().containsKey(self.id())) {
                ends.add(new LogEndReport(replica.id(), partition.leaderEpoch(), replica.end()));
            }
        }
        if (!failures.isEmpty()) {
            Map.Entry<Failure, List<PartitionId>> first =
                    failures.entrySet().iterator().next();
            return Optional.of(new ReplicasFailed(self.id(), self.epoch(), first.getKey(), limited(first.getValue())));
        }
        if (!truncated.isEmpty()) {
            return Optional.of(new TruncationsApplied(self.id(), self.epoch(), limited(truncated)));
        }
        if (self.fenced()) {
            return Optional.of(new BrokerUnfenced(self.id(), self.epoch()));
        }
        if (!points.isEmpty()) {
            return Optional.of(new LogsTruncated(self.id(), self.epoch(), limited(points)));
        }
        if (!ends.isEmpty()) {
            return Optional.of(new LogEndsReported(self.id(), self.epoch(), limited(ends)));
        }
        return discards.isEmpty()
                ? Optional.empty()
                : Optional.of(new LostLogsDiscarded(self.id(), self.epoch(), limited(discards)));
    }

    /** The records that report missing or outdated logs, apart from those that are already known to be lost or due to be emptied. */
    public static List<ReplicasFailed> losses(
            ClusterImage image, int self, long brokerEpoch, Collection<PartitionId> lost) {
        List<PartitionId> unknown = lost.stream()
                .filter(id -> image.partition(id)
                        .filter(partition -> partition.replicas().contains(self) && !isDiscarded(partition, self))
                        .isPresent())
                .toList();
        List<ReplicasFailed> records = new ArrayList<>();
        for (int from = 0; from < unknown.size(); from += ReplicationChange.PARTITIONS_MAX) {
            records.add(new ReplicasFailed(
                    self, brokerEpoch, Failure.LOST, limited(unknown.subList(from, unknown.size()))));
        }
        return records;
    }

    private static boolean isDiscarded(PartitionImage partition, int replica) {
        Mirroring.Pending pending = partition.mirroring().pending().get(replica);
        return partition.lost().contains(replica)
                || (pending != null && pending.truncation().restarts());
    }

    private static Failure failure(LocalReplica replica, boolean knownOffline) {
        if (replica.end() == null) {
            return knownOffline ? null : Failure.OFFLINE;
        }
        return replica.unreported() == null && knownOffline ? Failure.RECOVERED : replica.unreported();
    }

    static <T> List<T> limited(List<T> items) {
        return List.copyOf(items.subList(0, Math.min(items.size(), ReplicationChange.PARTITIONS_MAX)));
    }
}
