package io.kagami.log.disk;

import io.kagami.log.disk.SpaceFloor.Writer;
import java.io.File;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Admits writes to one log directory while its file system stays above the {@link SpaceFloor}. Thread-safe.
 *
 * <p>A write is subtracted from the last measurement before it starts. The file system is measured again whenever an eighth of the remaining
 * room has been claimed, so measurements are rare on an empty disk and precede every write near the floor. That also accounts for other
 * directories and programs on the same file system. The owner calls {@link #refresh} periodically, to notice changes while nothing is written.
 */
public final class DiskSpace {
    /** Admits everything. */
    public static final DiskSpace UNLIMITED = new DiskSpace(Path.of(""), () -> Measurement.UNKNOWN, () -> 0, () -> {});

    private static final long UNMEASURED_BYTES_MAX = 16 << 20;
    private static final int ROOM_DIVISOR = 8;
    private static final int RESUME_DIVISOR = 8;

    /** How far the file system is filled. */
    public enum Level {
        AVAILABLE,
        /** Leaders take no records. */
        FULL,
        /** Followers take no records either, unless the ISR needs them. */
        EXHAUSTED
    }

    /** A capacity of 0 means that the file system cannot be read. Writes are then admitted, and report the real fault. */
    public record Measurement(long freeBytes, long capacityBytes) {
        static final Measurement UNKNOWN = new Measurement(0, 0);

        public static Measurement of(Path directory) {
            File file = directory.toFile();
            return new Measurement(file.getUsableSpace(), file.getTotalSpace());
        }
    }

    /**
     * The state at one moment.
     *
     * @param resumeBytes the free space at which leaders take records again
     */
    public record Usage(
            Path directory, Level level, long freeBytes, long floorBytes, long resumeBytes, long capacityBytes) {
        /** The free space above the floor. */
        public long roomBytes() {
            return Math.max(0, freeBytes - floorBytes);
        }

        @Override
        public String toString() {
            return "No space left above the floor in " + directory + " (" + mebibytes(freeBytes) + " free, floor "
                    + mebibytes(floorBytes) + ", writes resume at " + mebibytes(resumeBytes) + ")";
        }
    }

    /** A size for messages, such as {@code 1.5 MiB}. */
    public static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
    }

    private final Path directory;
    private final Supplier<Measurement> fileSystem;
    private final LongSupplier floorSetting;
    private final Runnable onLevelChange;

    private volatile Level level = Level.AVAILABLE;
    private long capacityBytes;
    private long floorBytes;
    /** The last measurement, less the writes that it may not include. */
    private long freeBytes;
    /** The sum of all claims. */
    private long claimedBytes;
    /** The sum of the claims whose writes have ended. */
    private long releasedBytes;
    /** What may be claimed before the next measurement. */
    private long unmeasuredBytes;
    /** The free space at which leaders resume; 0 while they are not stopped. */
    private long leadersResumeBytes;

    private long followersResumeBytes;

    /**
     * @param floorSetting bytes, or {@link SpaceFloor#AUTOMATIC}; it may change
     * @param onLevelChange called with a lock held, so it must not block
     */
    public DiskSpace(
            Path directory, Supplier<Measurement> fileSystem, LongSupplier floorSetting, Runnable onLevelChange) {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.floorSetting = floorSetting;
        this.onLevelChange = onLevelChange;
    }

    public Level level() {
        return level;
    }

    public boolean isFull() {
        return level != Level.AVAILABLE;
    }

    /** Does not access the disk. */
    public synchronized Usage usage() {
        return new Usage(directory, level, Math.max(0, freeBytes), floorBytes, leadersResumeBytes, capacityBytes);
    }

    /** The bytes that leaders may still write. */
    public long room() {
        refreshBefore(0);
        synchronized (this) {
            return floorBytes == 0 ? Long.MAX_VALUE : isFull() ? 0 : Math.max(0, freeBytes - floorBytes);
        }
    }

    /** Returns whether the bytes may be written. If so, {@link #release} must follow the write. */
    public boolean claim(Writer writer, long bytes) {
        refreshBefore(bytes);
        return claimMeasured(writer, bytes);
    }

    private void refreshBefore(long bytes) {
        boolean due;
        synchronized (this) {
            due = bytes >= unmeasuredBytes;
        }
        if (due) {
            refresh();
        }
    }

    private synchronized boolean claimMeasured(Writer writer, long bytes) {
        boolean stopped = (writer == Writer.LEADER && leadersResumeBytes > 0)
                || (writer == Writer.FOLLOWER && followersResumeBytes > 0);
        if (stopped) {
            return false;
        }
        if (floorBytes > 0 && freeBytes - bytes < writer.limitBytes(floorBytes)) {
            stop(writer, bytes);
            return false;
        }
        freeBytes -= bytes;
        claimedBytes += bytes;
        unmeasuredBytes -= bytes;
        return true;
    }

    /** The claimed write has ended, so measurements include it. */
    public synchronized void release(long bytes) {
        releasedBytes += bytes;
    }

    /** For a copy in small steps: returns whether another step of this size fits. */
    public boolean admits(Writer writer, long bytes) {
        boolean admitted = claim(writer, bytes);
        if (admitted) {
            release(bytes);
        }
        return admitted;
    }

    /** Measures the file system. That call can hang, so it is made without the lock. */
    public void refresh() {
        long includedBytes;
        synchronized (this) {
            includedBytes = releasedBytes;
        }
        update(fileSystem.get(), includedBytes);
    }

    /** @param includedBytes the claims that were written before the measurement began */
    private synchronized void update(Measurement now, long includedBytes) {
        long floorBefore = floorBytes;
        capacityBytes = now.capacityBytes();
        floorBytes = now.capacityBytes() == 0 ? 0 : SpaceFloor.bytes(floorSetting.getAsLong(), now.capacityBytes());
        freeBytes = now.freeBytes() - (claimedBytes - includedBytes);
        unmeasuredBytes = floorBytes == 0
                ? UNMEASURED_BYTES_MAX
                : Math.min(UNMEASURED_BYTES_MAX, (freeBytes - floorBytes) / ROOM_DIVISOR);
        // After a start, a disk that had stopped just above the floor still counts as full.
        long marginBytes = floorBytes == floorBefore ? 0 : floorBytes / RESUME_DIVISOR;
        if (floorBytes != floorBefore || freeBytes >= leadersResumeBytes) {
            leadersResumeBytes = 0;
        }
        if (floorBytes != floorBefore || freeBytes >= followersResumeBytes) {
            followersResumeBytes = 0;
        }
        if (floorBytes > 0 && leadersResumeBytes == 0 && freeBytes < floorBytes + marginBytes) {
            leadersResumeBytes = resumeBytes(Writer.LEADER, 0);
        }
        if (floorBytes > 0 && followersResumeBytes == 0 && freeBytes < Writer.FOLLOWER.limitBytes(floorBytes)) {
            followersResumeBytes = resumeBytes(Writer.FOLLOWER, 0);
        }
        publishLevel();
    }

    private void stop(Writer writer, long bytes) {
        if (writer == Writer.LEADER) {
            leadersResumeBytes = resumeBytes(writer, bytes);
        } else if (writer == Writer.FOLLOWER) {
            followersResumeBytes = Math.max(followersResumeBytes, resumeBytes(Writer.FOLLOWER, bytes));
        }
        publishLevel();
    }

    /** A writer resumes only with some room, so that the level does not change with every small write. */
    private long resumeBytes(Writer writer, long refusedBytes) {
        return writer.limitBytes(floorBytes) + Math.max(refusedBytes, floorBytes / RESUME_DIVISOR);
    }

    private void publishLevel() {
        Level next = followersResumeBytes > 0 ? Level.EXHAUSTED : leadersResumeBytes > 0 ? Level.FULL : Level.AVAILABLE;
        if (next != level) {
            level = next;
            onLevelChange.run();
        }
    }
}
