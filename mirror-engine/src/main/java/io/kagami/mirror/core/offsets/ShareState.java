package io.kagami.mirror.core.offsets;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * What a share group has done with one partition. It is stored and moved as a committed offset: the start offset, with the rest as its metadata.
 * The metadata repeats the start offset, and its ranges count only beside that one, so whatever moves the offset also drops them.
 *
 * @param startOffset all records below it are done
 * @param ranges consecutive from the start offset
 * @param lastEpoch the leader epoch of the batch below {@link #endOffset}, or -1; it shows whether the log was truncated since
 */
public record ShareState(long startOffset, List<Range> ranges, int lastEpoch) {
    /** No more offsets than this are in flight, apart from one last range. A range takes at most a byte per offset, so the metadata fits in a record. */
    public static final int SPAN_MAX = 16_384;

    static final String PREFIX = "kagami.share:";
    private static final int COUNT_MAX = 31;
    private static final int STATE_SHIFT = 5;
    private static final int HAS_LENGTH = 0x80;
    private static final int VARLONG_BYTES_MAX = 10;

    /** The codes are Kafka's. Half of one is stored. */
    public enum Delivery {
        AVAILABLE(0),
        ACKNOWLEDGED(2),
        ARCHIVED(4);

        private final byte code;

        Delivery(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }

        /** A state that is not known to be final counts as available. */
        public static Delivery of(byte code) {
            return code == ACKNOWLEDGED.code ? ACKNOWLEDGED : code == ARCHIVED.code ? ARCHIVED : AVAILABLE;
        }
    }

    /** The offsets from {@code first} to {@code last} inclusive, and how often they were delivered. */
    public record Range(long first, long last, Delivery state, int count) {
        public boolean isDone() {
            return state != Delivery.AVAILABLE;
        }

        public long size() {
            return last - first + 1;
        }
    }

    public static ShareState at(long startOffset) {
        return new ShareState(startOffset, List.of(), -1);
    }

    /** Accepts ranges in any order, and with gaps. The start offset advances over those that are done. Of two that overlap, the lower one counts. */
    public static ShareState of(long startOffset, Collection<Range> ranges, int lastEpoch) {
        List<Range> joined = new ArrayList<>();
        long start = startOffset;
        long end = startOffset;
        for (Range range :
                ranges.stream().sorted(Comparator.comparingLong(Range::first)).toList()) {
            if (range.last() < Math.max(end, range.first()) || range.last() == Long.MAX_VALUE) {
                continue;
            }
            if (range.first() - start > SPAN_MAX) {
                break;
            }
            if (range.first() > end) {
                append(joined, new Range(end, range.first() - 1, Delivery.AVAILABLE, 0));
                end = range.first();
            }
            if (joined.isEmpty() && range.isDone()) {
                start = range.last() + 1;
            } else {
                append(
                        joined,
                        new Range(end, range.last(), range.state(), Math.max(0, Math.min(COUNT_MAX, range.count()))));
            }
            end = range.last() + 1;
        }
        return new ShareState(start, List.copyOf(joined), lastEpoch);
    }

    private static void append(List<Range> ranges, Range next) {
        Range last = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
        if (last != null && last.state() == next.state() && last.count() == next.count()) {
            ranges.set(ranges.size() - 1, new Range(last.first(), next.last(), last.state(), last.count()));
        } else {
            ranges.add(next);
        }
    }

    /** Any other metadata yields no ranges, so its records are delivered again. */
    static ShareState parse(long offset, String metadata) {
        try {
            return metadata.startsWith(PREFIX)
                    ? read(offset, ByteBuffer.wrap(Base64.getDecoder().decode(metadata.substring(PREFIX.length()))))
                    : at(offset);
        } catch (IllegalArgumentException | BufferUnderflowException foreign) {
            return at(offset);
        }
    }

    private static ShareState read(long offset, ByteBuffer in) {
        if (!in.hasRemaining() || readVarlong(in) != offset) {
            return at(offset);
        }
        int epoch = (int) readVarlong(in);
        List<Range> ranges = new ArrayList<>();
        for (long first = offset; in.hasRemaining(); ) {
            int flags = in.get();
            long last = first + ((flags & HAS_LENGTH) == 0 ? 0 : readVarlong(in));
            ranges.add(
                    new Range(first, last, Delivery.of((byte) (2 * ((flags >> STATE_SHIFT) & 3))), flags & COUNT_MAX));
            first = last + 1;
        }
        return of(offset, ranges, epoch);
    }

    /** The prefix, then in Base64: the start offset and the epoch as varints, and for each range a byte of flags and, unless it has one offset, its length less one. */
    public String metadata() {
        if (ranges.isEmpty() && lastEpoch < 0) {
            return PREFIX;
        }
        ByteBuffer out = ByteBuffer.allocate((ranges.size() + 2) * (1 + VARLONG_BYTES_MAX));
        writeVarlong(startOffset, out);
        writeVarlong(lastEpoch, out);
        for (Range range : ranges) {
            out.put((byte)
                    ((range.size() > 1 ? HAS_LENGTH : 0) | ((range.state().code / 2) << STATE_SHIFT) | range.count()));
            if (range.size() > 1) {
                writeVarlong(range.size() - 1, out);
            }
        }
        return PREFIX + Base64.getEncoder().withoutPadding().encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /** Zigzag-encoded, as in Kafka's records. */
    private static void writeVarlong(long value, ByteBuffer out) {
        long rest = (value << 1) ^ (value >> 63);
        for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static long readVarlong(ByteBuffer in) {
        long value = 0;
        int next = 0x80;
        for (int shift = 0; (next & 0x80) != 0; shift += 7) {
            next = in.get();
            value |= (next & 0x7FL) << shift;
        }
        return (value >>> 1) ^ -(value & 1);
    }

    public GroupPosition toOffset() {
        return new GroupPosition(startOffset, -1, metadata(), GroupPosition.Type.SHARE);
    }

    /** Whether a leader of this cluster has written it, and not a mirror or an operator. */
    public boolean isLocalProgress() {
        return lastEpoch >= 0;
    }

    /** This state together with what the group has done on another cluster. */
    public ShareState plus(ShareState other) {
        if (other.startOffset >= endOffset()) {
            return other;
        }
        ShareState all = with(
                other.startOffset, other.ranges.stream().filter(Range::isDone).toList());
        return new ShareState(all.startOffset, all.ranges, lastEpoch);
    }

    /** Nothing from this offset on has been delivered. */
    public long endOffset() {
        return ranges.isEmpty() ? startOffset : ranges.get(ranges.size() - 1).last() + 1;
    }

    /** The number of offsets above the start offset that are done. */
    public long doneCount() {
        return ranges.stream().filter(Range::isDone).mapToLong(Range::size).sum();
    }

    /** Without what it says of the offsets from {@code offset} on. */
    public ShareState below(long offset) {
        return endOffset() <= offset
                ? this
                : new ShareState(
                        Math.min(startOffset, offset),
                        ranges.stream()
                                .filter(range -> range.first() < offset)
                                .map(range -> new Range(
                                        range.first(),
                                        Math.min(range.last(), offset - 1),
                                        range.state(),
                                        range.count()))
                                .toList(),
                        -1);
    }

    /** With a start offset that may be higher, and with these ranges in place of those that they overlap. */
    public ShareState with(long start, Collection<Range> newer) {
        List<Range> sorted =
                newer.stream().sorted(Comparator.comparingLong(Range::first)).toList();
        List<Range> all = new ArrayList<>(sorted);
        for (Range old : ranges) {
            long from = old.first();
            for (Range range : sorted) {
                if (range.first() <= old.last() && range.last() >= from) {
                    all.add(new Range(from, range.first() - 1, old.state(), old.count()));
                    from = Math.min(range.last(), old.last()) + 1;
                }
            }
            all.add(new Range(from, old.last(), old.state(), old.count()));
        }
        return of(Math.max(start, startOffset), all, -1);
    }
}
