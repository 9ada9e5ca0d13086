package io.kagami.mirror.inspect.core;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;

/** Decides whether one partition can fail over now within an acceptable lag. */
public final class FailoverLag {
    private FailoverLag() {}

    /**
     * For how long the destination has lacked records of the source, or -1 if that is not known.
     *
     * @param lag in records, or -1 if the source's end offset is not current
     * @param caughtUpAtMs when the destination last had every record, or -1
     * @param pollMs how old the measurement of an idle partition normally gets; an older one may hide records of a source that hangs
     */
    public static long lagMs(long lag, long caughtUpAtMs, long nowMs, long pollMs) {
        if (lag < 0) {
            return -1;
        }
        if (lag == 0 && nowMs - caughtUpAtMs <= pollMs) {
            return 0;
        }
        return caughtUpAtMs < 0 ? -1 : Math.max(1, nowMs - caughtUpAtMs);
    }

    /** Why the lag is not acceptable. The notice has no figures, so that partitions can share it. */
    public static Optional<Notice> problem(long lag, long lagMs, long maxLagMs) {
        if (lag < 0) {
            return Optional.of(StatusCode.LAG_UNKNOWN.of());
        }
        if (lagMs < 0) {
            return Optional.of(StatusCode.NOT_CAUGHT_UP.of());
        }
        return lagMs > maxLagMs ? Optional.of(StatusCode.LAG_TOO_HIGH.of()) : Optional.empty();
    }
}
