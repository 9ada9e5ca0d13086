package io.kagami.mirror.status;

import io.kagami.protocol.status.Notice;

/**
 * How far a partition has followed its source. An unknown number is -1; times are wall-clock times.
 *
 * @param mirroredEnd the destination's high watermark, or the offset after a quarantined batch that follows it
 * @param lag known only while a live connection confirms the source's end offset
 * @param caughtUpAtMs when a fetch response last showed that the destination's committed log had every record of the source
 * @param responded whether a fetch response has reported the partition since it was assigned to its fetcher
 * @param servedAtMs time of the last response from a broker that serves the partition without an error
 * @param slowedBy the quota or throttle that limits its fetcher, or null
 */
public record FetchStatus(
        long sourceStart,
        SourceEnd sourceEnd,
        long mirroredEnd,
        long lag,
        long caughtUpAtMs,
        long mirroredBytes,
        boolean responded,
        long servedAtMs,
        Notice slowedBy) {
    /** As {@link #caughtUpAtMs}, but it also advances for an idle partition, which fetch responses omit. */
    public long completeAtMs() {
        return lag == 0 ? Math.max(caughtUpAtMs, sourceEnd.measuredAtMs()) : caughtUpAtMs;
    }
}
