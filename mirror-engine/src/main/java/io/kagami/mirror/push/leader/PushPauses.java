package io.kagami.mirror.push.leader;

import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.MirrorExecutor;

/**
 * Why a pushed partition must wait before its next round: a write without a response can still land on the target, or the last attempt has just failed.
 * Used on the mirror's loop only.
 */
final class PushPauses {
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5_000;

    private final MirrorExecutor loop;

    /** Until when a write of the previous leader can land, unless that has released the partition. */
    private long inheritedFenceMs;

    private long fenceMs = Long.MIN_VALUE;
    private long retryAtMs = Long.MIN_VALUE;
    private int retries;

    PushPauses(MirrorExecutor loop) {
        this.loop = loop;
        this.inheritedFenceMs = loop.elapsedMs() + PushProgress.FENCE_MS;
    }

    /** The previous leader has declared that none of its writes is in flight. */
    void onReleased() {
        inheritedFenceMs = Long.MIN_VALUE;
    }

    void onUnanswered() {
        fenceMs = loop.elapsedMs() + PushProgress.FENCE_MS;
    }

    boolean isFenced() {
        return Math.max(fenceMs, inheritedFenceMs) > loop.elapsedMs();
    }

    /** Returns the time until the next attempt. */
    long backOff() {
        long delayMs = RetryPolicy.backoffMs(++retries, RETRY_INITIAL_MS, RETRY_MAX_MS, loop.jitter());
        retryAtMs = loop.elapsedMs() + delayMs;
        return delayMs;
    }

    boolean isBackingOff() {
        return loop.elapsedMs() < retryAtMs;
    }

    /** Whether an attempt has failed since the last success. */
    boolean hasRetried() {
        return retries > 0;
    }

    void onSuccess() {
        retries = 0;
    }
}
