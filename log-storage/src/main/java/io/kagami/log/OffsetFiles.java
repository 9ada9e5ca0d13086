package io.kagami.log;

import io.kagami.log.OffsetJournal.Change;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The small tables of a data directory: how far each log is forced, where it starts, how far it is compacted, from where
 * on no segment is missing, how many aborted transactions it knows. Thread-safe.
 *
 * <p>A change of one log that must be durable at once goes to the {@link OffsetJournal}. The journal overrides the tables, so it is merged into
 * them and deleted before they change in any other way.
 */
final class OffsetFiles implements RecoveryPoint.Written {
    static final String RECOVERY_POINTS = OffsetTable.RECOVERY_POINTS;
    static final String START_OFFSETS = OffsetTable.START_OFFSETS;
    static final String CLEANED_OFFSETS = "cleaner-offset-checkpoint";

    /** Ours alone; Apache Kafka passes over it. */
    static final String UNBROKEN_OFFSETS = "unbroken-offset-checkpoint";

    /** Ours too: no other file tells that a transaction index is gone, since most segments need none. */
    static final String ABORTED_COUNTS = "aborted-count-checkpoint";

    /** With fewer logs, a table is about one block, and is simply rewritten. */
    static final int JOURNAL_LOGS_MIN = 100;

    private final Disk disk;
    private final Path root;
    private Map<LogName, Long> recoveryPoints;
    private Map<LogName, Long> startOffsets;
    private Map<LogName, Long> cleanedOffsets;
    private Map<LogName, Long> unbrokenOffsets;
    private Map<LogName, Long> abortedCounts;
    private final Map<LogName, Long> unbrokenWhenLoaded = new HashMap<>();
    private final Set<LogName> expected = new HashSet<>();
    private final OffsetJournal journal;
    private final Set<String> unmergedTables = new LinkedHashSet<>();

    /** Logs whose entries in memory may not be durable. */
    private final Set<LogName> unflushed = new HashSet<>();

    /** Reads both; a corrupt one is as good as a missing one. */
    OffsetFiles(Disk disk, Path root) throws IOException {
        this.disk = disk;
        this.root = root;
        this.recoveryPoints = read(RECOVERY_POINTS);
        this.startOffsets = read(START_OFFSETS);
        this.cleanedOffsets = read(CLEANED_OFFSETS);
        this.unbrokenOffsets = read(UNBROKEN_OFFSETS);
        this.abortedCounts = read(ABORTED_COUNTS);
        this.journal = new OffsetJournal(disk, root);
        apply(journal.recover());
    }

    synchronized long recoveryPoint(LogName name) {
        return recoveryPoints.getOrDefault(name, 0L);
    }

    synchronized long startOffset(LogName name) {
        return startOffsets.getOrDefault(name, 0L);
    }

    /** -1 when nothing is. */
    synchronized long cleanedTo(LogName name) {
        return cleanedOffsets.getOrDefault(name, -1L);
    }

    /** Each segment that begins above this one begins where the one before ends; -1 when that is not known. */
    synchronized long unbrokenFrom(LogName name) {
        return unbrokenOffsets.getOrDefault(name, -1L);
    }

    /** Entries in all of its transaction indexes at the last write; 0 when that is not known. */
    synchronized long abortedCount(LogName name) {
        return abortedCounts.getOrDefault(name, 0L);
    }

    /** As it was found when the log was opened. */
    synchronized void loaded(LogName name, long unbrokenFrom) {
        unbrokenWhenLoaded.put(name, unbrokenFrom);
    }

