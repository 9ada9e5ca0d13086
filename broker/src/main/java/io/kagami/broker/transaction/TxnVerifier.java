package io.kagami.broker.transaction;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.ShardedTopic;
import io.kagami.broker.transaction.AddPartitionsApi.Addition;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnAnswer;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Admits a transaction's first write to a partition after its coordinator, on this broker or another, has confirmed it. Thread-safe. */
final class TxnVerifier {
    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final Partitions partitions;
    private final ShardedTopic<TxnHost> shards;
    private final VerificationGuards guards;
    private final PeerBatcher<Addition> remote;

    TxnVerifier(
            Cluster cluster,
            CurrentImage currentImage,
            Partitions partitions,
            ShardedTopic<TxnHost> shards,
            VerificationGuards guards,
            Peers peers) {
        this.cluster = cluster;
        this.currentImage = currentImage;
        this.partitions = partitions;
        this.shards = shards;
        this.guards = guards;
        this.remote = new PeerBatcher<>(peers, new AddPartitionsApi());
    }

    /** As {@link TxnCoordinator#within}. */
    <T> CompletionStage<T> within(Producer who, TopicPartition at, boolean joins, Supplier<CompletionStage<T>> write) {
        Partition partition = partitions.get(at.topic(), at.partition()).orElse(null);
        if (partition == null) {
            return refuse(partitions.absence(at.topic(), at.partition()));
        }
        int tenure = partition.tenure();
        VerificationGuards.Guard guard = guards.open(at, who.producerId());
        Supplier<CompletionStage<T>> guarded = () -> {
            // Another leader may have appended the marker meanwhile, which voids no guard on this broker.
            if (tenure == Partition.NOT_LEADER || partition.tenure() != tenure) {
                return refuse(Errors.NOT_LEADER_OR_FOLLOWER);
            }
            // The marker may be a retry for the previous transaction, so the client is told to try again.
            return guard.valid() ? write.get() : refuse(Errors.CONCURRENT_TRANSACTIONS);
        };
        return ask(who, at, joins)
                .thenCompose(error -> error == Errors.NONE
                        ? CompletableFuture.supplyAsync(guarded, partition.loop())
                                .thenCompose(written -> written)
                        : TxnVerifier.<T>refuse(error))
                .whenComplete((written, failure) -> guard.release());
    }

    private static <T> CompletionStage<T> refuse(Errors error) {
        return CompletableFuture.failedFuture(error.exception());
    }

    private CompletionStage<Errors> ask(Producer who, TopicPartition at, boolean joins) {
        boolean current = shards.partitionImage(who.id())
                .filter(shard -> !guards.hasSuccessor(who.producerId(), shard.leaderEpoch()))
                .isPresent();
        if (current) {
            return askLeader(who, at, joins);
        }
        return currentImage
                .get()
                .handle((image, failure) -> failure == null)
                .thenCompose(updated -> updated
                        ? askLeader(who, at, joins)
                        : CompletableFuture.completedFuture(Errors.COORDINATOR_NOT_AVAILABLE));
    }

    private CompletionStage<Errors> askLeader(Producer who, TopicPartition at, boolean joins) {
        Optional<PartitionImage> shard = shards.partitionImage(who.id());
        if (shard.isEmpty()) {
            // Nobody ever began a transaction here: a producer that came over from a mirror's source would retry
            // forever.
            return CompletableFuture.completedFuture(Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        if (shard.get().ledBy(cluster.nodeId())) {
            return askLocal(who, at, joins);
        }
        if (shard.get().leader() == PartitionImage.NO_LEADER) {
            return CompletableFuture.completedFuture(Errors.COORDINATOR_NOT_AVAILABLE);
        }
        return remote.send(shard.get().leader(), new Addition(who, !joins), List.of(at))
                .thenApply(errors -> switch (errors.get(at)) {
                    case NETWORK_EXCEPTION, OPERATION_NOT_ATTEMPTED -> Errors.COORDINATOR_NOT_AVAILABLE;
                    default -> errors.get(at);
                });
    }

    private CompletionStage<Errors> askLocal(Producer who, TopicPartition at, boolean joins) {
        TxnHost.Event event = (shard, token, nowMs) ->
                joins ? shard.onAdd(token, who, Set.of(at), Txn.EPOCH_BUMPS, nowMs) : shard.onVerify(token, who, at);
        try {
            return shards.hostOf(who.id()).change(TxnAnswer.class, event).thenApply(TxnAnswer::error);
        } catch (ShardUnavailable e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
