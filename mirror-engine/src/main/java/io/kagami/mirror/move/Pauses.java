package io.kagami.mirror.move;

import io.kagami.protocol.platform.Platform;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The clock and the waits of the move's thread. */
final class Pauses {
    private static final long POLL_MS = 20;

    private Pauses() {}

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }

    static long wallMs() {
        return Platform.current().wallClock().millis();
    }

    static void pause(long ms) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
    }

    /** Returns false after the timeout. */
    static boolean until(long timeoutMs, BooleanSupplier condition) {
        long beganMs = nowMs();
        while (!condition.getAsBoolean()) {
            long elapsedMs = nowMs() - beganMs;
            if (elapsedMs >= timeoutMs) {
                return false;
            }
            pause(Math.max(POLL_MS, elapsedMs / 10));
        }
        return true;
    }
}
