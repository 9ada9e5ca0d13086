package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.ByteRate;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;

/** The two throttles that a mirror's fetches obey: its own {@code throttle.rate}, and the broker's for all mirrors. Used on the mirror's loop only. */
final class FetchThrottle {
    static final Notice OWN_THROTTLE = StatusCode.MIRROR_THROTTLE.of();
    static final Notice SOURCE_QUOTA = StatusCode.SOURCE_QUOTA.of();
    /** How long fetches pause to leave the source's quota to a batch comparison. */
    static final int YIELD_MS = 100;
    /** Limits any pause, so that a wrong throttle time cannot stall a mirror. */
    static final int PAUSE_MAX_MS = 60_000;

    private final MirrorContext mirror;
    private final FlightBudget budget;
    private final ByteRate rate;
    private double share = 1;

    FetchThrottle(MirrorContext mirror, FlightBudget budget) {
        this.mirror = mirror;
        this.budget = budget;
        this.rate = new ByteRate(mirror.config().bytesPerSecond());
    }

    void configured() {
        long whole = mirror.config().bytesPerSecond();
        rate.change(whole == ByteRate.UNLIMITED || share == 1 ? whole : Math.max(1, (long) (whole * share)));
    }

    /** Sets this node's part of {@code throttle.rate}, and returns whether that has changed. */
    boolean share(double fraction) {
        boolean changed = fraction != share;
        share = fraction;
        return changed;
    }

    long bytesPerSecond() {
        return Math.min(rate.burst(), budget.burst());
    }

    /** The limits under which a request was sent. */
    record Rates(long mirror, long broker) {}

    Rates rates() {
        return new Rates(rate.burst(), budget.burst());
    }

    /** How long the next request of a catch-up must wait. */
    long delayMs() {
        long nowMs = mirror.executor().elapsedMs();
        return Math.max(rate.delayMs(nowMs), budget.delayMs(nowMs));
    }

    /** How long the next request of a fetch session must wait. */
    long sessionDelayMs() {
        long nowMs = mirror.executor().elapsedMs();
        return Math.max(rate.sessionDelayMs(nowMs), budget.sessionDelayMs(nowMs));
    }

    void spend(int bytes, Rates atRequest) {
        long nowMs = mirror.executor().elapsedMs();
        rate.spend(rate.cost(bytes, atRequest.mirror()), nowMs);
        budget.received(budget.cost(bytes, atRequest.broker()), nowMs);
    }

    void spendInSession(int bytes, Rates atRequest) {
        long nowMs = mirror.executor().elapsedMs();
        rate.spendInSession(rate.cost(bytes, atRequest.mirror()), nowMs);
        budget.receivedInSession(budget.cost(bytes, atRequest.broker()), nowMs);
    }

    /** See {@link ByteRate#onBacklogFound}. */
    void onBacklogFound() {
        rate.onBacklogFound();
        budget.onBacklogFound();
    }
}
