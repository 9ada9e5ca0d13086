package io.kagami.broker.bucket.round;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.BucketState;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when a broker begins a round. The last coordinator goes first, unless it has failed, and the others follow at short intervals. This
 * only avoids wasted rounds: the metadata fences concurrent coordinators.
 */
final class Turns {
    private static final long RETRY_MS = 1_000;
    private static final long TURN_MS = 3_000;
    /** A round that takes longer has a hung coordinator. */
    private static final long ROUND_MS_MAX = 150_000;

    private final int self;
    private final long intervalMs;
    private BucketState.Progress seen;
    private List<Integer> active = List.of();
    private long dueMs;
    private final AtomicLong hurriedRound = new AtomicLong();

    Turns(int self, long intervalMs) {
        this.self = self;
        this.intervalMs = intervalMs;
    }

    /** The successor of this round is due at once, unless the round has failed. Any thread. */
    void hurryAfter(long round) {
        hurriedRound.accumulateAndGet(round, Math::max);
    }

    /** Must not be called during this broker's own round. */
    boolean isDue(BucketState.Progress progress, Brokers brokers, long nowMs, long wallMs) {
        List<Integer> nowActive = brokers.active().stream().map(BrokerImage::id).toList();
        int last = progress.coordinator();
        if (!progress.equals(seen)) {
            seen = progress;
            dueMs = nowMs
                    + switch (progress.outcome()) {
                        case RUNNING -> ROUND_MS_MAX;
                        case COMPLETE -> intervalMs - Math.min(intervalMs, Math.max(0, wallMs - progress.completeMs()));
                        // A backlog can end at any moment, so these retries slow down only gradually.
                        case PARTIAL -> Math.min(intervalMs, RETRY_MS / 2 * (progress.misses() + 1));
                        case FAILED ->
                            progress.misses() == 0
                                    ? 0
                                    : Math.min(intervalMs, (RETRY_MS / 2) << Math.min(progress.misses(), 6));
                    };
        }
        boolean retry =
                switch (progress.outcome()) {
                    case RUNNING -> last == self || !brokers.isActive(last) || brokers.epoch(last) > progress.round();
                    case COMPLETE -> false;
                    case PARTIAL, FAILED -> !nowActive.equals(active);
                };
        if (retry) {
            dueMs = Math.min(dueMs, nowMs + RETRY_MS);
        }
        if (progress.storedRound() == progress.round()
                && progress.round() > 0
                && progress.round() == hurriedRound.get()) {
            dueMs = Math.min(dueMs, nowMs);
        }
        active = nowActive;
        if (!active.contains(self)) {
            return false;
        }
        long passed = active.stream()
                .filter(id -> id < last || (id == last && progress.outcome() == BucketState.Outcome.FAILED))
                .count();
        return nowMs - dueMs >= TURN_MS * Math.floorMod(active.indexOf(self) - passed, active.size());
    }
}
