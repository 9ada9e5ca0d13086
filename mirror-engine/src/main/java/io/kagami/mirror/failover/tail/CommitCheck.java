package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.mirror.failover.stop.Receipts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceTransactions;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.ledger.Receipt;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a producer has begun another transaction on the source since a drain. In transaction version 1, the commit of that
 * transaction looks like a repeat of the drained one.
 *
 * <p>The source's transaction coordinator knows. If it may not or cannot be asked, the producer states of the mirror's partitions decide, and
 * before Kafka 2.8 their end offsets. Used on the mirror's loop only.
 */
public final class CommitCheck {
    private static final Logger LOG = LoggerFactory.getLogger(CommitCheck.class);
    private static final long RETRY_MS = 5_000;

    /** Below the clients' default request timeout. */
    private static final long TIMEOUT_MS = 20_000;

    /** A job repeats the commits of all its tasks at once. They share one pass over the partitions. */
    private static final long GATHER_MS = 100;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Receipts receipts;
    private final Flow flow;
    private final Flow.Gate passes;

    /** The pass that has not begun yet, or null. */
    private Pass next;

    public CommitCheck(MirrorContext mirror, SourceCluster source, Receipts receipts) {
        this.mirror = mirror;
        this.source = source;
        this.receipts = receipts;
        this.flow = mirror.flow();
        this.passes = new Flow.Gate(flow, 1);
    }

    /** Never fails. */
    public CompletableFuture<SourceCommit> run(String transactionalId, long producerId, int epoch) {
        CompletableFuture<SourceCommit> found = flow.retry(RETRY_MS, () -> attempt(transactionalId, producerId, epoch))
                .exceptionally(failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("producerId", producerId)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("The source cannot confirm a repeated commit");
                    return SourceCommit.UNKNOWN;
                });
        return flow.within(TIMEOUT_MS, found, SourceCommit.UNKNOWN);
    }

    /** The metadata request verifies that the address still leads to the source. */
    private CompletableFuture<SourceCommit> attempt(String transactionalId, long producerId, int epoch) {
        return source.metadata(List.of())
                .thenCompose(verified -> SourceTransactions.describe(source, transactionalId))
                .thenCompose(result -> {
                    if (result.ok() && result.value().producerId() == producerId) {
                        return completedFuture(judge(result.value(), epoch));
                    }
                    if (result.ok()
                            || result.error() == Errors.TRANSACTIONAL_ID_NOT_FOUND
                            || result.error() == Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                            || SourceTransactions.isUnsupported(result)) {
                        return inPartitions(producerId, epoch);
                    }
                    throw unavailable(result.reason());
                });
    }

    private static SourceCommit judge(TransactionState state, int epoch) {
        if (state.producerEpoch() != epoch) {
            return state.producerEpoch() > epoch ? SourceCommit.FENCED : SourceCommit.NOT_COMMITTED;
        }
        return switch (state.transactionState()) {
            case "CompleteCommit" -> SourceCommit.COMMITTED;
            case "PrepareCommit" -> throw unavailable("the commit is still in progress");
            default -> SourceCommit.NOT_COMMITTED;
        };
    }

    private CompletableFuture<SourceCommit> inPartitions(long producerId, int epoch) {
        if (next == null) {
            next = new Pass();
        }
        Pass pass = next;
        pass.producerIds.add(producerId);
        return pass.done.thenApply(read -> pass.judge(producerId, epoch));
    }

    private static Refused unavailable(String reason) {
        return new Refused(Errors.NETWORK_EXCEPTION.code(), reason);
    }

    /** One reading of the mirror's partitions on the source, which begins after all its requests have arrived. */
    private final class Pass {
        private final Set<Long> producerIds = new HashSet<>();
        private final Map<Long, Integer> epochs = new HashMap<>();
        private final Set<Long> open = new HashSet<>();
        private final CompletableFuture<Void> done = flow.delay(GATHER_MS).thenCompose(later -> passes.run(this::read));

        private boolean unsupported;
        private String problem;

        private CompletableFuture<Void> read() {
            next = null;
            return source.metadata(mirror.cluster().topicsOf(mirror.name()).stream()
                            .map(LocalTopic::name)
                            .toList())
                    .thenCompose(metadata -> SourceTransactions.producers(
                                    source, partitions(metadata), results -> results.forEach(this::add))
                            .thenCompose(read -> unsupported ? compareEnds(metadata) : completedFuture(null)));
        }

        private List<TopicPartition> partitions(ClusterMetadata metadata) {
            return SourceCluster.userTopics(metadata).stream()
                    .sorted()
                    // A topic that the mirror may not describe has no known partition, and must fail too.
                    .flatMap(topic -> IntStream.range(0, Math.max(1, source.partitions(topic)))
                            .mapToObj(number -> new TopicPartition(topic, number)))
                    .toList();
        }

        private void add(TopicPartition partition, Result<List<ProducerState>> result) {
            if (SourceTransactions.isUnsupported(result)) {
                unsupported = true;
            } else if (!result.ok()) {
                problem = partition + ": " + result.reason();
            } else {
                result.value().stream()
                        .filter(producer -> producerIds.contains(producer.producerId()))
                        .forEach(this::add);
            }
        }

        private void add(ProducerState producer) {
            epochs.merge(producer.producerId(), producer.producerEpoch(), Math::max);
            if (producer.currentTxnStartOffset() >= 0) {
                open.add(producer.producerId());
            }
        }

        /** Any record after the drain may belong to the transaction. */
        private CompletableFuture<Void> compareEnds(ClusterMetadata metadata) {
            Set<String> existing = SourceCluster.userTopics(metadata);
            Map<PartitionName, Long> drainedAt = new LinkedHashMap<>();
            for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
                if (topic.role().isStopped() && existing.contains(topic.name())) {
                    Receipt receipt = receipts.of(topic);
                    if (receipt == null) {
                        throw unavailable("the receipt of " + topic.name() + " is not loaded yet");
                    }
                    receipt.partitions()
                            .forEach(row -> drainedAt.put(
                                    new PartitionName(topic.name(), row.partition()), row.lastMirroredOffset()));
                }
            }
            return EndOffsets.known(mirror, source, drainedAt.keySet().stream()).thenAccept(ends -> {
                if (!ends.equals(drainedAt)) {
                    problem = "the source cannot describe its producers, and may have records that were not drained";
                }
            });
        }

        SourceCommit judge(long producerId, int epoch) {
            if (epochs.getOrDefault(producerId, epoch) > epoch) {
                return SourceCommit.FENCED;
            } else if (open.contains(producerId)) {
                return SourceCommit.NOT_COMMITTED;
            } else if (problem != null) {
                throw unavailable(problem);
            }
            return SourceCommit.COMMITTED;
        }
    }
}
