package io.kagami.mirror.core;

/**
 * When a partition of a compacted topic was last known to lack nothing. The source keeps a tombstone for {@code delete.retention.ms}; one that is
 * older when its offset is reached may be gone, and then a key that was deleted there lives on here.
 *
 * @param atMs wall clock; 0 when it is not known
 * @param suspect tombstones may have been missed before; only a copy that begins with an empty log ends that
 */
public record Completeness(long atMs, boolean suspect) {
    /** Whether tombstones may be missing in what is copied now. */
    public boolean gap(long nowMs, long deleteRetentionMs) {
        return atMs > 0 && nowMs - atMs > deleteRetentionMs;
    }

    /** As one number, for a store of numbers. */
    public long toNumber() {
        return suspect ? -atMs : atMs;
    }

    public static Completeness of(long number) {
        return new Completeness(Math.abs(number), number < 0);
    }
}
