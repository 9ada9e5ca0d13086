package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.core.DiscoveredTopics;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.copy.StartPosition;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.ledger.LeftOut;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Resolves the start position of a topic before the topic is created, so that every record that arrives after the start is copied. Used on the
 * mirror's loop only.
 */
final class StartResolver {
    /** Enough to outlast a leader election on the source. */
    private static final int ATTEMPTS_MAX = 5;

    private static final long RETRY_MS = 500;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final DiscoveredTopics discovered;

    StartResolver(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.discovered = new DiscoveredTopics(
                mirror.topicNames().isEmpty() ? null : mirror.config().discovery());
    }

    DiscoveredTopics discovered() {
        return discovered;
    }

    /**
     * Runs {@code create} with the topic's configs and its start offsets, and adds what is left out to a successful result. If the position cannot be
     * resolved, the topic is not created.
     */
    CompletableFuture<TopicResult> resolve(
            ClusterMetadata.Topic topic,
            Map<String, String> configs,
            Function<Map<String, String>, CompletableFuture<TopicResult>> create) {
        List<Long> given = mirror.config().startOffsets().get(topic.name());
        StartPosition position = given != null
                ? StartPosition.EARLIEST
                : discovered.positionOf(topic.name(), mirror.config().startPosition());
        if (position.isEarliest() && given == null) {
            return create.apply(configs);
        }
        List<SourceKey> keys = IntStream.range(0, topic.partitions().size())
                .mapToObj(partition -> new SourceKey(topic.name(), topic.topicId(), partition))
                .toList();
        return Stages.branch(
                lookUp(topic.name(), keys, position, given, 1),
                offsets -> {
                    Map<String, String> all = new TreeMap<>(configs);
                    all.compute(StartOffsets.CONFIG, (key, absent) -> offsets.configValue());
                    if (all.getOrDefault(StartOffsets.CONFIG, "").length() > StartOffsets.CHARACTERS_MAX) {
                        return completedFuture(new TopicResult(
                                topic.name(),
                                Errors.INVALID_REQUEST.code(),
                                "the start offsets of " + topic.partitions().size()
                                        + " partitions do not fit into a topic "
                                        + "config; start this topic with topics.start.position=earliest"));
                    }
                    String summary = offsets.summary(mirror.compacted(configs));
                    return create.apply(all).thenApply(result -> withSummary(result, summary));
                },
                failure -> completedFuture(new TopicResult(
                        topic.name(),
                        Errors.OFFSET_NOT_AVAILABLE.code(),
                        "the start position " + position + " cannot be resolved: " + Texts.reason(failure)
                                + ". Retry when the source serves the topic, or set topics.start.position=earliest")));
    }

    private static TopicResult withSummary(TopicResult result, String summary) {
        return result.errorCode() != 0
                ? result
                : new TopicResult(
                        result.topic(),
                        result.errorCode(),
                        result.errorMessage() == null ? summary : result.errorMessage() + "; " + summary);
    }

    /**
     * The ListOffsets requests for one topic.
     *
     * @param given null, or by partition the offsets that replace the position
     */
    private CompletableFuture<StartOffsets> lookUp(
            String topic, List<SourceKey> keys, StartPosition position, List<Long> given, int attempt) {
        return read(keys, StartPosition.LATEST)
                .thenCompose(stable -> read(keys, StartPosition.EARLIEST)
                        .thenCompose(starts -> (position.isLatest() ? completedFuture(stable) : read(keys, position))
                                .thenApply(atTimestamp -> new StartOffsets(
                                        position,
                                        keys.stream()
                                                .map(key -> LeftOut.resolve(
                                                        starts.get(key).offset(),
                                                        stable.get(key).offset(),
                                                        given != null && key.partition() < given.size()
                                                                ? given.get(key.partition())
                                                                : atTimestamp
                                                                        .get(key)
                                                                        .offset()))
                                                .toList()))))
                .exceptionallyCompose(failure -> attempt == ATTEMPTS_MAX
                        ? failedFuture(failure)
                        : mirror.flow()
                                .delay(RETRY_MS)
                                .thenCompose(later -> source.metadata(List.of(topic)))
                                .thenCompose(metadata -> lookUp(topic, keys, position, given, attempt + 1)));
    }

    /** Fails unless every partition has a result. */
    private CompletableFuture<Map<SourceKey, End>> read(List<SourceKey> keys, StartPosition at) {
        return EndOffsets.readCommitted(source, keys, at.timestamp()).thenApply(found -> {
            for (SourceKey key : keys) {
                if (found.get(key).error() != null) {
                    throw new Refused(
                            Errors.OFFSET_NOT_AVAILABLE.code(),
                            "partition " + key.partition() + ": "
                                    + found.get(key).error());
                }
            }
            return found;
        });
    }
}
