package io.kagami.log.disk;

/** The free space at which a file system stops taking records, and how the space below it is shared. */
public final class SpaceFloor {
    /** The setting that derives the floor from the capacity. */
    public static final long AUTOMATIC = -1;

    private static final long PERCENT = 2;
    private static final long BYTES_MIN = 256L << 20;
    private static final long BYTES_MAX = 4L << 30;
    private static final long SMALL_DISK_DIVISOR = 4;

    /** Who writes. Each writer may go further below the floor than the one before; the last quarter is for metadata, internal topics and markers. */
    public enum Writer {
        /** Producers, mirrors and moves between directories, which add data. */
        LEADER(4),
        /** Compaction and salvage, which free the original afterwards. */
        REWRITE(3),
        /** A follower, which must still copy what a leader with an equally full disk has accepted. */
        FOLLOWER(2),
        /** A follower without which the ISR would be below its minimum. */
        NEEDED_FOLLOWER(1),
        /** Compaction of an internal topic, which grows without it. */
        INTERNAL_CLEANER(1);

        private final int quarters;

        Writer(int quarters) {
            this.quarters = quarters;
        }

        /** The bytes that this writer leaves free. */
        public long limitBytes(long floorBytes) {
            return floorBytes / 4 * quarters;
        }
    }

    private SpaceFloor() {}

    /** 2% of the capacity, between 256 MiB and 4 GiB, but at most a quarter of the capacity. */
    public static long bytes(long setting, long capacityBytes) {
        if (setting != AUTOMATIC) {
            return setting;
        }
        long scaled = Math.max(BYTES_MIN, Math.min(BYTES_MAX, capacityBytes / 100 * PERCENT));
        return Math.min(scaled, capacityBytes / SMALL_DISK_DIVISOR);
    }
}
