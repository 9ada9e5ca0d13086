package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileCheck;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * All logs of one data directory, or of several: the lock file, the clean-shutdown mark, open and recover. Thread-safe but blocking:
 * called from start, stop and the partition loops.
 */
public interface LogDirectory extends AutoCloseable {
    /** Logs found at open, recovered. */
    Collection<PartitionLog> logs();

    /** The same by directory; one that could not be opened is left out. */
    Map<Path, Collection<PartitionLog>> byDirectory();

    Optional<PartitionLog> get(LogName name);

    /** The entry of {@code log.dirs} that has the log. Does not access the disk. */
    Optional<Path> rootOf(LogName name);

    /**
     * Whether the log came out of a clean stop, so that it surely has every record that readers of it have seen. After a crash of the machine it may lack
     * some, and offsets that they had are given anew. Says nothing of what happened since the start.
     */
    boolean stoppedCleanly(LogName name);

    /** Creates an empty log; durable (directory and partition.metadata forced) on return. */
    PartitionLog create(LogName name, UUID topicId, LogOptions options);

    /**
     * A log that there is to be.
     *
     * @param beside a log whose segments it will link, so that it belongs in the same directory
     */
    record NewLog(LogName name, UUID topicId, LogOptions options, Optional<LogName> beside) {
        public NewLog(LogName name, UUID topicId, LogOptions options) {
            this(name, topicId, options, Optional.empty());
        }
    }

    /**
     * As {@link #create} for many, which share what it costs to make names durable. One that cannot be created is not there afterwards;
     * creating it alone tells why. Nobody else may create the same logs meanwhile.
     */
    void createAll(Collection<NewLog> wanted);

    /** What becomes of the files of a detached log. */
    enum Disposal {
        /** The directory is renamed to {@code *-delete}, and {@link #removeDeleted} unlinks it. Open slices stay readable. */
        DELETE,
        /** The directory is renamed to {@code *-stray} and ignored from then on. This is for logs that nobody asked to delete. */
        STRAY
    }

    /**
     * Closes the log without a flush, and removes it from {@link #logs}. Called by its writer, or when it has none. {@link #disposeDetached}
     * must follow before a log of this name is created. An absent log is ignored.
     */
    void detach(LogName name, Disposal disposal);

    /**
     * Renames the directories of all detached logs, durably, with a number of fsyncs that does not depend on how many they are.
     *
     * @throws StorageFault after all were tried, if one may still have its name at the next start
     */
    void disposeDetached();

    /** Deletes one log, durably. */
    default void delete(LogName name) {
        detach(name, Disposal.DELETE);
        disposeDetached();
    }

    /**
     * Copies the whole batches from the one that contains {@code from} up to those that start below {@code to}, byte for byte, into a file
     * beside the logs that is never deleted; empty when there are none. Any thread; waits for the disk, and the log goes on meanwhile.
     *
     * @throws StorageFault when the disk fails, or there is no such log; the log is as it was
     */
    Optional<SalvageFile> salvage(LogName name, long from, long to);

    /**
     * Keeps bytes that were never in the log as {@link #salvage} keeps those that were; the range is that which they stand for. Any thread; waits
     * for the disk.
     *
     * @param suffix follows the offsets in the file's name; usually empty
     * @throws StorageFault as {@link #salvage}
     */
    SalvageFile keep(LogName name, long from, long to, String suffix, ByteBuffer bytes);

    /**
     * Forces segments that are no longer appended to and writes down how far each log is forced and where it starts. Called now and
     * then by housekeeping, from any thread: it bounds what is checked after a crash. A failing disk takes logs offline, and
     * throws {@link StorageFault} when the files of the directory itself cannot be written.
     */
    void checkpoint();

    /** The files with possibly acknowledged records that recovery has truncated. A checkpoint notices their removal. Does not access the disk. */
    List<Path> savedByRecovery();

    /** Rewrites the checkpoints and topic ids that differ from memory. Any thread; blocks. */
    void scrubFiles(FileCheck check, Pace pace) throws Pace.Stopped;

    /** Whether the directory has been online without interruption, so that it cannot have been exchanged for another one. */
    boolean isOpenSinceStart(Path directory);

    /** Removes files of deleted logs, and of segments that were deleted long enough ago. Called now and then by housekeeping; what fails is tried again. */
    void removeDeleted();

    /** The logs whose writers should call {@link PartitionLog#storeResumePoint} now. Called every second, from one thread. Does not access the disk. */
    List<LogName> resumePointsDue(long nowMs);

    /** Asks for a force of every log whose {@code flush.ms} is over, and does not wait for it. Any thread. */
    void flushDue(long nowMs);

    /**
     * Tries to open what is offline again, through the recovery of an unclean stop, when its next attempt is due and the directory takes
     * writes. A log that is online afterwards is another object: {@link #get} has it. Called every few seconds, from one thread.
     */
    void heal(long nowMs);

    /** The directories there should be, and how they are. Any thread. */
    List<State> states();

    /** Why logs that exist may not be among {@link #logs()}: a directory could not be opened. Empty when all could. */
    Optional<String> incomplete();

    /**
     * One directory.
     *
     * @param logs how many it holds, as far as known
     * @param offline how many of them are offline, apart from those that are still loading
     * @param trouble what is wrong with the directory itself; empty when nothing is
     */
    record State(Path path, int logs, int offline, Optional<String> trouble) {}

    /** Closes all logs cleanly, then writes the clean-shutdown mark and gives up the lock. */
    @Override
    void close();
}
