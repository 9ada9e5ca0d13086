package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Reads the sizes of source topics with DescribeLogDirs, which needs DESCRIBE on the source cluster. Used on the mirror's loop only. */
public final class SourceSizes {
    private static final int BROKERS_AT_ONCE = 16;

    private final SourceCluster source;
    private final Map<TopicPartition, Long> largestReplicas = new HashMap<>();
    private String problem;

    /**
     * @param bytes of one replica; a topic is missing if one of its partitions was not reported
     * @param estimated the topics whose bytes include an estimate of the remote tier
     * @param problem why topics may be missing, or null
     */
    public record Sizes(Map<String, Long> bytes, List<String> estimated, String problem) {}

    private SourceSizes(SourceCluster source) {
        this.source = source;
    }

    /** It never fails. */
    public static CompletableFuture<Sizes> read(
            SourceCluster source, Collection<Integer> brokers, Collection<ClusterMetadata.Topic> topics) {
        return new SourceSizes(source).read(brokers, topics);
    }

    private CompletableFuture<Sizes> read(Collection<Integer> brokers, Collection<ClusterMetadata.Topic> topics) {
        return source.flow()
                .each(topics.isEmpty() ? List.of() : brokers, BROKERS_AT_ONCE, broker -> request(broker, topics))
                .thenApply(all -> sum(topics));
    }

    /** The largest replica of each partition. Fails if a partition was not reported. */
    public static CompletableFuture<Map<TopicPartition, Long>> ofPartitions(SourceCluster source, String topic) {
        SourceSizes sizes = new SourceSizes(source.forTopic(topic));
        return sizes.source
                .metadata(List.of(topic))
                .thenCompose(metadata ->
                        sizes.read(metadata.nodes().keySet(), metadata.topics().values()))
                .thenApply(sum -> {
                    if (sum.problem() != null) {
                        throw new Refused(
                                Errors.REPLICA_NOT_AVAILABLE.code(), "the topic's size is not known: " + sum.problem());
                    }
                    return sizes.largestReplicas;
                });
    }

    private CompletableFuture<Void> request(int broker, Collection<ClusterMetadata.Topic> topics) {
        List<TopicPartition> partitions = topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(info -> new TopicPartition(topic.name(), info.partition())))
                .toList();
        return Stages.accept(
                source.listings().send(List.of(broker), LogCalls.directories(partitions)),
                this::onResult,
                failure -> problem = Texts.reason(failure));
    }

    private void onResult(Result<List<LogCalls.Directory>> result) {
        if (result.ok()) {
            result.value()
                    .forEach(directory -> directory
                            .replicas()
                            .forEach(
                                    replica -> largestReplicas.merge(replica.partition(), replica.bytes(), Math::max)));
        } else {
            problem = result.error() == Errors.CLUSTER_AUTHORIZATION_FAILED
                    ? "allow the mirror's principal DESCRIBE on the " + source.side() + " cluster"
                    : "DescribeLogDirs: " + result.reason();
        }
    }

    private Sizes sum(Collection<ClusterMetadata.Topic> topics) {
        Map<String, Long> bytes = new HashMap<>();
        for (ClusterMetadata.Topic topic : topics) {
            LongSummaryStatistics sizes = topic.partitions().stream()
                    .mapToLong(info ->
                            largestReplicas.getOrDefault(new TopicPartition(topic.name(), info.partition()), -1L))
                    .summaryStatistics();
            if (sizes.getMin() >= 0) {
                bytes.put(topic.name(), sizes.getSum());
            }
        }
        return new Sizes(
                bytes,
                List.of(),
                bytes.size() == topics.size()
                        ? null
                        : Objects.requireNonNullElse(
                                problem, "the " + source.side() + " did not report all partitions"));
    }
}
