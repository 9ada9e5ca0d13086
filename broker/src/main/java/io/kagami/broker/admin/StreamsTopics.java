package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.Access;
import io.kagami.protocol.Printable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the internal topics of streams groups, with the rights of the member that needs them. Thread-safe. */
public final class StreamsTopics {
    private static final Logger LOG = LoggerFactory.getLogger(StreamsTopics.class);
    /** A refusal may quote a config of the topology. */
    private static final int REASON_CHARACTERS_MAX = 2_000;

    private final Cluster cluster;
    private final TopicHandler topics;
    private final AwaitedTopics awaited = new AwaitedTopics();

    public StreamsTopics(Cluster cluster, MetadataOptions options) {
        this.cluster = cluster;
        this.topics = new TopicHandler(cluster, options);
    }

    /** Creates none if one is denied, or left to a mirror. Completes with the first obstacle, as text for the client. */
    public CompletionStage<Optional<String>> create(List<CreatableTopic> missing, Access access) {
        Optional<String> obstacle = missing.stream()
                .flatMap(topic -> obstacle(topic.name(), access).stream())
                .findFirst();
        if (obstacle.isPresent()) {
            return CompletableFuture.completedFuture(obstacle);
        }
        CreateTopicsRequestData request = new CreateTopicsRequestData();
        missing.forEach(request.topics()::add);
        return topics.create(request).thenApply(response -> {
            response.topics().stream().filter(result -> result.errorCode() == 0).forEach(result -> LOG.atInfo()
                    .addKeyValue("topic", result.name())
                    .log("Created an internal topic of a streams group"));
            // Another member's heartbeat may have come first.
            return response.topics().stream()
                    .filter(result ->
                            result.errorCode() != 0 && result.errorCode() != Errors.TOPIC_ALREADY_EXISTS.code())
                    .findFirst()
                    .map(result -> "Topic " + result.name() + " cannot be created: "
                            + Printable.shorten(
                                    Objects.requireNonNullElse(
                                            result.errorMessage(),
                                            Errors.forCode(result.errorCode()).name()),
                                    REASON_CHARACTERS_MAX));
        });
    }

    private Optional<String> obstacle(String topic, Access access) {
        if (!access.checkCreateTopic(topic)) {
            return Optional.of("Creating topic " + topic + " needs CREATE on it or on the cluster.");
        }
        return awaited.isDiscoverable(cluster.image(), topic)
                ? Optional.of(
                        "Topic " + topic
                                + " is left to a running mirror whose filter matches it. If the source does not have it, add it to topics.exclude or create it yourself.")
                : Optional.empty();
    }
}