    /**
     * A log is about to come here from another directory, where these offsets are written down: they are here as well, durably on return, and
     * stay until the log is here or {@link #notExpected}.
     *
     * @param point what is on disk here already
     */
    void expect(SegmentedLog log, OffsetFiles there, long point) throws IOException {
        long unbroken = there.unbrokenFrom(log);
        synchronized (this) {
            mergeJournal();
            LogName name = log.name();
            expected.add(name);
            unbrokenWhenLoaded.put(name, unbroken);
            recoveryPoints.put(name, point);
            startOffsets.put(name, log.recovery().startToWrite());
            // worth a compaction from the beginning, and true whatever happens
            cleanedOffsets = without(List.of(name), CLEANED_OFFSETS, cleanedOffsets);
            unbrokenOffsets.put(name, unbroken);
            write(RECOVERY_POINTS, recoveryPoints);
            write(START_OFFSETS, startOffsets);
            write(UNBROKEN_OFFSETS, unbrokenOffsets);
        }
    }

    /** What is written down of this log is not forgotten, although it is not among the others. */
    synchronized void expect(LogName name) {
        expected.add(name);
    }

    synchronized void notExpected(LogName name) {
        expected.remove(name);
    }

    @Override
    public synchronized void raiseStart(LogName name, long start) throws IOException {
        store(name, startOffset(name) < start ? List.of(new Change(START_OFFSETS, name, start)) : List.of());
    }

    @Override
    public synchronized void lower(LogName name, long point, long cut) throws IOException {
        List<Change> changes = new ArrayList<>();
        if (recoveryPoint(name) > point) {
            changes.add(new Change(RECOVERY_POINTS, name, point));
        }
        if (startOffset(name) > cut) {
            changes.add(new Change(START_OFFSETS, name, cut));
        }
        if (cleanedTo(name) > point) { // a cut inside a batch ends below itself, and what comes behind is dirty
            changes.add(new Change(CLEANED_OFFSETS, name, point));
        }
        store(name, changes);
    }

    private void store(LogName name, List<Change> changes) throws IOException {
        boolean retry = unflushed.contains(name);
        if (changes.isEmpty() && !retry) {
            return;
        }
        if (retry || !journal.isAppendable()) {
            mergeJournal();
        }
        apply(changes);
        if (!changes.isEmpty() && Math.max(recoveryPoints.size(), startOffsets.size()) >= JOURNAL_LOGS_MIN) {
            journal.append(changes);
            unflushed.remove(name);
        } else {
            mergeJournal();
        }
    }

    private void apply(List<Change> changes) throws IOException {
        for (Change change : changes) {
            table(change.table()).put(change.log(), change.offset());
            unmergedTables.add(change.table());
            unflushed.add(change.log());
        }
    }

    private Map<LogName, Long> table(String file) throws IOException {
        return switch (file) {
            case RECOVERY_POINTS -> recoveryPoints;
            case START_OFFSETS -> startOffsets;
            case CLEANED_OFFSETS -> cleanedOffsets;
            default -> throw new IOException(root.resolve(OffsetJournal.FILE) + " names the unknown file " + file);
        };
    }

    private void mergeJournal() throws IOException {
        for (String file : unmergedTables) {
            write(file, table(file));
        }
        unmergedTables.clear();
        journal.delete();
        unflushed.clear();
    }

    /**
     * Durably removes the entries of these logs, so that later logs of the same names inherit nothing. All share one rewrite of each file.
     * Entries that could not be removed from a file stay in memory too, so the next call tries again.
     */
    synchronized void forget(Collection<LogName> names) throws IOException {
        names.forEach(unbrokenWhenLoaded::remove);
        recoveryPoints = without(names, RECOVERY_POINTS, recoveryPoints);
        startOffsets = without(names, START_OFFSETS, startOffsets);
        cleanedOffsets = without(names, CLEANED_OFFSETS, cleanedOffsets);
        unbrokenOffsets = without(names, UNBROKEN_OFFSETS, unbrokenOffsets);
        abortedCounts = without(names, ABORTED_COUNTS, abortedCounts);
    }

    private Map<LogName, Long> without(Collection<LogName> names, String file, Map<LogName, Long> offsets)
            throws IOException {
        if (names.stream().noneMatch(offsets::containsKey)) {
            return offsets;
        }
        mergeJournal();
        Map<LogName, Long> rest = new HashMap<>(offsets);
        names.forEach(rest::remove);
        write(file, rest);
        return rest;
    }

