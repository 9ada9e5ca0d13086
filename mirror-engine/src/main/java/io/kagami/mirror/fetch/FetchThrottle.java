package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.ByteRate;

/** The two throttles that a mirror's fetches obey: its own {@code throttle.rate}, and the broker's for all mirrors. Used on the mirror's loop only. */
final class FetchThrottle {
    static final String OWN_THROTTLE = "throttled by throttle.rate or mirror.replication.throttled.rate";
    static final String SOURCE_QUOTA = "throttled by a source quota";
    /** How long fetches pause to leave the source's quota to a batch comparison. */
    static final int YIELD_MS = 100;
    /** Limits any pause, so that a wrong throttle time cannot stall a mirror. */
    static final int PAUSE_MAX_MS = 60_000;

    private final MirrorContext mirror;
    private final FlightBudget budget;
    private final ByteRate rate;

    FetchThrottle(MirrorContext mirror, FlightBudget budget) {
        this.mirror = mirror;
        this.budget = budget;
        this.rate = new ByteRate(mirror.config().bytesPerSecond());
    }

    void configured() {
        rate.change(mirror.config().bytesPerSecond());
    }

    long bytesPerSecond() {
        return Math.min(rate.burst(), budget.burst());
    }

    /** How long the next request must wait. */
    long delayMs() {
        long nowMs = mirror.executor().elapsedMs();
        return Math.max(rate.delayMs(nowMs), budget.delayMs(nowMs));
    }

    void spend(int bytes) {
        long nowMs = mirror.executor().elapsedMs();
        rate.spend(bytes, nowMs);
        budget.received(bytes, nowMs);
    }
}
