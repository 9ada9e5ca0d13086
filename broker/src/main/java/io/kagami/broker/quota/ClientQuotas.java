package io.kagami.broker.quota;

import io.kagami.broker.api.Handler;
import io.kagami.broker.core.cluster.QuotaEntity;
import io.kagami.broker.core.cluster.SecurityState;
import io.kagami.broker.core.security.QuotaBucket;
import io.kagami.broker.core.security.QuotaType;
import io.kagami.broker.net.Session;
import io.kagami.protocol.Request;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** Charges requests to their client's quotas. As in KIP-219, the response is sent at once with the throttle time, and the connection then pauses. */
public final class ClientQuotas implements Handler {
    /** One slow request, such as the first after a restart, must not block a client for long. */
    private static final int REQUEST_THROTTLE_MS_MAX = 1000;

    private static final int SWEEP_SIZE_MIN = 256;

    private final Handler next;
    private final Supplier<SecurityState> state;
    private final Map<QuotaType.Limit, QuotaBucket> buckets = new ConcurrentHashMap<>();
    private final AtomicInteger sweepSize = new AtomicInteger(SWEEP_SIZE_MIN);
    private final Map<QuotaType, Counter> throttleSeconds = new EnumMap<>(QuotaType.class);

    public ClientQuotas(Handler next, Supplier<SecurityState> state, MeterRegistry registry) {
        this.next = next;
        this.state = state;
        for (QuotaType type : QuotaType.values()) {
            throttleSeconds.put(
                    type,
                    Counter.builder("kagami.client.throttle")
                            .baseUnit("seconds")
                            .tag("quota", type.key())
                            .register(registry));
        }
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        Map<QuotaEntity, Map<String, String>> quotas = state.get().quotas();
        if (quotas.isEmpty() || session.isBroker() || request.api().key() == ApiKeys.API_VERSIONS.id) {
            return next.handle(request, session);
        }
        String clientId = Objects.requireNonNullElse(request.header().clientId(), "");
        Function<QuotaType, Optional<QuotaType.Limit>> limits = type -> type.limit(quotas, session.user(), clientId);
        Optional<QuotaType.Limit> fetchLimit =
                request.body() instanceof FetchRequestData ? limits.apply(QuotaType.FETCH) : Optional.empty();
        fetchLimit.ifPresent(limit -> limitToOneSecond((FetchRequestData) request.body(), limit));
        int produceMs = request.body() instanceof ProduceRequestData
                ? charge(limits.apply(QuotaType.PRODUCE), request.frame().writerIndex(), session)
                : 0;

        long startNanos = System.nanoTime();
        CompletionStage<ApiMessage> handled = next.handle(request, session);
        int requestMs = charge(limits.apply(QuotaType.REQUEST), System.nanoTime() - startNanos, session);
        return handled.thenApply(response -> {
            int fetchMs = fetchLimit.isPresent()
                    ? charge(fetchLimit, response.size(new ObjectSerializationCache(), request.version()), session)
                    : 0;
            int throttleMs = Math.max(requestMs, Math.max(produceMs, fetchMs));
            if (throttleMs > 0 && response != null) {
                ThrottleTime.set(response, request.version(), throttleMs);
            }
            return response;
        });
    }

    /** A full-size response under a small quota would be followed by minutes of silence. */
    private static void limitToOneSecond(FetchRequestData fetch, QuotaType.Limit limit) {
        fetch.setMaxBytes((int) Math.min(fetch.maxBytes(), limit.perSecond()));
    }

    /** Returns the throttle time, for which the session is paused. */
    private int charge(Optional<QuotaType.Limit> applicable, long amount, Session session) {
        if (applicable.isEmpty()) {
            return 0;
        }
        QuotaType.Limit limit = applicable.get();
        int debtMs = buckets.compute(limit, (same, bucket) -> {
                    long nowNanos = System.nanoTime();
                    return (bucket == null ? QuotaBucket.full(nowNanos) : bucket)
                            .charge(amount, limit.perSecond(), nowNanos);
                })
                .throttleMs();
        int throttleMs = limit.type() == QuotaType.REQUEST ? Math.min(debtMs, REQUEST_THROTTLE_MS_MAX) : debtMs;
        if (throttleMs > 0) {
            session.throttle(throttleMs);
            throttleSeconds.get(limit.type()).increment(throttleMs / 1000.0);
        }
        sweep();
        return throttleMs;
    }

    /** Client IDs are unbounded, so unused buckets are dropped whenever the map has doubled. */
    private void sweep() {
        if (buckets.size() > sweepSize.get()) {
            long nowNanos = System.nanoTime();
            buckets.values().removeIf(bucket -> bucket.isFull(nowNanos));
            sweepSize.set(SWEEP_SIZE_MIN + 2 * buckets.size());
        }
    }
}