    /** Writes what has changed; what a log that is offline left behind stays as it is. */
    synchronized void write(Iterable<PartitionLog> logs) throws IOException {
        mergeJournal();
        Map<LogName, Long> points = new HashMap<>();
        Map<LogName, Long> starts = new HashMap<>();
        Map<LogName, Long> cleaned = new HashMap<>();
        Map<LogName, Long> unbroken = new HashMap<>();
        Map<LogName, Long> aborted = new HashMap<>();
        for (PartitionLog log : logs) {
            LogName name = log.name();
            boolean open = log instanceof SegmentedLog;
            points.put(name, open ? ((SegmentedLog) log).recoveryPoint() : recoveryPoint(name));
            starts.put(name, open ? ((SegmentedLog) log).recovery().startToWrite() : startOffset(name));
            cleaned.put(name, open ? ((SegmentedLog) log).cleanedTo() : cleanedTo(name));
            unbroken.put(name, open ? unbrokenFrom((SegmentedLog) log) : unbrokenFrom(name));
            aborted.put(name, open ? log.view().abortedCount() : abortedCount(name));
        }
        expected.removeAll(points.keySet());
        for (LogName name : expected) {
            points.put(name, recoveryPoint(name));
            starts.put(name, startOffset(name));
            cleaned.put(name, cleanedTo(name));
            unbroken.put(name, unbrokenFrom(name));
        }
        unbroken.values().removeIf(offset -> offset < 0);
        cleaned.values().removeIf(offset -> offset < 0);
        starts.values().removeIf(start -> start == 0);
        aborted.values().removeIf(count -> count == 0);
        // A newer recovery point beside an older start would make deleted segments look lost.
        if (!starts.equals(startOffsets) || !disk.exists(root.resolve(START_OFFSETS))) {
            write(START_OFFSETS, starts);
            startOffsets = starts;
        }
        if (!points.equals(recoveryPoints) || !disk.exists(root.resolve(RECOVERY_POINTS))) {
            write(RECOVERY_POINTS, points);
            recoveryPoints = points;
        }

        if (!cleaned.equals(cleanedOffsets)) {
            write(CLEANED_OFFSETS, cleaned);
            cleanedOffsets = cleaned;
        }
        if (!unbroken.equals(unbrokenOffsets)) {
            write(UNBROKEN_OFFSETS, unbroken);
            unbrokenOffsets = unbroken;
        }
        if (!aborted.equals(abortedCounts)) {
            write(ABORTED_COUNTS, aborted);
            abortedCounts = aborted;
        }
    }

    /** Merges the journal, and rewrites the tables that differ from memory. */
    synchronized void scrub(FileCheck check) {
        Path journalFile = root.resolve(OffsetJournal.FILE);
        boolean damaged = journal.isDamaged(check);
        if (!check.attempt(journalFile, this::mergeJournal)) {
            return;
        }
        if (damaged) {
            check.onRepaired(journalFile);
        }
        OffsetTable.scrub(disk, root.resolve(RECOVERY_POINTS), recoveryPoints, check);
        OffsetTable.scrub(disk, root.resolve(START_OFFSETS), startOffsets, check);
        OffsetTable.scrub(disk, root.resolve(CLEANED_OFFSETS), cleanedOffsets, check);
        OffsetTable.scrub(disk, root.resolve(UNBROKEN_OFFSETS), unbrokenOffsets, check);
        OffsetTable.scrub(disk, root.resolve(ABORTED_COUNTS), abortedCounts, check);
    }

    /** Not below its first segment, so that after a clean stop it is seen when that one is missing. */
    synchronized long unbrokenFrom(SegmentedLog log) {
        long first = log.view().segments().get(0).baseOffset();
        return Math.max(first, unbrokenWhenLoaded.getOrDefault(log.name(), 0L));
    }

    private void write(String file, Map<LogName, Long> offsets) throws IOException {
        OffsetTable.write(disk, root.resolve(file), offsets);
    }

    private Map<LogName, Long> read(String file) throws IOException {
        return OffsetTable.read(disk, root.resolve(file));
    }
}
