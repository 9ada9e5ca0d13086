package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.client.ClusterMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Confirms that source topics are still those that were copied. Group offsets, configs and log start offsets are
 * requested by topic name, so a response may describe a recreated topic. A caller therefore reads first, then confirms,
 * and only then applies what it has read. Used on the mirror's loop only.
 */
public final class SourceIdentity {
    private static final Doubt DELETED = new Doubt(true, "the source has no such topic");
    private static final Doubt RECREATED = new Doubt(true, "the source's topic is not the one that was copied");

    private final MirrorContext mirror;
    private final SourceCluster source;
    private Function<List<String>, CompletableFuture<Map<String, LogMatch>>> logs;

    /** @param gone false if the identity is merely unknown */
    public record Doubt(boolean gone, String reason) {}

    SourceIdentity(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** Sets how topics without an ID are compared. It must precede {@link #confirm}. */
    public void compareLogsWith(Function<List<String>, CompletableFuture<Map<String, LogMatch>>> comparison) {
        logs = comparison;
    }

    /** Completes with the mirrored topics that are not confirmed, and never fails. It includes stopping ones, whose partitions still take what was read. */
    public CompletableFuture<Map<String, Doubt>> confirm(Collection<String> names) {
        List<LocalTopic> topics = names.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic ->
                        topic.role().isWrittenByMirror() && mirror.name().equals(topic.mirror()))
                .toList();
        if (topics.isEmpty()) {
            return completedFuture(Map.of());
        }
        return Stages.branch(
                source.metadata(topics.stream().map(LocalTopic::name).toList()),
                metadata -> judge(topics, metadata),
                failure -> completedFuture(topics.stream()
                        .collect(
                                Collectors.toMap(LocalTopic::name, topic -> new Doubt(false, Texts.reason(failure))))));
    }

    private CompletableFuture<Map<String, Doubt>> judge(List<LocalTopic> topics, ClusterMetadata metadata) {
        Map<String, Doubt> doubts = new TreeMap<>();
        List<String> withoutId = new ArrayList<>();
        for (LocalTopic topic : topics) {
            ClusterMetadata.Topic found = metadata.topics().get(topic.name());
            if (found == null || found.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                doubts.put(topic.name(), DELETED);
            } else if (found.errorCode() != 0) {
                doubts.put(
                        topic.name(),
                        new Doubt(false, Errors.forCode(found.errorCode()).name()));
            } else if (!found.topicId().equals(Uuid.ZERO_UUID)
                    && !topic.sourceTopicId().equals(Uuid.ZERO_UUID)) {
                if (!found.topicId().equals(topic.sourceTopicId())) {
                    doubts.put(topic.name(), RECREATED);
                }
            } else if (found.partitions().size() < topic.partitions()) {
                doubts.put(topic.name(), RECREATED);
            } else {
                withoutId.add(topic.name());
            }
        }
        if (withoutId.isEmpty()) {
            return completedFuture(doubts);
        }
        return logs.apply(withoutId).thenApply(matches -> {
            matches.forEach((topic, match) -> {
                if (match == LogMatch.UNKNOWN) {
                    doubts.put(topic, new Doubt(false, "the topic has no ID, and its logs could not be compared"));
                } else if (match == LogMatch.DIFFERENT || match == LogMatch.GONE) {
                    doubts.put(topic, RECREATED);
                }
            });
            return doubts;
        });
    }
}
