package io.kagami.broker.security.quota;

import io.kagami.broker.network.QuotaAccount;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import io.kagami.broker.security.quota.QuotaBuckets.Debt;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies quotas to the requests of one connection, on its I/O thread.
 *
 * <p>As in KIP-219, a response carries the throttle time and the connection then pauses. A client could avoid that pause with another connection,
 * so a request also waits for the debt that it finds, and a fetch gets no records until its turn.
 */
final class ConnectionQuotas implements QuotaAccount {
    /**
     * The longest wait of a Produce request on a connection that has paused after its previous one. It is well below the request timeouts of
     * clients. The rate still holds, because the connection pauses for the whole debt again.
     */
    static final int REPEATED_WAIT_MS_MAX = 10_000;

    /** Records with acks=0 from a connection that has ended before its first turn are appended up to this debt. */
    static final int UNACKNOWLEDGED_DEBT_MS_MAX = 30_000;

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuotas.class);

    /** The compacted limits of one request, each null if none applies. */
    record Limits(Limit produce, Limit fetch, Limit request) {}

    private final Session session;
    private final QuotaBuckets buckets;
    private final Handler next;
    private final ObjIntConsumer<QuotaType> throttled;
    private final FetchReservation reservation;
    private IntPredicate fetchQuota = UNLIMITED;
    /** The limits under which the connection has last had a request handled. */
    private Limit admittedProduce;

    private Limit admittedRequest;
    private boolean discarding;

    /** @param throttled counts the milliseconds for which a quota holds a client back */
    ConnectionQuotas(Session session, QuotaBuckets buckets, Handler next, ObjIntConsumer<QuotaType> throttled) {
        this.session = session;
        this.buckets = buckets;
        this.next = next;
        this.throttled = throttled;
        this.reservation = new FetchReservation(buckets);
    }

    CompletionStage<ApiMessage> handle(Request request, Limits limits) {
        Debt produced = limits.produce() == null
                ? new Debt(0, 0)
                : buckets.charge(limits.produce(), request.frame().writerIndex());
        int produceWaitMs = limits.produce() != null && limits.produce().equals(admittedProduce)
                ? Math.min(produced.beforeMs(), REPEATED_WAIT_MS_MAX)
                : produced.beforeMs();
        int requestWaitMs = limits.request() == null || limits.request().equals(admittedRequest)
                ? 0
                : buckets.charge(limits.request(), 0).beforeMs();
        int waitMs = Math.max(produceWaitMs, requestWaitMs);
        if (waitMs == 0) {
            return start(request, limits, produced.afterMs());
        }
        if (session.closed()) {
            return afterDisconnect(request, limits, waitMs);
        }
        throttled.accept(QuotaType.PRODUCE, produceWaitMs);
        throttled.accept(QuotaType.REQUEST, requestWaitMs);
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletionStage<ApiMessage> response = turn.thenCompose(due -> session.closed()
                ? afterDisconnect(request, limits, waitMs)
                : start(request, limits, charge(limits.produce(), 0)));
        session.defer(waitMs, () -> turn.complete(null));
        return response;
    }

    /** A client repeats a request that got no response. One with acks=0 does not, so its records are kept unless that would void the quota. */
    private CompletionStage<ApiMessage> afterDisconnect(Request request, Limits limits, int waitMs) {
        if (request.body() instanceof ProduceRequestData produce && produce.acks() == 0 && !discarding) {
            if (limits.produce() == null
                    || limits.produce().equals(admittedProduce)
                    || waitMs <= UNACKNOWLEDGED_DEBT_MS_MAX) {
                return next.handle(request, session);
            }
            discarding = true;
            LOG.warn(
                    "Discarding records that {} sent with acks=0 before it disconnected, because it is {} ms over its quota."
                            + " Raise producer_byte_rate, or produce with acks=1 or acks=all",
                    session,
                    waitMs);
        }
        charge(limits.produce(), -request.frame().writerIndex());
        return CompletableFuture.completedFuture(null);
    }

    private CompletionStage<ApiMessage> start(Request request, Limits limits, int produceDebtMs) {
        if (limits.produce() != null) {
            admittedProduce = limits.produce();
        }
        admittedRequest = limits.request();
        int produceMs = pause(QuotaType.PRODUCE, produceDebtMs);
        Fetch fetch = limits.fetch() == null ? null : new Fetch(request, limits.fetch());
        long startNanos = buckets.nowNanos();
        CompletionStage<ApiMessage> handled;
        fetchQuota = fetch == null ? UNLIMITED : fetch;
        try {
            handled = next.handle(request, session);
        } finally {
            fetchQuota = UNLIMITED;
        }
        int requestMs = pause(QuotaType.REQUEST, charge(limits.request(), buckets.nowNanos() - startNanos));
        return handled.thenApply(response -> {
            int fetchMs = fetch == null ? 0 : pause(QuotaType.FETCH, fetch.finish(response));
            int throttleMs = Math.max(requestMs, Math.max(produceMs, fetchMs));
            if (throttleMs > 0 && response != null) {
                ThrottleTime.set(response, request.version(), throttleMs);
            }
            return response;
        });
    }

    /** Returns the debt in milliseconds, or 0 without a limit. */
    private int charge(Limit limit, long amount) {
        return limit == null ? 0 : buckets.charge(limit, amount).afterMs();
    }

    private int pause(QuotaType type, int ms) {
        if (ms > 0) {
            session.throttle(ms);
            throttled.accept(type, ms);
        }
        return ms;
    }

    @Override
    public IntPredicate fetchQuota() {
        return fetchQuota;
    }

    @Override
    public void close() {
        reservation.cancel();
    }

    /** One Fetch or ShareFetch request. It is judged when it completes, because many can wait for the same records. */
    private final class Fetch implements IntPredicate {
        private final Limit limit;
        private final short version;
        private FetchReservation.Decision decision = new FetchReservation.Decision(true, 0);
        private int sentBytes;

        Fetch(Request request, Limit limit) {
            this.limit = limit;
            this.version = request.version();
            if (request.body() instanceof FetchRequestData body) {
                body.setMaxBytes(Math.min(body.maxBytes(), reservation.bytesMax(limit)));
            } else if (request.body() instanceof ShareFetchRequestData body) {
                body.setMaxBytes(Math.min(body.maxBytes(), reservation.bytesMax(limit)));
            }
        }

        @Override
        public boolean test(int foundBytes) {
            if (session.closed()) {
                return false;
            }
            decision = reservation.decide(limit, foundBytes);
            sentBytes += decision.send() ? foundBytes : 0;
            return decision.send();
        }

        /** Charges the rest of the response, and returns the throttle time. */
        int finish(ApiMessage response) {
            int debtMs = charge(limit, (long) response.size(new ObjectSerializationCache(), version) - sentBytes);
            return decision.send() ? Math.max(decision.throttleMs(), debtMs) : decision.throttleMs();
        }
    }
}
