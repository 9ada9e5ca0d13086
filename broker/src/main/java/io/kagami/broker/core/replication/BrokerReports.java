package io.kagami.broker.core.replication;

import io.kagami.broker.core.cluster.BrokerImage;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.PartitionImage.LogEnd;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.core.cluster.ReplicationChange.Failure;
import io.kagami.broker.core.cluster.ReplicationChange.LogEndReport;
import io.kagami.broker.core.cluster.ReplicationChange.LogEndsReported;
import io.kagami.broker.core.cluster.ReplicationChange.ReplicasFailed;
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
     */
    public record LocalReplica(PartitionId id, LogEnd end, Failure unreported) {}

    private BrokerReports() {}

    /** @param image one that the replicas have followed */
    public static Optional<ReplicationChange> next(
            ClusterImage image, BrokerImage self, Collection<LocalReplica> replicas) {
        Map<Failure, List<PartitionId>> failures = new EnumMap<>(Failure.class);
        List<LogEndReport> ends = new ArrayList<>();
        for (LocalReplica replica : replicas) {
            PartitionImage partition = image.partition(replica.id()).orElse(null);
            if (partition == null || !partition.replicas().contains(self.id())) {
                continue;
            }
            Failure failure = failure(replica, partition.offline().contains(self.id()));
            if (failure != null) {
                failures.computeIfAbsent(failure, any -> new ArrayList<>()).add(replica.id());
            } else if (replica.end() != null
                    && partition.awaitsLogEnds()
                    && partition.lastKnownElr().contains(self.id())
                    && !partition.logEnds().containsKey(self.id())) {
                ends.add(new LogEndReport(replica.id(), partition.leaderEpoch(), replica.end()));
            }
        }
        if (!failures.isEmpty()) {
            Map.Entry<Failure, List<PartitionId>> first =
                    failures.entrySet().iterator().next();
            return Optional.of(new ReplicasFailed(self.id(), self.epoch(), first.getKey(), limited(first.getValue())));
        }
        if (self.fenced()) {
            return Optional.of(new BrokerUnfenced(self.id(), self.epoch()));
        }
        return ends.isEmpty()
                ? Optional.empty()
                : Optional.of(new LogEndsReported(self.id(), self.epoch(), limited(ends)));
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
