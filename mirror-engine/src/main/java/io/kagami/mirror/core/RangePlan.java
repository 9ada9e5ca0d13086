package io.kagami.mirror.core;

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

    /**
     * A range to request.
     *
     * @param endOffset where it is expected to end
     * @param unblocks whether received ranges wait for it, so that it frees memory
     */
    public record Range(long offset, long endOffset, int bytesMax, int expectedBytes, boolean unblocks) {}

    /** {@code span} and {@code data} are null until the range is received. */
    private record Entry<T>(Range range, BatchSpan span, T data) {}

    private final NavigableMap<Long, Entry<T>> entries = new TreeMap<>();

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** The lowest range that is neither requested nor received. */
    public Optional<Range> next(long logEndOffset, long highWatermark, int bytesMax, LogDensity density) {
        long cursor = logEndOffset;
        boolean exact = true;
        boolean first = true;
        for (Entry<T> entry : entries.values()) {
            BatchSpan span = entry.span();
            if (span != null && exact && cursor < span.startOffset()) {
                long offsets = Math.min(span.startOffset() - cursor, density.offsetsIn(bytesMax));
                int bytes = Math.min(
                        bytesMax,
                        density.bytesOf(
                                offsets)); // A limit of one byte yields exactly one batch, without a partial one after
                // it.
                return Optional.of(new Range(
                        cursor, cursor + offsets, offsets < 1.5 * density.offsetsPerBatch() ? 1 : bytes, bytes, first));
            }
            cursor = Math.max(
                    exact ? cursor : logEndOffset, span == null ? entry.range().endOffset() : span.endOffset());
            exact = span != null;
            first = false;
        }
        if (cursor >= highWatermark) {
            return Optional.empty();
        }
        long offsets = density.offsetsIn(bytesMax);
        if (highWatermark - cursor <= offsets) {
            return Optional.of(new Range(
                    cursor, OPEN, bytesMax, Math.min(bytesMax, density.bytesOf(highWatermark - cursor)), false));
        }
        int bytes = Math.min(bytesMax, density.bytesWithin(offsets));
        return Optional.of(new Range(cursor, density.measured() ? cursor + offsets : OPEN, bytes, bytes, false));
    }

    public void requested(Range range) {
        entries.put(range.offset(), new Entry<>(range, null, null));
    }

    /** The range returned nothing, and is planned again. */
    public void missed(Range range) {
        entries.remove(range.offset());
    }

    /** Requires that the span ends above the range's offset. */
    public void received(Range range, BatchSpan span, T data) {
        entries.put(range.offset(), new Entry<>(range, span, data));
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
