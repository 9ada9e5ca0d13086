package io.kagami.broker.transaction.api;

import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import io.kagami.log.Appended;
import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Appends batches of transactional producers, the first of a transaction in a partition only when the coordinator knows that it belongs there: a
 * late one would open a transaction that nobody ends (KIP-890). Batches that come while the coordinator is asked wait for their turn.
 */
public final class TransactionalAppends {
    /** From this version of Produce on a partition joins the transaction with its first batch. */
    private static final short JOINS_FROM = 12;

    private static final short ABORTABLE_FROM = 11;

    /** As {@link TxnCoordinator#within}. */
    public interface Transactions {
        CompletionStage<Appended> within(
                Producer who, TopicPartition at, boolean joins, Supplier<CompletionStage<Appended>> then);
    }

    private record Sender(Uuid topicId, int partition, long producerId) {}

    private final Transactions transactions;
    private final KeyedSequencer<Sender> turns = new KeyedSequencer<>();

    public TransactionalAppends(Transactions transactions) {
        this.transactions = transactions;
    }

    /** @param version of Produce. Fails with an ApiException that has a code which the client knows. */
    public CompletionStage<Appended> append(
            Partition partition, ByteBuffer batch, String transactionalId, short version) {
        int at = batch.position();
        Producer who =
                new Producer(transactionalId, BatchHeader.producerId(batch, at), BatchHeader.producerEpoch(batch, at));
        boolean joins = version >= JOINS_FROM;
        TopicPartition here = new TopicPartition(partition.topic(), partition.partition());
        Sender sender = new Sender(partition.topicId(), partition.partition(), who.producerId());
        return turns.take(sender, () -> partition
                        .appendIfBegun(batch)
                        .thenCompose(appended -> appended != null
                                ? CompletableFuture.completedFuture(appended)
                                : transactions.within(who, here, joins, () -> begin(partition, batch, joins))))
                .exceptionally(failure -> {
                    Throwable cause = Causes.of(failure);
                    if (!(cause instanceof ApiException) && !(cause instanceof ShardUnavailable)) {
                        throw new CompletionException(cause);
                    }
                    Errors error = errorOf(failure, joins, version >= ABORTABLE_FROM);
                    boolean same = cause instanceof ApiException && Errors.forException(cause) == error;
                    throw same ? (ApiException) cause : error.exception();
                });
    }

    /**
     * The first batch of a transaction in a partition. With KIP-890 a transaction has an epoch of its own, so one that begins later than with the first
     * sequence has lost batches, with a topic that was deleted and made again for example. Only a client that ends its transactions as before KIP-890
     * goes on in the same epoch, and then the log knows what came before.
     */
    private static CompletionStage<Appended> begin(Partition partition, ByteBuffer batch, boolean joins) {
        int sequence = BatchHeader.baseSequence(batch, batch.position());
        if (!joins || sequence == 0) {
            return partition.append(batch);
        }
        long producerId = BatchHeader.producerId(batch, batch.position());
        short epoch = BatchHeader.producerEpoch(batch, batch.position());
        return partition.producers().thenCompose(known -> {
            boolean goesOn = known.stream()
                    .anyMatch(each -> each.producerId() == producerId
                            && each.epoch() == epoch
                            && !each.batches().isEmpty());
            return goesOn
                    ? partition.append(batch)
                    : CompletableFuture.failedFuture(new OutOfOrderSequenceException("the transaction begins in "
                            + partition + " with sequence " + sequence + " instead of 0: earlier batches are missing"));
        });
    }

    /**
     * What a producer is told: where it would give up although it may try again, a code that makes it try.
     *
     * @param joins it speaks the protocol of KIP-890
     * @param knowsAbortable it knows TRANSACTION_ABORTABLE
     */
    static Errors errorOf(Throwable failure, boolean joins, boolean knowsAbortable) {
        Errors error = ShardUnavailable.errorOf(failure);
        return switch (error) {
            case COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR -> Errors.NOT_ENOUGH_REPLICAS;
            case CONCURRENT_TRANSACTIONS -> joins ? error : Errors.NOT_ENOUGH_REPLICAS;
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case TRANSACTION_ABORTABLE -> knowsAbortable ? error : Errors.INVALID_TXN_STATE;
            default -> error;
        };
    }
}
