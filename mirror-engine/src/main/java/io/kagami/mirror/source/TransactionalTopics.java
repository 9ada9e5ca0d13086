package io.kagami.mirror.source;

import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;

/**
 * Finds the source topics with transactional producers. It uses DescribeProducers, which needs only READ, so it sees the producers that have not expired
 * yet, and none before Kafka 2.8. Used on the mirror's loop only.
 */
public final class TransactionalTopics {
    private final SortedSet<String> names = new TreeSet<>();
    private String problem;

    private TransactionalTopics() {}

    public static CompletableFuture<TransactionalTopics> read(
            SourceCluster source, Collection<TopicPartition> partitions) {
        TransactionalTopics found = new TransactionalTopics();
        return SourceTransactions.producers(source, partitions, found::onResults)
                .thenApply(read -> found);
    }

    private void onResults(Map<TopicPartition, Result<List<ProducerState>>> results) {
        results.forEach((partition, result) -> {
            if (result.ok() && result.value().stream().anyMatch(TransactionalTopics::isTransactional)) {
                names.add(partition.topic());
            } else if (!result.ok() && !SourceTransactions.isUnsupported(result)) {
                problem = partition + ": " + SourceFaults.reason(result);
            }
        });
    }

    /** Only a marker sets the coordinator epoch. */
    private static boolean isTransactional(ProducerState producer) {
        return producer.coordinatorEpoch() >= 0 || producer.currentTxnStartOffset() >= 0;
    }

    public List<String> names() {
        return List.copyOf(names);
    }

    /** Why a partition could not be checked. */
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }
}
