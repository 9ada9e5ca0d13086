package io.kagami.mirror.kept.core;

/**
 * @param records -1 if unknown
 * @param exact false if {@code records} is only an upper bound
 * @param bytes -1 if unknown
 */
public record Amount(long records, boolean exact, long bytes) {
    public static final Amount NONE = new Amount(0, true, 0);
    public static final Amount UNKNOWN = new Amount(-1, false, -1);

    /** For a range that has not been read. Compaction and transaction markers leave fewer records than offsets. */
    public static Amount ofOffsets(long offsets, long bytes) {
        return new Amount(offsets, offsets == 0, bytes);
    }

    public Amount plus(Amount other) {
        return records < 0 || other.records < 0
                ? UNKNOWN
                : new Amount(records + other.records, exact && other.exact, bytes + other.bytes);
    }

    /** The part of these offsets that has so many records of average size. */
    public Amount part(long count, boolean isExact) {
        long share = records <= 0 ? bytes : Math.round((double) bytes * Math.min(count, records) / records);
        return new Amount(count, isExact, share);
    }
}
