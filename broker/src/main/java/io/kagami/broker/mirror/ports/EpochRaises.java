package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Raises leader epochs in the metadata log in batches, so that stopping thousands of partitions costs few records. Thread-safe. */
final class EpochRaises {
    private final Cluster cluster;
    private final SharedCall<LeaderEpochRaised, ClusterImage> batcher;

    EpochRaises(Cluster cluster) {
        this.cluster = cluster;
        this.batcher =
                SharedProposals.of(raises -> cluster.propose(new LeaderEpochsRaised(highestOfEachPartition(raises))));
    }

    /** Completes when the metadata says at least {@code epoch}; fails with {@link Refused} when the partition is gone. */
    CompletionStage<Void> raise(Uuid topicId, int partition, int epoch) {
        PartitionId id = new PartitionId(topicId, partition);
        if (cluster.image()
                .partition(id)
                .filter(known -> known.leaderEpoch() >= epoch)
                .isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        return batcher.request(new LeaderEpochRaised(topicId, partition, epoch)).thenAccept(image -> {
            if (image.partition(id).isEmpty()) {
                throw new Refused(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        "Partition " + partition + " of the topic " + topicId + " no longer exists.");
            }
        });
    }

    private static List<LeaderEpochRaised> highestOfEachPartition(List<LeaderEpochRaised> raises) {
        Map<PartitionId, LeaderEpochRaised> highest = new LinkedHashMap<>();
        for (LeaderEpochRaised raise : raises) {
            highest.merge(
                    new PartitionId(raise.id(), raise.partition()),
                    raise,
                    BinaryOperator.maxBy(Comparator.comparingInt(LeaderEpochRaised::epoch)));
        }
        return List.copyOf(highest.values());
    }
}
