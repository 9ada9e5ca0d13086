package io.kagami.mirror.copy.start;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.core.DiscoveredTopics;
import io.kagami.mirror.copy.start.core.LeftOut;
import io.kagami.mirror.copy.start.core.StartOffsets;
import io.kagami.mirror.copy.start.core.StartPosition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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
    void resolve(
            ClusterMetadata.Topic topic,
            Map<String, String> configs,
            Consumer<TopicResult> done,
            BiConsumer<Map<String, String>, Consumer<TopicResult>> create) {
        StartPosition position =
                discovered.positionOf(topic.name(), mirror.config().startPosition());
        if (position.isEarliest()) {
            create.accept(configs, done);
            return;
        }
        Consumer<StartOffsets> resolved = offsets -> {
            Map<String, String> all = new TreeMap<>(configs);
            all.compute(StartOffsets.CONFIG, (key, absent) -> offsets.configValue());
            if (all.getOrDefault(StartOffsets.CONFIG, "").length() > StartOffsets.CHARACTERS_MAX) {
                done.accept(new TopicResult(
                        topic.name(),
                        Errors.INVALID_REQUEST.code(),
                        "the start offsets of " + topic.partitions().size() + " partitions do not fit into a topic "
                                + "config; start this topic with topics.start.position=earliest"));
            } else {
                String summary = offsets.summary(mirror.compacted(configs));
                create.accept(all, result -> done.accept(withSummary(result, summary)));
            }
        };
        Consumer<String> failed = reason -> done.accept(new TopicResult(
                topic.name(),
                Errors.OFFSET_NOT_AVAILABLE.code(),
                "the start position " + position + " cannot be resolved: " + reason
                        + ". Retry when the source serves the topic, or set topics.start.position=earliest"));
        new Lookup(topic, position, resolved, failed).begin();
    }

    private static TopicResult withSummary(TopicResult result, String summary) {
        return result.errorCode() != 0
                ? result
                : new TopicResult(
                        result.topic(),
                        result.errorCode(),
                        result.errorMessage() == null ? summary : result.errorMessage() + "; " + summary);
    }

    /** The ListOffsets requests for one topic. */
    private final class Lookup {
        private final String topic;
        private final List<SourceKey> keys;
        private final StartPosition position;
        private final Consumer<StartOffsets> resolved;
        private final Consumer<String> failed;
        private int attempts;

        Lookup(
                ClusterMetadata.Topic topic,
                StartPosition position,
                Consumer<StartOffsets> resolved,
                Consumer<String> failed) {
            this.topic = topic.name();
            this.keys = IntStream.range(0, topic.partitions().size())
                    .mapToObj(partition -> new SourceKey(topic.name(), topic.topicId(), partition))
                    .toList();
            this.position = position;
            this.resolved = resolved;
            this.failed = failed;
        }

        void begin() {
            attempts++;
            read(
                    StartPosition.LATEST,
                    stable -> read(StartPosition.EARLIEST, starts -> {
                        if (position.isLatest()) {
                            finish(starts, stable, stable);
                        } else {
                            read(position, atTimestamp -> finish(starts, stable, atTimestamp));
                        }
                    }));
        }

        private void read(StartPosition at, Consumer<Map<SourceKey, End>> then) {
            EndOffsets.readCommitted(source, keys, at.timestamp(), found -> {
                Optional<SourceKey> missing = keys.stream()
                        .filter(key -> found.get(key).error() != null)
                        .findFirst();
                missing.ifPresentOrElse(
                        key -> retry("partition " + key.partition() + ": "
                                + found.get(key).error()),
                        () -> then.accept(found));
            });
        }

        private void retry(String reason) {
            if (attempts == ATTEMPTS_MAX) {
                failed.accept(reason);
                return;
            }
            mirror.executor()
                    .after(
                            RETRY_MS,
                            () -> source.metadata(
                                    List.of(topic),
                                    metadata -> begin(),
                                    failure -> failed.accept(Texts.reason(failure))));
        }

        private void finish(Map<SourceKey, End> starts, Map<SourceKey, End> stable, Map<SourceKey, End> atTimestamp) {
            resolved.accept(new StartOffsets(
                    position,
                    keys.stream()
                            .map(key -> LeftOut.resolve(
                                    starts.get(key).offset(),
                                    stable.get(key).offset(),
                                    atTimestamp.get(key).offset()))
                            .toList()));
        }
    }
}
