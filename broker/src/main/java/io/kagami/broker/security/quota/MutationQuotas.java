package io.kagami.broker.security.quota;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import io.kagami.protocol.Request;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Limits how many partitions a client creates and deletes (KIP-599). A request is charged for what it has changed, and the next one meets that debt. */
public final class MutationQuotas implements Handler {
    /** The first version of each request whose clients repeat it after a refusal. Older clients are only paused. */
    private static final Map<Short, Integer> REFUSED_FROM =
            Map.of(ApiKeys.CREATE_TOPICS.id, 6, ApiKeys.CREATE_PARTITIONS.id, 3, ApiKeys.DELETE_TOPICS.id, 5);

    private final Handler next;
    private final Supplier<ClusterImage> image;
    private final QuotaBuckets buckets;
    private final Counter throttleSeconds;

    public MutationQuotas(Handler next, Supplier<ClusterImage> image, MeterRegistry registry, LongSupplier nanos) {
        this.next = next;
        this.image = image;
        this.buckets = new QuotaBuckets(nanos);
        this.throttleSeconds = ClientQuotas.throttleSeconds(QuotaType.MUTATION, registry);
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        Integer refusedFrom = REFUSED_FROM.get(request.api().key());
        if (refusedFrom == null || session.isBroker()) {
            return next.handle(request, session);
        }
        ClusterImage before = image.get();
        String clientId = Objects.requireNonNullElse(request.header().clientId(), "");
        Limit limit = QuotaType.MUTATION
                .limit(before.security().quotas(), session.user(), clientId)
                .map(QuotaBuckets::compact)
                .orElse(null);
        if (limit == null) {
            return next.handle(request, session);
        }
        boolean refusable = request.version() >= refusedFrom;
        int debtMs = buckets.charge(limit, 0).afterMs();
        if (refusable && debtMs > 0) {
            ApiMessage refusal = ErrorResponses.of(
                    request,
                    Errors.THROTTLING_QUOTA_EXCEEDED,
                    "This client has used up its controller_mutation_rate. Repeat the request in " + debtMs + " ms.");
            return CompletableFuture.completedFuture(pause(request, session, refusal, debtMs));
        }
        return next.handle(request, session).thenApply(response -> {
            ClusterImage after = image.get();
            long changed = topics(request.body(), before)
                    .distinct()
                    .mapToLong(topic -> Math.abs(partitions(after, topic) - partitions(before, topic)))
                    .sum();
            int newDebtMs = buckets.charge(limit, changed).afterMs();
            return refusable || newDebtMs == 0 ? response : pause(request, session, response, newDebtMs);
        });
    }

    private ApiMessage pause(Request request, Session session, ApiMessage response, int ms) {
        session.throttle(ms);
        throttleSeconds.increment(ms / 1000.0);
        ThrottleTime.set(response, request.version(), ms);
        return response;
    }

    private static Stream<String> topics(ApiMessage body, ClusterImage image) {
        return switch (body) {
            case CreateTopicsRequestData create -> create.topics().stream().map(topic -> topic.name());
            case CreatePartitionsRequestData grow -> grow.topics().stream().map(topic -> topic.name());
            case DeleteTopicsRequestData delete ->
                Stream.concat(
                        delete.topicNames().stream(),
                        delete.topics().stream()
                                .flatMap(topic -> Optional.ofNullable(topic.name())
                                        .or(() -> image.topic(topic.topicId()).map(TopicImage::name))
                                        .stream()));
            default -> throw new IllegalArgumentException(body.getClass().getName());
        };
    }

    private static int partitions(ClusterImage image, String topic) {
        return Optional.ofNullable(image.topics().get(topic))
                .map(TopicImage::partitions)
                .orElse(0);
    }
}
