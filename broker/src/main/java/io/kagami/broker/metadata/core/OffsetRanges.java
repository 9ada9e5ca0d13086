package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** An immutable set of offsets. Its ranges ascend, and neither touch nor are empty. */
public record OffsetRanges(List<Range> ranges) {
    public static final OffsetRanges NONE = new OffsetRanges(List.of());

    /** @param to exclusive */
    public record Range(long from, long to) {}

    public OffsetRanges {
        ranges = List.copyOf(ranges);
    }

    public static OffsetRanges of(long from, long to) {
        return from < to ? new OffsetRanges(List.of(new Range(from, to))) : NONE;
    }

    public boolean any() {
        return !ranges.isEmpty();
    }

    public boolean contains(long offset) {
        return within(offset, offset + 1).any();
    }

    /** The lowest offset, or Long.MAX_VALUE. */
    public long first() {
        return any() ? ranges.get(0).from : Long.MAX_VALUE;
    }

    /** The offset after the highest one, or 0. */
    public long end() {
        return any() ? ranges.get(ranges.size() - 1).to : 0;
    }

    public OffsetRanges within(long from, long to) {
        return from <= first() && end() <= to
                ? this
                : new OffsetRanges(ranges.stream()
                        .map(range -> new Range(Math.max(from, range.from), Math.min(to, range.to)))
                        .filter(range -> range.from < range.to)
                        .toList());
    }

    public OffsetRanges plus(OffsetRanges other) {
        if (!other.any()) {
            return this;
        }
        List<Range> all = new ArrayList<>(ranges);
        all.addAll(other.ranges);
        all.sort(Comparator.comparingLong(Range::from));
        List<Range> joined = new ArrayList<>();
        for (Range next : all) {
            int last = joined.size() - 1;
            Range touched = last >= 0 && joined.get(last).to >= next.from ? joined.remove(last) : next;
            joined.add(new Range(touched.from, Math.max(touched.to, next.to)));
        }
        return new OffsetRanges(joined);
    }

    public OffsetRanges minus(OffsetRanges other) {
        OffsetRanges rest = this;
        for (Range range : other.ranges) {
            rest = rest.within(0, range.from).plus(rest.within(range.to, Long.MAX_VALUE));
        }
        return rest;
    }

    void write(ByteWriter out) {
        out.list(ranges, range -> out.int64(range.from).int64(range.to));
    }

    static OffsetRanges read(ByteReader in) {
        return NONE.plus(new OffsetRanges(in.list(() -> new Range(in.int64(), in.int64()))));
    }
}
