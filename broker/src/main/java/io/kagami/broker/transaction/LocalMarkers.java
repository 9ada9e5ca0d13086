package io.kagami.broker.transaction;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.CommitQueue;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.log.Appended;
import io.kagami.protocol.records.BatchBuilder;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Writes markers to the partitions that this broker leads, for its own coordinator and for WriteTxnMarkers. Thread-safe. */
final class LocalMarkers {
    private final Partitions partitions;
    private final GroupCoordinator groups;
    private final VerificationGuards guards;
    private final InstantSource clock;

    LocalMarkers(Partitions partitions, GroupCoordinator groups, VerificationGuards guards, InstantSource clock) {
        this.partitions = partitions;
        this.groups = groups;
        this.guards = guards;
        this.clock = clock;
    }

    /** Tries once. Completes with NONE when the marker is committed, and never exceptionally. */
    CompletionStage<Errors> write(Marker marker, TopicPartition at) {
        Optional<Partition> leader = partitions.get(at.topic(), at.partition());
        if (leader.isEmpty()) {
            return CompletableFuture.completedFuture(partitions.absence(at.topic(), at.partition()));
        }
        try {
            return CompletableFuture.supplyAsync(
                            () -> append(marker, at, leader.get()), leader.get().loop())
                    .thenCompose(Function.identity())
                    .handle((committed, failure) -> failure == null ? Errors.NONE : errorOf(failure));
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(Errors.REQUEST_TIMED_OUT);
        }
    }

    /** On the partition's loop, so that a verified write is either ahead of the marker or sees its guard voided. */
    private CompletionStage<Void> append(Marker marker, TopicPartition at, Partition partition) {
        int tenure = partition.tenure();
        if (tenure == Partition.NOT_LEADER) {
            return CompletableFuture.failedFuture(Errors.NOT_LEADER_OR_FOLLOWER.exception());
        }
        if (partition.underMinIsr()) {
            return CompletableFuture.failedFuture(Errors.NOT_ENOUGH_REPLICAS.exception());
        }
        guards.onMarker(at, marker);
        ByteBuffer batch = BatchBuilder.endTxnMarker(
                0,
                clock.millis(),
                -1,
                marker.producerId(),
                marker.producerEpoch(),
                marker.commit(),
                marker.coordinatorEpoch());
        Function<Partition, CompletionStage<Appended>> write =
                to -> marker.version() >= Txn.EPOCH_BUMPS ? to.appendBumpedMarker(batch) : to.append(batch);
        if (at.topic().equals(OffsetsTopic.NAME)) {
            return groups.host(at.partition())
                    .map(host -> host.endTransaction(marker.producerId(), marker.commit(), write))
                    .orElseGet(() -> CompletableFuture.failedFuture(Errors.NOT_LEADER_OR_FOLLOWER.exception()));
        }
        return write.apply(partition)
                .thenCompose(appended -> partition.committed(tenure, appended.endOffset(), CommitQueue.TIMEOUT_MS));
    }

    private static Errors errorOf(Throwable failure) {
        Errors error = ShardUnavailable.errorOf(failure);
        return error == Errors.NOT_COORDINATOR ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    }
}
