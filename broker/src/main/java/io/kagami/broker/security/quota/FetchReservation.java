package io.kagami.broker.security.quota;

import io.kagami.broker.security.core.QuotaType.Limit;
import java.util.concurrent.TimeUnit;

/**
 * One connection's place in the queue for a fetch quota. Records that are withheld are charged at once, and the connection may fetch as many bytes
 * when the debt before them is repaid. Connections that share a quota therefore take turns, and none starves.
 */
final class FetchReservation {
    /** Whether the records are sent, and for how long the connection then pauses. */
    record Decision(boolean send, int throttleMs) {}

    private final QuotaBuckets buckets;
    /** Null while nothing is reserved. */
    private Limit limit;

    private int bytes;
    private long dueNanos;

    FetchReservation(QuotaBuckets buckets) {
        this.buckets = buckets;
    }

    /** What a fetch should read at most. A full-size response under a small quota would be followed by minutes of silence. */
    int bytesMax(Limit wanted) {
        return (int) Math.min(wanted.equals(limit) ? bytes : Integer.MAX_VALUE, wanted.perSecond());
    }

    /** Charges the records that a fetch has found. */
    Decision decide(Limit wanted, int foundBytes) {
        if (wanted.equals(limit) && foundBytes <= bytes && buckets.nowNanos() - dueNanos >= 0) {
            limit = null;
            return new Decision(
                    true, buckets.charge(wanted, (long) foundBytes - bytes).afterMs());
        }
        cancel();
        QuotaBuckets.Debt debt = buckets.charge(wanted, foundBytes);
        if (debt.beforeMs() == 0) {
            return new Decision(true, debt.afterMs());
        }
        limit = wanted;
        bytes = foundBytes;
        dueNanos = buckets.nowNanos() + TimeUnit.MILLISECONDS.toNanos(debt.beforeMs());
        return new Decision(false, debt.beforeMs());
    }

    /** Refunds records that were never sent. */
    void cancel() {
        if (limit != null) {
            buckets.charge(limit, -bytes);
            limit = null;
        }
    }
}
