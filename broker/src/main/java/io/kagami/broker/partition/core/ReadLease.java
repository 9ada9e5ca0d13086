package io.kagami.broker.partition.core;

import java.time.Duration;

/**
 * A follower's permission to serve consumers (KIP-392). The follower holds it while its leader keeps responding in one leader epoch, and
 * its own high watermark equals the one that the leader sent last. Thread-safe.
 *
 * <p>Times are values of a clock that keeps running while the process is paused.
 */
public final class ReadLease {
    /** The {@link #offer} of a follower that serves no consumer. It is the default of the field in Fetch, so earlier releases send it too. */
    public static final long NO_OFFER = Long.MAX_VALUE;

    /** The {@link #offer} of a follower that needs the leader's high watermark first. */
    public static final long UNCONFIRMED = -1;

    private static final long MARGIN_MS = 1_000;
    private static final long SUSPENSION_NANOS = Duration.ofSeconds(30).toNanos();

    private record Confirmation(int leaderEpoch, long offer) {}

    /** Renews the leases of all partitions of one fetch session at once. */
    public static final class Renewal {
        private static final Renewal NEVER = new Renewal();

        private volatile Long expiresNanos;

        /** The leader has responded to a fetch that was sent at this time, if only by omitting the unchanged partitions. */
        public void renew(long sentNanos, int fetchWaitMaxMs) {
            expiresNanos =
                    sentNanos + Duration.ofMillis(durationMs(fetchWaitMaxMs)).toNanos();
        }
    }

    private volatile Confirmation confirmation;
    private volatile Renewal renewal = Renewal.NEVER;
    private volatile Long suspendedNanos;

    /** How long after a follower's last fetch its leader still sends consumers to it. The lease lasts twice as long, so none is sent back. */
    public static long recentMs(int fetchWaitMaxMs) {
        return fetchWaitMaxMs + MARGIN_MS;
    }

    /** After this long without a fetch, a leader and its follower count as cut off from each other. */
    public static long durationMs(int fetchWaitMaxMs) {
        return 2 * recentMs(fetchWaitMaxMs);
    }

    /** Whether a follower that made this offer is serving consumers. */
    public static boolean isServing(long offer) {
        return offer != NO_OFFER && offer != UNCONFIRMED;
    }

    /** The follower has applied a response that found no divergence. */
    public void confirm(int leaderEpoch, long leaderHighWatermark, long ownHighWatermark) {
        confirmation =
                new Confirmation(leaderEpoch, ownHighWatermark == leaderHighWatermark ? leaderHighWatermark : NO_OFFER);
    }

    /** Whether the log is known to be a prefix of the leader's in this epoch. */
    public boolean isConfirmed(int leaderEpoch) {
        Confirmation last = confirmation;
        return last != null && last.leaderEpoch() == leaderEpoch;
    }

    /** The leader has responded to a request that put the partition into the session. */
    public synchronized void join(Renewal session) {
        renewal = session;
    }

    /** The partition has left the session. The lease keeps its remaining time. */
    public synchronized void leave(Renewal session) {
        if (renewal == session) {
            Renewal last = new Renewal();
            last.expiresNanos = session.expiresNanos;
            renewal = last;
        }
    }

    /** The log may no longer be a prefix of the leader's. */
    public void revoke() {
        confirmation = null;
    }

    /** A read has failed. The consumers stay with the leader for a while, instead of being sent back to the same failure. */
    public void suspend(long nowNanos) {
        suspendedNanos = nowNanos;
    }

    /** What the follower sends as its high watermark. The leader responds at once if its own is higher (KIP-1166). */
    public long offer(int leaderEpoch, long nowNanos) {
        Long suspended = suspendedNanos;
        if (suspended != null && nowNanos - suspended < SUSPENSION_NANOS) {
            return NO_OFFER;
        }
        Confirmation last = confirmation;
        return last != null && last.leaderEpoch() == leaderEpoch ? last.offer() : UNCONFIRMED;
    }

    public synchronized boolean isHeld(int leaderEpoch, long nowNanos) {
        return hasTimeLeft(nowNanos) && isServing(offer(leaderEpoch, nowNanos));
    }

    /** Whether a leader has responded recently, in whatever epoch. */
    public synchronized boolean hasTimeLeft(long nowNanos) {
        Long expires = renewal.expiresNanos;
        return expires != null && nowNanos - expires < 0;
    }
}
