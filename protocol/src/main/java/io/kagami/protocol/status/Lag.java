package io.kagami.protocol.status;

/**
 * A measure of lag over the partitions that are not stopped.
 *
 * @param value over the partitions where it is known, so a lower bound if {@code unknown > 0}
 * @param partitions how many are not stopped
 * @param unknown how many of those have no value
 */
public record Lag(long value, int partitions, int unknown) {
    public static final Lag NONE = new Lag(0, 0, 0);
    public static final Lag UNKNOWN = new Lag(0, 1, 1);

    /** @param value of one partition; negative if it is unknown */
    static Lag of(long value) {
        return value < 0 ? UNKNOWN : new Lag(value, 1, 0);
    }

    public Lag plus(Lag other) {
        return with(other, value + Math.min(other.value, Long.MAX_VALUE - value));
    }

    public Lag max(Lag other) {
        return with(other, Math.max(value, other.value));
    }

    private Lag with(Lag other, long combined) {
        return new Lag(combined, partitions + other.partitions, unknown + other.unknown);
    }

    /** The value, or -1 if there is nothing to measure or a part is unknown. */
    public long exact() {
        return partitions == 0 || unknown > 0 ? -1 : value;
    }

    /** False if there is nothing to measure, and for a lower bound of 0, which would read as "caught up". */
    public boolean hasValue() {
        return partitions > 0 && (unknown == 0 || value > 0);
    }
}
