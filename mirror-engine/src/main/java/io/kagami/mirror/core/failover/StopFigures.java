package io.kagami.mirror.core.failover;

import io.kagami.mirror.core.LastPosition;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.util.List;

/**
 * What was known of a partition's source when its fetcher was removed. If its leader knew nothing, the last {@code LagSample} applies.
 *
 * @param sourceEnd last known high watermark of the source, -1 when unknown
 * @param measuredAtMs when that was, -1 when never
 * @param hadAllAtMs when the mirror last had everything, -1 when it never did or that is not known
 * @param bytesPerOffset average of the local log, -1 when it is empty
 * @param silent the partition was to be fetched, and its leader at the source did not answer
 */
public record StopFigures(long sourceEnd, long measuredAtMs, long hadAllAtMs, double bytesPerOffset, boolean silent) {
    public static final StopFigures UNKNOWN = new StopFigures(-1, -1, -1, -1, false);

    /** These figures, for a source that is known to have reached the offset. */
    public StopFigures atLeast(long offset) {
        return offset <= sourceEnd ? this : new StopFigures(offset, -1, -1, bytesPerOffset, silent);
    }

    /** These figures, after a failover to a cut of this time has dropped later transactions. */
    public StopFigures cutAt(long atMs) {
        return new StopFigures(sourceEnd, measuredAtMs, Math.min(hadAllAtMs, atMs), bytesPerOffset, silent);
    }

    /**
     * The partition's part of a receipt.
     *
     * @param position of this stop, or null when it is not known
     * @param endOffset after the stop, -1 when not known
     * @param sourceSeen whether this mirror ever met its source
     * @param trouble what could not be found out, or null
     */
    public PartitionReceipt receipt(
            int partition,
            LastPosition position,
            long lastTimestampMs,
            long endOffset,
            List<AbortedTransaction> aborted,
            boolean sourceSeen,
            String trouble,
            LeftOut leftOut) {
        long end = position == null ? -1 : position.endOffset();
        long stoppedAtMs = position == null ? -1 : position.stoppedAtMs();
        long records = sourceEnd < 0 || end < 0 ? -1 : Math.max(0, sourceEnd - end);
        long bytes = records <= 0 ? records : bytesPerOffset < 0 ? -1 : Math.round(records * bytesPerOffset);
        return new PartitionReceipt(
                partition,
                position == null ? -1 : position.epoch(),
                end,
                lastTimestampMs,
                endOffset,
                sourceEnd,
                ageMs(measuredAtMs, stoppedAtMs),
                records,
                bytes,
                ageMs(hadAllAtMs, stoppedAtMs),
                silent,
                aborted,
                remark(position, sourceSeen, trouble),
                leftOut);
    }

    private static long ageMs(long atMs, long nowMs) {
        return atMs < 0 || nowMs < 0 ? -1 : Math.max(0, nowMs - atMs);
    }

    private String remark(LastPosition position, boolean sourceSeen, String trouble) {
        String text = null;
        if (!sourceSeen) {
            text = "the mirror never reached the source";
        } else if (position == null) {
            text = "the last mirrored offset is unknown";
        } else if (sourceEnd < 0) {
            text =
                    "the source end offset is unknown: the partition was paused, failed or not yet fetched, or its leader changed or restarted";
        } else if (measuredAtMs > position.stoppedAtMs()) {
            text = "the source end offset was measured after the stop";
        }
        return text == null ? trouble : trouble == null ? text : text + "; " + trouble;
    }
}
