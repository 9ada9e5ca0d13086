package io.kagami.mirror.source;

import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.MetadataCalls;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Finds out which features a source supports, from one broker's APIs and metadata. Used on the mirror's loop only. */
public record SourceAbilities(SourceCluster source) {
    private static final long TIMEOUT_MS = 5_000;
    private static final int BROKERS_MAX = 3;
    public static final List<String> CUT_TOPICS =
            List.of(InternalRecords.OFFSETS_TOPIC, InternalRecords.TRANSACTIONS_TOPIC);

    /** Requires a recent metadata response. It completes with null if the brokers do not respond, which other findings report. */
    public CompletableFuture<List<SourceAbility>> read() {
        CompletableFuture<List<SourceAbility>> read = CompletableFuture.completedFuture(null);
        for (int node : source.nodes().stream().map(Node::id).limit(BROKERS_MAX).toList()) {
            read = read.thenCompose(found -> found == null ? read(node) : CompletableFuture.completedFuture(found));
        }
        return source.flow().within(TIMEOUT_MS, read, null);
    }

    private CompletableFuture<List<SourceAbility>> read(int node) {
        return source.connect(node)
                .thenCompose(broker -> source.flow().on(ask(broker).whenComplete((found, failure) -> broker.close())))
                .thenApply(this::unlessPrefixed)
                .exceptionally(unreachable -> null);
    }

    private static CompletableFuture<List<SourceAbility>> ask(Connection broker) {
        return MetadataCalls.withReplicas(CUT_TOPICS).sendTo(broker::send).thenCompose(response -> {
            List<MetadataResponseTopic> topics = List.copyOf(response.topics());
            return hidesMissing(broker, topics).thenApply(hides -> of(broker, topics, hides));
        });
    }

    /** Kafka creates each internal topic at its first use, so only a group without the offsets topic shows that a broker with its APIs hides them. */
    private static CompletableFuture<Boolean> hidesMissing(Connection broker, List<MetadataResponseTopic> topics) {
        boolean isKafka = Dialect.isKafka(broker);
        boolean lacksOffsets = topics.stream()
                .anyMatch(topic -> InternalRecords.OFFSETS_TOPIC.equals(topic.name())
                        && topic.partitions().isEmpty());
        return isKafka && lacksOffsets
                ? GroupCalls.list().sendTo(broker::send).thenApply(listing -> !listing.groups()
                        .isEmpty())
                : CompletableFuture.completedFuture(!isKafka);
    }

    private List<SourceAbility> unlessPrefixed(List<SourceAbility> abilities) {
        return source.prefix().isEmpty()
                ? abilities
                : abilities.stream()
                        .map(ability -> ability.name().equals(SourceAbility.USER_IMPORT)
                                ? ability
                                : new SourceAbility(ability.name(), "the mirror has topics.prefix"))
                        .toList();
    }

    private static List<SourceAbility> of(
            Connection broker, List<MetadataResponseTopic> cutTopics, boolean hidesMissing) {
        boolean isKafka = Dialect.isKafka(broker);
        return List.of(
                new SourceAbility(
                        SourceAbility.FAILBACK, lacks(broker, ApiKeys.WRITE_TXN_MARKERS, ApiKeys.DESCRIBE_PRODUCERS)),
                new SourceAbility(
                        SourceAbility.CUT,
                        cutTopics.stream()
                                .map(topic -> cutObstacle(topic, hidesMissing))
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElse(null)),
                new SourceAbility(SourceAbility.FORWARDING, lacks(broker, ApiKeys.PRODUCE, ApiKeys.INIT_PRODUCER_ID)),
                new SourceAbility(SourceAbility.USER_IMPORT, isKafka ? null : "the source is not Apache Kafka"));
    }

    /** Null if the broker serves them all. */
    private static String lacks(Connection broker, ApiKeys... apis) {
        String missing = Stream.of(apis)
                .filter(api -> !Dialect.serves(broker, api))
                .map(api -> api.name)
                .collect(Collectors.joining(" or "));
        return missing.isEmpty() ? null : "the source does not serve " + missing;
    }

    private static String cutObstacle(MetadataResponseTopic topic, boolean hidesMissing) {
        if (topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            return "the mirror may not read " + topic.name();
        } else if (topic.partitions().isEmpty() && hidesMissing) {
            return "the source hides " + topic.name();
        }
        return null;
    }
}
