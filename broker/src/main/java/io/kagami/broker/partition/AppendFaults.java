package io.kagami.broker.partition;

import io.kagami.log.StorageFault;
import io.kagami.log.core.ProducerFault;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TransactionCoordinatorFencedException;

/** What clients are told of an append that failed. */
final class AppendFaults {
    private AppendFaults() {}

    /** Clients know storage trouble by Kafka's exception. */
    static <T> CompletableFuture<T> translate(CompletableFuture<T> result) {
        return result.exceptionally(failure -> {
            if (failure instanceof StorageFault) {
                throw new KafkaStorageException(failure.getMessage(), failure);
            }
            if (failure instanceof ProducerFault refused) {
                throw named(refused);
            }
            if (failure instanceof RuntimeException known) {
                throw known;
            }
            throw new CompletionException(failure);
        });
    }

    private static ApiException named(ProducerFault refused) {
        String why = refused.getMessage();
        return switch (refused.reason()) {
            case OUT_OF_ORDER_SEQUENCE -> new OutOfOrderSequenceException(why);
            case INVALID_PRODUCER_EPOCH -> new InvalidProducerEpochException(why);
            case INVALID_TXN_STATE -> new InvalidTxnStateException(why);
            case COORDINATOR_FENCED -> new TransactionCoordinatorFencedException(why);
        };
    }
}
