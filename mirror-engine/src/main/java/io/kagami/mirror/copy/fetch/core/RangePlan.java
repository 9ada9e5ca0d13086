package io.kagami.mirror.copy.fetch.core;

import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Splits one partition's backlog into offset ranges that are fetched concurrently, and returns them in offset order. The gap behind a range that came short
 * becomes a range of its own. Not thread-safe.
 *
 * @param <T> the data of a received range
 */
public final class RangePlan<T> {
    /** The end offset of a range that may reach the high watermark, wherever that is by then. Nothing is planned behind it. */
    private static final long OPEN = Long.MAX_VALUE;

    /** A gap that this many estimates have failed to close gets a request of the full size. */
    private static final int GAP_ESTIMATES_MAX = 3;

    /**
     * A range to request.
     *
     * @param endOffset where it is expected to end
     * @param unblocks whether received ranges wait for it, so that it frees memory
     * @param gapEstimate whether it fills a gap with a size that is only an estimate
     */
    public record Range(
            long offset, long endOffset, int bytesMax, int expectedBytes, boolean unblocks, boolean gapEstimate) {}

    /** The attempts to close the gap before a received range, and the density that the last one found. */
    private record Gap(int estimates, LogDensity density) {
        static final Gap UNTRIED = new Gap(0, LogDensity.UNKNOWN);
    }

    /** {@code span} and {@code data} are null until the range is received. */
    private record Entry<T>(Range range, BatchSpan span, T data, Gap before) {}

    private final NavigableMap<Long, Entry<T>> entries = new TreeMap<>();

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /**
     * The lowest range that is neither requested nor received.
     *
     * @param sequential whether a range may start only where the log or a received range ends
     */
    public Optional<Range> next(
            long logEndOffset, long highWatermark, int bytesMax, LogDensity density, boolean sequential) {
        long cursor = logEndOffset;
        boolean exact = true;
        boolean first = true;
        for (Entry<T> entry : entries.values()) {
            BatchSpan span = entry.span();
            if (span != null && exact && cursor < span.startOffset()) {
                return Optional.of(fill(cursor, span.startOffset(), entry.before(), bytesMax, density, first));
            }
            cursor = Math.max(
                    exact ? cursor : logEndOffset, span == null ? entry.range().endOffset() : span.endOffset());
            exact = span != null;
            first = false;
        }
        if (cursor >= highWatermark || (sequential && !entries.isEmpty())) {
            return Optional.empty();
        }
        long offsets = density.offsetsIn(bytesMax);
        if (highWatermark - cursor <= offsets) {
            int expected = Math.min(bytesMax, density.bytesOf(highWatermark - cursor));
            return Optional.of(new Range(cursor, OPEN, bytesMax, expected, false, false));
        }
        int bytes = Math.min(bytesMax, sequential ? density.bytesOf(offsets) : density.bytesWithin(offsets));
        return Optional.of(new Range(cursor, density.measured() ? cursor + offsets : OPEN, bytes, bytes, false, false));
    }

    private static Range fill(long offset, long endOffset, Gap gap, int bytesMax, LogDensity usual, boolean unblocks) {
        LogDensity density = gap.estimates() == 0 ? usual : gap.density();
        long offsets = Math.min(endOffset - offset, density.offsetsIn(bytesMax));
        int expected = Math.min(bytesMax, density.bytesOf(offsets));
        boolean closes = offset + offsets == endOffset;
        int limit;
        if (closes && gap.estimates() >= GAP_ESTIMATES_MAX && endOffset - offset > 1) {
            limit = bytesMax;
        } else if (offsets < 1.5 * density.offsetsPerBatch()) {
            // A limit of one byte yields exactly one batch, without a partial one after it.
            limit = 1;
        } else {
            limit = expected;
        }
        return new Range(offset, offset + offsets, limit, expected, unblocks, closes || limit == 1);
    }

    public void requested(Range range) {
        entries.put(range.offset(), new Entry<>(range, null, null, Gap.UNTRIED));
    }

    /** The range returned nothing, and is planned again. */
    public void missed(Range range) {
        entries.remove(range.offset());
    }

    /**
     * Requires that the span ends above the range's offset.
     *
     * @param density of this range alone
     */
    public void received(Range range, BatchSpan span, LogDensity density, T data) {
        entries.put(range.offset(), new Entry<>(range, span, data, Gap.UNTRIED));
        Long nextOffset = entries.higherKey(range.offset());
        if (nextOffset != null) {
            Entry<T> next = entries.get(nextOffset);
            Gap gap = new Gap(next.before().estimates() + (range.gapEstimate() ? 1 : 0), density);
            entries.put(nextOffset, new Entry<>(next.range(), next.span(), next.data(), gap));
        }
    }

    /** Removes the lowest range if it is received and the log has reached it. */
    public Optional<T> poll(long logEndOffset) {
        Entry<T> first = entries.isEmpty() ? null : entries.firstEntry().getValue();
        if (first == null || first.span() == null || first.span().startOffset() > logEndOffset) {
            return Optional.empty();
        }
        entries.pollFirstEntry();
        return Optional.of(first.data());
    }

    /** Removes all ranges, and returns the data of the received ones. */
    public List<T> clear() {
        List<T> data = entries.values().stream()
                .map(Entry::data)
                .filter(Objects::nonNull)
                .toList();
        entries.clear();
        return data;
    }
}
