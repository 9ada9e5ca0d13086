package io.kagami.log;

import io.kagami.log.core.Pause;
import java.util.HashMap;
import java.util.Map;

/**
 * When a log that is offline is tried again: at once, then after pauses that double, and end at {@link #PAUSE_MAX_MS} when the disk is to
 * blame, so that a log is back soon after its disk is; damaged bytes do not heal by themselves and are looked at less and less often.
 * Thread-safe, because logs are recovered in parallel.
 */
final class Retries {
    static final long PAUSE_MAX_MS = 12_000;
    static final long DAMAGED_PAUSE_MAX_MS = 600_000;

    private static final long PAUSE_MIN_MS = 3_000;

    /** A log that stayed online this long begins anew. */
    private static final long FORGOTTEN_AFTER_MS = 60_000;

    private final Map<LogName, Attempt> attempts = new HashMap<>();
    private int pruneAtSize;

    private record Attempt(Pause pause, long pauseMs) {
        boolean isForgotten(long nowMs) {
            return nowMs > pause.untilMs() + FORGOTTEN_AFTER_MS;
        }
    }

    synchronized boolean due(LogName name, long nowMs) {
        Attempt last = attempts.get(name);
        return last == null || last.pause().isOver(nowMs);
    }

    /** One was made now. */
    synchronized void made(LogName name, boolean damaged, long nowMs) {
        if (attempts.size() >= pruneAtSize) {
            attempts.values().removeIf(each -> each.isForgotten(nowMs));
            pruneAtSize = 2 * attempts.size();
        }
        Attempt last = attempts.get(name);
        long doubled = last == null || last.isForgotten(nowMs) ? PAUSE_MIN_MS : 2 * last.pauseMs();
        long pause = Math.min(damaged ? DAMAGED_PAUSE_MAX_MS : PAUSE_MAX_MS, doubled);
        attempts.put(name, new Attempt(Pause.of(nowMs, pause), pause));
    }
}
