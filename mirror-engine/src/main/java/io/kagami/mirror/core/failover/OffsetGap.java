package io.kagami.mirror.core.failover;

import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;

/**
 * The offsets that a failover skips in one partition, so that no offset that a consumer has stored on the source is used again.
 *
 * @param knownEnd the highest end offset of the source or the copy that was known when the failover was admitted
 * @param size counts from that offset, or from the mirrored end if that is higher
 */
public record OffsetGap(long knownEnd, long size, boolean estimated) {
    /** In a request, it asks for an estimate. */
    public static final long AUTO = 0;

    /** In a mirror's configs, it turns off the gap that a failover leaves by default. */
    public static final long NONE = -1;

    public static final long SIZE_MAX = MirrorTopicsRequest.OFFSET_GAP_MAX;

    /** Covers a partition that was idle or slow until the source fell silent. */
    private static final long ESTIMATE_MIN = 10_000;

    /** The same for a gap that nobody has asked for. A failback must fill it in every idle partition. */
    private static final long DEFAULT_MIN = 1_000;

    private static final double RATE_FACTOR = 4;

    /** Is added to the silence, for the records that arrive while the failover runs. */
    private static final long MARGIN_MS = 30_000;

    /**
     * @param peakRate in offsets per second
     * @param silentMs since the source's end offset was last measured
     */
    public static OffsetGap estimate(long knownEnd, double peakRate, long silentMs) {
        return new OffsetGap(knownEnd, Math.max(ESTIMATE_MIN, expectedOffsets(peakRate, silentMs)), true);
    }

    /** As {@link #estimate}, but smaller for an idle partition, and never too large. A negative rate is unknown. */
    public static OffsetGap byDefault(long knownEnd, double peakRate, long silentMs) {
        long size = peakRate < 0 ? ESTIMATE_MIN : Math.max(DEFAULT_MIN, expectedOffsets(peakRate, silentMs));
        return new OffsetGap(knownEnd, Math.min(size, SIZE_MAX), true);
    }

    /** For a source that ends at this offset. It skips only what a cut removes from the log. */
    public static OffsetGap upTo(long sourceEnd) {
        return new OffsetGap(sourceEnd, 0, false);
    }

    private static long expectedOffsets(double peakRate, long silentMs) {
        return Math.round(RATE_FACTOR * peakRate * (Math.max(0, silentMs) + MARGIN_MS) / 1000);
    }

    /** Also leaves room for the records that follow the gap. */
    public boolean isTooLarge() {
        return size > SIZE_MAX || knownEnd > Long.MAX_VALUE - 2 * SIZE_MAX;
    }

    /** The lowest offset that a new record may get. */
    public long endOffset(long mirroredEnd) {
        return Math.max(knownEnd, mirroredEnd) + size;
    }
}
