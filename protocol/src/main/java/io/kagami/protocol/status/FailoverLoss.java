package io.kagami.protocol.status;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * What a failover has left on the source, or would leave now.
 *
 * @param stoppedAtMs -1 before the failover
 * @param records the offsets that are known to be missing on the destination. They are no bound on the lost records: an offset can hold a
 *     marker or work that a job computes again, and one missing marker loses a whole transaction.
 * @param exact false if the source may have had more
 * @param windowMs every missing record was committed within this time before the failover, or before now; -1 if unknown
 * @param aborted the open transactions that the failover has aborted, counted in each partition
 */
public record FailoverLoss(long stoppedAtMs, boolean drained, long records, boolean exact, long windowMs, int aborted) {
    public static final FailoverLoss UNKNOWN = new FailoverLoss(-1, false, 0, false, -1, 0);

    /** An older end offset may hide records of a source that hangs, or of a paused topic. */
    public static final long CURRENT_MS = 10_000;

    /**
     * The loss of one partition, from the fields of its receipt.
     *
     * @param recordsBehind -1 if unknown
     * @param truncatedOffsets these are missing even if the source's end offset is unknown
     */
    public static FailoverLoss ofReceipt(
            long stoppedAtMs,
            boolean drained,
            long recordsBehind,
            long truncatedOffsets,
            boolean sourceSilent,
            long sourceEndAgeMs,
            long msBehind,
            int aborted) {
        boolean exact = recordsBehind >= 0 && !sourceSilent && (drained || sourceEndAgeMs <= CURRENT_MS);
        return new FailoverLoss(
                stoppedAtMs, drained, Math.max(truncatedOffsets, recordsBehind), exact, msBehind, aborted);
    }

    /**
     * Widens the forecast of an ordinary failover to that of one that goes back to a cut.
     *
     * @param truncatedOffsets -1 if unknown
     */
    public FailoverLoss atCut(long cutAgeMs, long truncatedOffsets) {
        return new FailoverLoss(
                -1,
                false,
                records + Math.max(0, truncatedOffsets),
                exact && truncatedOffsets >= 0,
                windowMs < 0 ? -1 : Math.max(windowMs, cutAgeMs),
                0);
    }

    /** The loss of both partitions or topics together. It has the later time and the longer window; each window ends at its own failover. */
    public FailoverLoss plus(FailoverLoss other) {
        return new FailoverLoss(
                Math.max(stoppedAtMs, other.stoppedAtMs),
                drained && other.drained,
                records + Math.min(other.records, Long.MAX_VALUE - records),
                exact && other.exact,
                windowMs < 0 || other.windowMs < 0 ? -1 : Math.max(windowMs, other.windowMs),
                aborted + other.aborted);
    }

    private boolean isCompleteDrain() {
        return drained && exact && records == 0;
    }

    /**
     * The time from which records can be missing; empty before the failover, after complete drains, or if unknown.
     *
     * @param byTopic not their total, because the topics may have failed over at different times
     */
    public static Optional<Instant> missingSince(Collection<FailoverLoss> byTopic) {
        List<FailoverLoss> losses =
                byTopic.stream().filter(loss -> !loss.isCompleteDrain()).toList();
        if (losses.stream().anyMatch(loss -> loss.stoppedAtMs < 0 || loss.windowMs < 0)) {
            return Optional.empty();
        }
        return losses.stream()
                .map(loss ->
                        Instant.ofEpochMilli(loss.stoppedAtMs - loss.windowMs).truncatedTo(ChronoUnit.SECONDS))
                .min(Instant::compareTo);
    }
}
