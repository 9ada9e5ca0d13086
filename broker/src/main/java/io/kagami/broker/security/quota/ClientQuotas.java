package io.kagami.broker.security.quota;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Platform;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Finds the quotas that apply to a request, and passes it to the {@link ConnectionQuotas} of its connection if there are any. */
public final class ClientQuotas implements Handler {
    private final Handler next;
    private final Supplier<SecurityState> state;
    private final QuotaBuckets buckets;
    private final Map<QuotaType, Counter> throttleSeconds = new EnumMap<>(QuotaType.class);

    public ClientQuotas(Handler next, Supplier<SecurityState> state, MeterRegistry registry) {
        this(next, state, registry, Platform::nanoTime);
    }

    ClientQuotas(Handler next, Supplier<SecurityState> state, MeterRegistry registry, LongSupplier nanos) {
        this.next = next;
        this.state = state;
        this.buckets = new QuotaBuckets(nanos);
        for (QuotaType type : List.of(QuotaType.PRODUCE, QuotaType.FETCH, QuotaType.REQUEST)) {
            throttleSeconds.put(type, throttleSeconds(type, registry));
        }
    }

    static Counter throttleSeconds(QuotaType type, MeterRegistry registry) {
        return Counter.builder("kagami.client.throttle")
                .baseUnit("seconds")
                .tag("quota", type.key())
                .register(registry);
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        Map<QuotaEntity, Map<String, String>> quotas = state.get().quotas();
        if (quotas.isEmpty() || session.isBroker() || request.api().key() == ApiKeys.API_VERSIONS.id) {
            return next.handle(request, session);
        }
        String clientId = Objects.requireNonNullElse(request.header().clientId(), "");
        Function<QuotaType, QuotaType.Limit> limit = type -> type.limit(quotas, session.user(), clientId)
                .map(QuotaBuckets::compact)
                .orElse(null);
        ConnectionQuotas.Limits limits = new ConnectionQuotas.Limits(
                request.body() instanceof ProduceRequestData ? limit.apply(QuotaType.PRODUCE) : null,
                request.body() instanceof FetchRequestData || request.body() instanceof ShareFetchRequestData
                        ? limit.apply(QuotaType.FETCH)
                        : null,
                limit.apply(QuotaType.REQUEST));
        if (limits.produce() == null && limits.fetch() == null && limits.request() == null) {
            return next.handle(request, session);
        }
        return quotasOf(session).handle(request, limits);
    }

    private ConnectionQuotas quotasOf(Session session) {
        if (session.quotaAccount() instanceof ConnectionQuotas known) {
            return known;
        }
        ConnectionQuotas created = new ConnectionQuotas(
                session, buckets, next, (type, ms) -> throttleSeconds.get(type).increment(ms / 1000.0));
        session.quotaAccount(created);
        return created;
    }
}
