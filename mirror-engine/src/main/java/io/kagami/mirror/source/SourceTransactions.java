package io.kagami.mirror.source;

import io.kagami.protocol.Causes;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;

/** Reads the source's transactions from their coordinator or their partitions. Used on the mirror's loop only. */
public final class SourceTransactions {
    private static final byte TRANSACTION_KEY = 1;

    /** A partition can have many thousands of producers. */
    private static final Limits<TopicPartition> LIMITS =
            Limits.<TopicPartition>keys(50).inFlight(1, 16);

    private SourceTransactions() {}

    /** Needs Kafka 3.0, and DESCRIBE on the transactional ID. */
    public static CompletableFuture<Result<TransactionState>> describe(SourceCluster source, String transactionalId) {
        return source.coordinator(TRANSACTION_KEY, transactionalId)
                .thenCompose(node -> source.send(node.id(), LogCalls.transaction(transactionalId)))
                .exceptionally(Result::failed);
    }

    /** Needs Kafka 2.8, and READ on the topics. The leaders are those of the last metadata. */
    public static CompletableFuture<?> producers(
            SourceCluster source,
            Collection<TopicPartition> partitions,
            Consumer<Map<TopicPartition, Result<List<ProducerState>>>> onResults) {
        return source.toLeaders(
                partitions, new Job<>(LIMITS, batch -> batch.send(LogCalls.producers(batch.keys())), onResults));
    }

    /** Whether the source is too old for the request. */
    public static boolean isUnsupported(Result<?> result) {
        return result.failure() != null && Causes.of(result.failure()) instanceof UnsupportedApi;
    }
}
