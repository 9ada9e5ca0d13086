package io.kagami.broker.storage.disk;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrsChanged;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.FullDisks;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Proposes the changes of {@link FullDisks#shrinkIsr} for the partitions that this node leads, one record at a time. */
final class IsrShrinks {
    private static final Logger LOG = LoggerFactory.getLogger(IsrShrinks.class);

    private final Cluster cluster;
    private volatile boolean proposing;

    IsrShrinks(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Called periodically by one thread, which also repeats a change that has failed. */
    void propose(PartitionTable partitions) {
        FullDisks disks = partitions.fullDisks();
        ClusterImage image = cluster.image();
        if (proposing || disks.isEmpty()) {
            return;
        }
        List<IsrChange> changes = partitions.replicas().stream()
                .flatMap(replica -> change(image, disks, replica).stream())
                .limit(ReplicationChange.PARTITIONS_MAX)
                .toList();
        if (changes.isEmpty()) {
            return;
        }
        proposing = true;
        int node = cluster.nodeId();
        cluster.propose(new IsrsChanged(node, image.brokers().epoch(node), changes))
                .whenComplete((applied, failure) -> {
                    proposing = false;
                    if (failure == null) {
                        LOG.info("Proposed ISRs without full disks for {} partitions", changes.size());
                    } else {
                        LOG.warn(
                                "The ISRs without full disks were not applied and will be retried: {}",
                                failure.toString());
                    }
                });
    }

    /** Internal topics are written on a full disk too, so their ISRs stay. */
    private Optional<IsrChange> change(ClusterImage image, FullDisks disks, Replica replica) {
        PartitionImage partition = replica.role().image();
        if (!partition.ledBy(cluster.nodeId())
                || replica.mode() == Partition.Mode.OFFLINE
                || OwnTopics.holdsState(replica.topic())) {
            return Optional.empty();
        }
        return image.topic(replica.topicId())
                .flatMap(topic -> disks.shrinkIsr(
                        image.brokers(),
                        replica.id(),
                        partition,
                        image.policy(topic).minIsr(partition),
                        replica.followersApart(true)));
    }
}
