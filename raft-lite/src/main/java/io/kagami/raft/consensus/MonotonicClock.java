package io.kagami.raft.consensus;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.LongSupplier;

/** Presents the injected clock to MicroRaft, which reads time 0 as a heartbeat and so needs a clock that starts well above its timeout. */
final class MonotonicClock extends Clock {
    private static final long START_MS = 3_600_000;

    private final LongSupplier clockMs;
    private long originMs;

    MonotonicClock(LongSupplier clockMs) {
        this.clockMs = clockMs;
        this.originMs = clockMs.getAsLong();
    }

    void skip(long ms) {
        originMs -= ms;
    }

    @Override
    public long millis() {
        return clockMs.getAsLong() - originMs + START_MS;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
        throw new UnsupportedOperationException("a monotonic clock has no time zone");
    }
}
