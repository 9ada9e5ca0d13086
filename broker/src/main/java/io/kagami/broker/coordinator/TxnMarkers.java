package io.kagami.broker.coordinator;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.txn.LostMarkers.End;
import io.kagami.broker.core.txn.Txn;
import io.kagami.broker.core.txn.TxnPhase;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.Appended;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.records.BatchBuilder;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TransactionCoordinatorFencedException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the markers that end a transaction, into every partition that has a part of it, for as long as it takes. Thread-safe. */
final class TxnMarkers {
    private static final Logger LOG = LoggerFactory.getLogger(TxnMarkers.class);
    private static final long TRY_AGAIN_MS = 200;

    private final Cluster cluster;
    private final Partitions partitions;
    private final GroupCoordinator groups;
    private final CoordinatorTimerLoop timers;
    private final InstantSource clock;

    TxnMarkers(
            Cluster cluster,
            Partitions partitions,
            GroupCoordinator groups,
            CoordinatorTimerLoop timers,
            InstantSource clock) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.groups = groups;
        this.timers = timers;
        this.clock = clock;
    }

    /** Completes when every partition has its marker, or needs none any more: it was deleted, or is mirrored. */
    CompletionStage<Void> write(Txn ending, int coordinatorEpoch) {
        End end = new End(ending.id(), ending.producerId(), ending.epoch(), ending.phase() == TxnPhase.PREPARE_COMMIT);
        return CompletableFuture.allOf(ending.partitions().stream()
                .map(at -> untilDone(end, at, coordinatorEpoch, ending.version(), why -> !isSettled(why, at)))
                .toArray(CompletableFuture[]::new));
    }

    /** Writes one marker of transaction version 2, waiting for nothing but shards that are being loaded. Completes with why it cannot be written, null when it is. */
    CompletionStage<Throwable> writeAgain(End end, TopicPartition at, int coordinatorEpoch) {
        return untilDone(end, at, coordinatorEpoch, Txn.EPOCH_BUMPS, why -> switch (ShardUnavailable.errorOf(why)) {
            case COORDINATOR_LOAD_IN_PROGRESS, REQUEST_TIMED_OUT -> true;
            default -> false;
        });
    }

    /**
     * Tries again for as long as the failures pass.
     *
     * @return completes with null when the marker is written, else with the failure that does not pass; fails when the broker ends
     */
    private CompletableFuture<Throwable> untilDone(
            End end, TopicPartition at, int coordinatorEpoch, short version, Predicate<Throwable> passes) {
        CompletableFuture<Throwable> done = new CompletableFuture<>();
        attempt(end, at, coordinatorEpoch, version, passes, done);
        return done;
    }

    private void attempt(
            End end,
            TopicPartition at,
            int coordinatorEpoch,
            short version,
            Predicate<Throwable> passes,
            CompletableFuture<Throwable> done) {
        send(at, end.producerId(), end.epoch(), end.commit(), coordinatorEpoch, version)
                .whenComplete((written, failure) -> {
                    Throwable why = Causes.of(failure);
                    if (why == null || !passes.test(why)) {
                        done.complete(why);
                        return;
                    }
                    LOG.atDebug()
                            .addKeyValue("partition", at)
                            .addKeyValue("transactionalId", Printable.logValue(end.id()))
                            .addKeyValue("reason", why.toString())
                            .log("A marker could not be written; trying again");
                    try {
                        timers.in(TRY_AGAIN_MS, () -> attempt(end, at, coordinatorEpoch, version, passes, done));
                    } catch (RejectedExecutionException e) {
                        done.completeExceptionally(
                                e); // the broker ends; the next start finds the transaction where it is
                    }
                });
    }

    /**
     * A marker that is never needed: the partition is gone, a mirror's, or has heard of a later epoch already.
     */
    private boolean isSettled(Throwable why, TopicPartition at) {
        return why instanceof UnknownTopicOrPartitionException
                || (why instanceof InvalidRequestException && isMirrored(at))
                || why instanceof InvalidProducerEpochException
                || why instanceof TransactionCoordinatorFencedException;
    }

    /** One that has left its mirror takes none either until its stop has ended, but will need it then. */
    private boolean isMirrored(TopicPartition at) {
        TopicImage topic = cluster.image().topics().get(at.topic());
        return topic != null && topic.mirrored();
    }

    /** Writes one marker of the given transaction version, once. Fails with what the partition says. */
    CompletionStage<Void> send(
            TopicPartition at,
            long producerId,
            short producerEpoch,
            boolean commit,
            int coordinatorEpoch,
            short version) {
        ByteBuffer marker =
                BatchBuilder.endTxnMarker(0, clock.millis(), -1, producerId, producerEpoch, commit, coordinatorEpoch);
        Function<Partition, CompletionStage<Appended>> write = partition ->
                version >= Txn.EPOCH_BUMPS ? partition.appendBumpedMarker(marker) : partition.append(marker);
        if (at.topic().equals(OffsetsTopic.NAME)) {
            Optional<ShardHost> host = groups.host(at.partition());
            if (host.isPresent()) {
                return host.get().endTransaction(producerId, commit, write);
            }
        }
        Optional<Partition> found = partitions.get(at.topic(), at.partition());
        if (found.isPresent()) {
            return write.apply(found.get()).thenApply(appended -> null);
        }
        TopicImage topic = cluster.image().topics().get(at.topic());
        boolean known = topic != null && at.partition() >= 0 && at.partition() < topic.partitions();
        return CompletableFuture.failedFuture(
                known
                        ? new IllegalStateException(at + " is not open yet")
                        : new UnknownTopicOrPartitionException("there is no " + at));
    }
}
