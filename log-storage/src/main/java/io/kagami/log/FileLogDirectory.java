package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data directory on a disk. The mark of a clean stop is taken away durably before the first log is looked at and written only after every
 * log was closed well, so a crash at any moment in between is an unclean stop (KAFKA-10471, KAFKA-15375).
 */
public final class FileLogDirectory implements LogDirectory {
    static final String CLEAN = OffsetTable.CLEAN_MARK;

    private static final Logger LOG = LoggerFactory.getLogger(FileLogDirectory.class);
    private static final long UNFLUSHED_MS_MAX = 600_000;
    /** For each checkpoint. */
    private static final int AGED_FLUSHES_MAX = 100;

    private final Disk disk;
    private final Path root;
    private final InstantSource clock;
    private final DirectoryLock lock;
    private final boolean clean;
    private final OffsetFiles offsets;
    private final Set<LogName> found = ConcurrentHashMap.newKeySet();
    private final Map<LogName, PartitionLog> logs = new ConcurrentHashMap<>();
    private final LogSelection offlineLogs = new LogSelection(logs.values(), PartitionLog::offline);
    private final LogSelection damagedLogs = new LogSelection(
            logs.values(),
            log -> !log.offline()
                    && (!log.view().damage().isEmpty()
                            || log.integrity().orElseThrow().needsRepair()
                            || log.integrity().orElseThrow().isVerificationRequested()));
    private final LogSelection flushedByTime = new LogSelection(
            logs.values(),
            log -> log instanceof SegmentedLog && log.options().flush().ms() < Long.MAX_VALUE);
    private final Map<LogName, Object> monitors = new ConcurrentHashMap<>();
    private final Map<LogName, String> refused = new ConcurrentHashMap<>();
    private final List<SegmentedLog> replaced = new ArrayList<>();
    private final Set<Path> savedByRecovery = ConcurrentHashMap.newKeySet();
    private final LogMaker maker;
    private final LateLoads lateLoads;
    private final DetachedLogs detached;
    private final WriteProbe probe;
    private final Retries retries = new Retries();
    private final ResumeSchedule resumeSchedule = new ResumeSchedule();
    private final RemovedSegments removed;
    private final FlushLoop flusher;
    private final AtomicInteger reserved = new AtomicInteger();
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile Function<LogName, LogOptions> options = name -> LogOptions.DEFAULT;
    private volatile Function<LogName, Optional<UUID>> hostedIds = name -> Optional.empty();
    private int threads = 1;
    private volatile boolean opened;

    private FileLogDirectory(Disk disk, Path root, InstantSource clock, DirectoryLock lock) throws IOException {
        this.disk = disk;
        this.root = root;
        this.clock = clock;
        this.lock = lock;
        this.flusher = new FlushLoop(disk.threads());
        this.removed = new RemovedSegments(disk);
        this.clean = disk.delete(root.resolve(CLEAN));
        disk.forceDirectory(root);
        this.offsets = new OffsetFiles(disk, root);
        this.maker = new LogMaker(disk, this, logs);
        this.lateLoads = new LateLoads(disk, this::directoryOf);
        this.detached = new DetachedLogs(disk, this);
        this.probe = new WriteProbe(disk, root);
        for (Path child : disk.list(root)) {
            String file = child.getFileName().toString();
            if (file.endsWith(DirectoryNames.DELETED)) {
                removeSoon(child);
            } else if (file.endsWith(Checkpoint.TEMPORARY)) {
                disk.delete(child);
            } else {
                DirectoryNames.parse(file).ifPresent(found::add);
            }
        }
        savedByRecovery.addAll(RecoverySalvage.find(disk, root));
        removeDeleted(); // Makes room on a full disk; a large remainder goes in the background.
    }

    /**
     * Locks the directory (created when absent), opens and recovers its logs. A log that cannot be opened is there, but offline.
     *
     * @throws StorageFault when another process has the directory, or its own files cannot be read or written
     */
    public static LogDirectory open(Path directory, Function<LogName, LogOptions> options, InstantSource clock) {
        return open(new FileDisk(), directory, options, clock);
    }

    static FileLogDirectory open(
            Disk disk, Path directory, Function<LogName, LogOptions> options, InstantSource clock) {
        FileLogDirectory opened = prepare(disk, directory, clock);
        opened.openLogs(options, Map.of(), LogStart.whole(1, clock));
        return opened;
    }

    /** Locks the directory, takes away the mark of a clean stop and looks which logs there are; {@link #openLogs} must follow. */
    static FileLogDirectory prepare(Disk disk, Path directory, InstantSource clock) {
        DirectoryLock taken = null;
        FileLogDirectory prepared = null;
        try {
            disk.createDirectory(directory);
            taken = DirectoryLock.take(directory);
            disk.closeToOthers(directory);
            prepared = new FileLogDirectory(disk, directory, clock, taken);
            return prepared;
        } catch (IOException e) {
            throw new StorageFault("cannot use data directory " + directory + ": " + FileReason.of(e), e);
        } finally {
            if (prepared == null && taken != null) {
                taken.close();
            }
        }
    }

    /** Logs whose directories are here. */
    Set<LogName> found() {
        return Set.copyOf(opened ? logs.keySet() : found);
    }

    Path root() {
        return root;
    }

    DiskSpace space() {
        return disk.space(root);
    }

    /** Sets the topic ids for logs whose directories have none. */
    FileLogDirectory withHostedIds(Function<LogName, Optional<UUID>> ids) {
        hostedIds = ids;
        return this;
    }

    /** @param refusals logs that must not be opened, and why */
    void openLogs(Function<LogName, LogOptions> logOptions, Map<LogName, String> refusals, LogStart start) {
        options = logOptions;
        threads = start.threads();
        opened = true;
        refused.putAll(refusals);
        long begun = clock.millis();
        Map<LogName, LogStart.Load> loads =
                found.stream().collect(Collectors.toMap(name -> name, name -> start.begin()));
        // After a clean stop, the cluster relies on each log from the start.
        Map<Boolean, List<LogName>> late = found.stream()
                .sorted(DirectoryNames.ORDER)
                .collect(Collectors.partitioningBy(name -> !clean && start.mayOpenLater(name)));
        RecoveryLoop.forEach(disk, threads, late.get(false), name -> {
            openFirst(name, loads.get(name)).ifPresent(this::add);
            start.finish(loads.get(name));
        });
        StorageFault loading = new StorageFault("the node is still recovering it after a crash", null);
        late.get(true)
                .forEach(name ->
                        add(new OfflineLog(name, hostedIds.apply(name).orElse(new UUID(0, 0)), loading, true)));
        lateLoads.open(late.get(true), loads, threads, (name, load) -> {
            openLate(name, load);
            start.finish(load);
        });
        LOG.atInfo()
                .addKeyValue("directory", root)
                .addKeyValue("logs", logs.size())
                .addKeyValue(
                        "stillLoading",
                        logs.values().stream().filter(PartitionLog::isLoading).count())
                .addKeyValue("clean", clean)
                .addKeyValue("tookMs", clock.millis() - begun)
                .log("Data directory opened");
    }

    private void openLate(LogName name, LogStart.Load load) {
        synchronized (monitor(name)) {
            if (!load.isCancelled()) {
                openFirst(name, load).ifPresentOrElse(this::add, () -> logs.remove(name));
            }
        }
    }

    /** Empty when there is no more than what a create left that did not get far. */
    private Optional<PartitionLog> openFirst(LogName name, LogStart.Load load) {
        String refusal = refused.get(name);
        if (refusal != null) {
            LOG.atError()
                    .addKeyValue("log", name)
                    .addKeyValue("directory", root)
                    .log(refusal);
            return Optional.of(new OfflineLog(name, new UUID(0, 0), new StorageFault(refusal, null)));
        }
        Path directory = directoryOf(name);
        try {
            if (!wasCreated(directory)) {
                return Optional.empty();
            }
            return Optional.of(load(name, clean, offsets.recoveryPoint(name), offsets.startOffset(name), load));
        } catch (LogStart.Load.Cancelled e) {
            return get(name);
        } catch (IOException | RuntimeException | InternalError e) {
            StorageFault fault =
                    new StorageFault("cannot open log " + name + " in " + directory + ": " + FileReason.of(e), e);
            LOG.atError().addKeyValue("log", name).setCause(e).log("Log cannot be opened and is offline");
            retries.made(name, e instanceof Damage, clock.millis());
            return Optional.of(new OfflineLog(name, topicIdIfKnown(directory), fault));
        }
    }

    private UUID topicIdIfKnown(Path directory) {
        try {
            return DirectoryNames.readTopicId(disk, directory).orElse(new UUID(0, 0));
        } catch (IOException unreadable) {
            LOG.atDebug()
                    .addKeyValue("directory", directory)
                    .setCause(unreadable)
                    .log("Topic id cannot be read");
            return new UUID(0, 0);
        }
    }

    private SegmentedLog load(LogName name, boolean wasClean, long recoveryPoint, long startOffset, LogStart.Load load)
            throws IOException {
        Path directory = directoryOf(name);
        Optional<UUID> written = TopicIdFiles.recover(disk, directory).or(() -> hostedIds.apply(name));
        if (written.isEmpty()) {
            LOG.atWarn().addKeyValue("log", name).log("Partition directory has no topic id");
        }
        LogOptions wanted = options.apply(name);
        LogLoader.Before before = new LogLoader.Before(
                wasClean, recoveryPoint, startOffset, offsets.unbrokenFrom(name), offsets.abortedCount(name));
        LogLoader loader = loader(directory, wanted, load);
        UUID id = written.orElse(new UUID(0, 0));
        RecoverySalvage salvage = recoverySalvage(name, id);
        LogLoader.State state;
        try {
            state = loader.load(before, salvage);
        } catch (Damage e) {
            LOG.atError()
                    .addKeyValue("log", name)
                    .addKeyValue("reason", e.getMessage())
                    .log("Log is damaged");
            new LogRescue(disk, directory, before, Math.max(recoveryPoint, loader.flushedEnd()), salvage).run();
            loader = loader(directory, wanted, load);
            state = loader.load(before, salvage);
        }
        offsets.loaded(name, state.unbrokenFrom());
        long cleanedTo = Math.min(offsets.cleanedTo(name), state.endOffset());
        SegmentedLog log = log(name, directory, id, wanted, state, recoveryPoint, cleanedTo);
        if (wasClean && !loader.createdSegment()) {
            log.onDirectoryFlushed();
        }
        return log;
    }

    /** Whether create got as far as the identity; without it there can be no batch, unless somebody took the file away. */
    private boolean wasCreated(Path directory) throws IOException {
        if (disk.exists(directory.resolve(FileNames.METADATA))) {
            return true;
        }
        for (Path file : disk.list(directory)) {
            // A failing disk can make the check above miss the file.
            if (file.endsWith(FileNames.METADATA)
                    || TopicIdFiles.isMarker(file)
                    || (FileNames.baseOffset(file, FileNames.LOG).isPresent() && disk.size(file) > 0)) {
                return true;
            }
        }
        return false;
    }

    private SegmentedLog log(
            LogName name,
            Path directory,
            UUID topicId,
            LogOptions wanted,
            LogLoader.State state,
            long recoveryPoint,
            long cleanedTo) {
        return new SegmentedLog(
                        disk,
                        directory,
                        name,
                        topicId,
                        wanted,
                        clock,
                        offsets,
                        state,
                        recoveryPoint,
                        cleanedTo,
                        removed)
                .attach(flusher, this::onChanged);
    }

    /** Replaces a log of the same name. */
    void add(PartitionLog log) {
        logs.put(log.name(), log);
        onChanged(log);
    }

    private void onChanged(PartitionLog log) {
        offlineLogs.onChanged(log);
        flushedByTime.onChanged(log);
        damagedLogs.onChanged(log);
    }

    private RecoverySalvage recoverySalvage(LogName name, UUID topicId) {
        return new RecoverySalvage(disk, root, name, topicId, savedByRecovery::add);
    }

    @Override
    public List<Path> savedByRecovery() {
        return savedByRecovery.stream().sorted().toList();
    }

    private LogLoader loader(Path directory, LogOptions wanted, LogStart.Load load) {
        return new LogLoader(
                disk, directory, wanted.segmentSettings(), wanted.producerExpiryMs(), clock.millis(), load);
    }

    Path directoryOf(LogName name) {
        return root.resolve(name.toString());
    }

    /** Whoever makes, opens anew or removes a log holds this, so that a long recovery keeps nobody else from working. */
    Object monitor(LogName name) {
        return monitors.computeIfAbsent(name, any -> new Object());
    }

    @Override
    public Collection<PartitionLog> logs() {
        return List.copyOf(logs.values());
    }

    @Override
    public Optional<PartitionLog> get(LogName name) {
        return Optional.ofNullable(logs.get(name));
    }

    @Override
    public Optional<Path> rootOf(LogName name) {
        return get(name).map(log -> root());
    }

    @Override
    public boolean stoppedCleanly(LogName name) {
        return clean
                && found.contains(name)
                && get(name)
                        .map(PartitionLog::view)
                        .filter(view -> view.intactEndOffset() < view.endOffset())
                        .isEmpty();
    }

    List<PartitionLog> damagedLogs() {
        return damagedLogs.logs();
    }

    /** How many logs there are, and are about to be. */
    int count() {
        return logs.size() + reserved.get();
    }

    void reserve(int change) {
        reserved.addAndGet(change);
    }

    /** Whether it did not take a write the last time. */
    boolean troubled() {
        return probe.trouble() != null;
    }

    @Override
    public PartitionLog create(LogName name, UUID topicId, LogOptions wanted) {
        requireOpen();
        return maker.create(new NewLog(name, topicId, wanted));
    }

    @Override
    public void createAll(Collection<NewLog> wanted) {
        requireOpen();
        maker.createAll(wanted);
    }

    /** One without any record, its files made but not durable. */
    SegmentedLog empty(NewLog wanted) throws IOException {
        offsets.forget(List.of(wanted.name())); // of one whose directory was removed by hand
        Path directory = directoryOf(wanted.name());
        LogLoader.State state =
                loader(directory, wanted.options(), new LogStart.Load()).create();
        offsets.loaded(wanted.name(), state.unbrokenFrom());
        return log(wanted.name(), directory, wanted.topicId(), wanted.options(), state, 0, -1);
    }

    @Override
    public void detach(LogName name, Disposal disposal) {
        requireOpen();
        lateLoads.cancel(name);
        synchronized (monitor(name)) {
            PartitionLog log = logs.remove(name);
            if (log != null) {
                refused.remove(name);
                if (log instanceof SegmentedLog segmented) {
                    segmented.release(disposal == Disposal.DELETE ? "it was deleted" : "it was set aside");
                }
                detached.add(log, disposal);
            }
        }
        monitors.remove(name);
    }

    @Override
    public void disposeDetached() {
        detached.dispose();
    }

    void remove(Path directory) throws IOException {
        RemovedSegments.removeDirectory(disk, directory);
    }

    /** Removes a directory, which no log has any more, with the next sweep. */
    void removeSoon(Path directory) {
        removed.add(directory, disk);
    }

    /** A log goes on here, with copies of its segments. Its writer only. */
    SegmentedLog take(SegmentedLog from, LogLoader.State state) {
        LogName name = from.name();
        SegmentedLog log = log(
                name, directoryOf(name), from.topicId(), from.options(), state, state.endOffset(), from.cleanedTo());
        add(log);
        return log;
    }

    /** A log has gone to another directory; who reads it here gets a moment. Its writer only. */
    void giveUp(SegmentedLog log) {
        logs.remove(log.name(), log);
        log.moved().forEach(segment -> removed.keepOpen(segment, clock.millis()));
    }

    /** A log whose files got their name only now; it is opened at once when the others are open already. */
    void found(LogName name) {
        found.add(name);
        if (opened) {
            openFirst(name, new LogStart.Load()).ifPresent(this::add);
        }
    }

    /** Keeps a log from being opened or made anew before the next start. */
    void refuse(LogName name, String why) {
        refused.put(name, why);
    }

    OffsetFiles offsets() {
        return offsets;
    }

    @Override
    public Optional<SalvageFile> salvage(LogName name, long from, long to) {
        return new SalvageFiles(disk, root).copy(existing(name), from, to);
    }

    @Override
    public SalvageFile keep(LogName name, long from, long to, String suffix, ByteBuffer bytes) {
        return new SalvageFiles(disk, root).keep(existing(name), from, to, suffix, bytes);
    }

    PartitionLog existing(LogName name) {
        requireOpen();
        return get(name)
                .orElseThrow(
                        () -> new StorageFault("nothing to salvage: there is no log " + name + " in " + root, null));
    }

    @Override
    public void checkpoint() {
        Set<SegmentedLog> aged = longestUnflushed();
        for (PartitionLog log : logs.values()) {
            if (log instanceof SegmentedLog segmented && !segmented.offline()) {
                try {
                    segmented.forceForCheckpoint(aged.contains(segmented));
                } catch (StorageFault offline) {
                    LOG.atDebug().addKeyValue("log", log.name()).log("Log went offline; its offsets stay as they were");
                }
            }
        }
        disk.cache(root).evictIdle();
        savedByRecovery.removeIf(file -> !disk.exists(file));
        try {
            offsets.write(logs.values());
        } catch (IOException e) {
            probe.troubled("cannot write its checkpoints: " + FileReason.of(e));
            throw new StorageFault("cannot write the checkpoints of " + root + ": " + FileReason.of(e), e);
        }
    }

    /** After a crash, damage above the recovery point looks like a torn write, so a segment that never rolls must not stay above it. */
    private Set<SegmentedLog> longestUnflushed() {
        long nowMs = clock.millis();
        return logs.values().stream()
                .flatMap(log -> log instanceof SegmentedLog open && open.isUnflushedFor(UNFLUSHED_MS_MAX, nowMs)
                        ? Stream.of(Map.entry(open, open.forcedMs()))
                        : Stream.empty())
                .sorted(Map.Entry.comparingByValue())
                .limit(AGED_FLUSHES_MAX)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    @Override
    public void scrubFiles(FileCheck check, Pace pace) throws Pace.Stopped {
        if (isOpenSinceStart(root)) {
            offsets.scrub(check);
        } else {
            check.onSkipped(root);
        }
        for (PartitionLog log : logs()) {
            pace.spent(check.takeBytesRead());
            if (log instanceof SegmentedLog segmented && isServing(log)) {
                synchronized (monitor(log.name())) {
                    if (isServing(log)) {
                        TopicIdFiles.scrub(disk, directoryOf(log.name()), log.topicId(), check);
                        segmented.removals().scrub(check);
                        segmented.digests().scrub(check);
                        segmented.eviction().scrub(check);
                        segmented.resume().scrub(check);
                    }
                }
            }
        }
    }

    private boolean isServing(PartitionLog log) {
        return !closed.get() && !log.offline() && log.equals(logs.get(log.name()));
    }

    @Override
    public boolean isOpenSinceStart(Path directory) {
        return directory.equals(root) && !closed.get() && present();
    }

    @Override
    public void removeDeleted() {
        // A full disk cannot wait for file.delete.delay.ms.
        removed.sweep(space().isFull() ? Long.MAX_VALUE : clock.millis(), this::storeStartOffsets);
    }

    /** A failure must not keep a full disk from getting space, and the {@link FirstSegmentMark} has the same fact. */
    private void storeStartOffsets() {
        try {
            if (present()
                    && logs.values().stream()
                            .anyMatch(log -> log.view().startOffset() > offsets.startOffset(log.name()))) {
                offsets.write(logs.values());
            }
        } catch (IOException e) {
            LOG.warn("The log start offsets of {} cannot be stored now: {}", root, FileReason.of(e));
        }
    }

    @Override
    public List<LogName> resumePointsDue(long nowMs) {
        return resumeSchedule.due(logs.values(), nowMs);
    }

    @Override
    public void flushDue(long nowMs) {
        for (PartitionLog log : flushedByTime.logs()) {
            if (log instanceof SegmentedLog segmented && segmented.flushDue(nowMs)) {
                flusher.force(segmented);
            }
        }
    }

    @Override
    public void heal(long nowMs) {
        replaced.removeIf(old -> old.release("it was opened anew"));
        List<PartitionLog> due = offlineLogs.logs().stream()
                .filter(log -> !refused.containsKey(log.name()) && !log.isLoading())
                .filter(log -> !(log instanceof SegmentedLog segmented) || segmented.retired())
                .filter(log -> retries.due(log.name(), nowMs))
                .toList();
        if ((!due.isEmpty() || troubled()) && probe.takesWrites()) {
            due.forEach(log -> reopen(log, nowMs));
        }
    }

    private void reopen(PartitionLog old, long nowMs) {
        LogName name = old.name();
        if (old instanceof SegmentedLog failed) {
            failed.awaitFlush(); // It could write a snapshot of batches that the recovery truncates.
        }
        synchronized (monitor(name)) {
            if (closed.get() || !old.equals(logs.get(name))) {
                return;
            }
            boolean damaged = false;
            try {
                if (!wasCreated(directoryOf(name))) {
                    LOG.atWarn()
                            .addKeyValue("log", name)
                            .addKeyValue("directory", root)
                            .log("Directory of a log that is offline was removed; the log may be created anew");
                    offsets.forget(List.of(name));
                    logs.remove(name);
                } else {
                    comeBack(old, nowMs);
                }
            } catch (IOException | RuntimeException | InternalError e) {
                damaged = e instanceof Damage;
                LOG.atWarn()
                        .addKeyValue("log", name)
                        .addKeyValue("directory", root)
                        .addKeyValue("reason", FileReason.of(e))
                        .log("Log cannot be opened again yet and stays offline");
                if (old instanceof OfflineLog) {
                    StorageFault fault = new StorageFault(
                            "cannot open log " + name + " in " + directoryOf(name) + ": " + FileReason.of(e), e);
                    add(new OfflineLog(name, old.topicId(), fault));
                }
            }
            retries.made(name, damaged, nowMs);
        }
    }

    private void comeBack(PartitionLog old, long nowMs) throws IOException {
        LogName name = old.name();
        boolean open = old instanceof SegmentedLog;
        long point = open ? ((SegmentedLog) old).recoveryPoint() : offsets.recoveryPoint(name);
        long start = open ? ((SegmentedLog) old).recovery().startToWrite() : offsets.startOffset(name);
        if (old instanceof SegmentedLog failed) {
            failed.chain().markFirstSegmentAgain();
            if (failed.fault().orElseThrow().isDamage() && !failed.recovery().isCutting()) {
                // No crash has torn this log, so everything up to its end was written.
                LogLoader.Before before = new LogLoader.Before(false, point, start, offsets.unbrokenFrom(failed), 0);
                failed.view().segments().all().forEach(failed.chain()::checkpoint);
                new LogRescue(
                                disk,
                                directoryOf(name),
                                before,
                                failed.view().endOffset(),
                                recoverySalvage(name, old.topicId()))
                        .run();
            }
        }
        SegmentedLog log = load(name, false, point, start, new LogStart.Load());
        long end = log.view().endOffset();
        boolean lost = open && end < old.view().endOffset();
        (lost ? LOG.atError() : LOG.atInfo())
                .addKeyValue("log", name)
                .addKeyValue("directory", root)
                .addKeyValue("endOffset", end)
                .addKeyValue("endBefore", open ? old.view().endOffset() : -1)
                .addKeyValue("tookMs", clock.millis() - nowMs)
                .log(lost ? "Log is online again, but the disk has lost the end of it" : "Log is online again");
        add(log);
        if (open) {
            replaced.add((SegmentedLog) old); // who reads it now gets a moment
        }
    }

    @Override
    public Map<Path, Collection<PartitionLog>> byDirectory() {
        return Map.of(root, Collections.unmodifiableCollection(logs.values()));
    }

    @Override
    public List<State> states() {
        long failed =
                offlineLogs.logs().stream().filter(log -> !log.isLoading()).count();
        return List.of(new State(root, logs.size(), (int) failed, Optional.ofNullable(probe.trouble())));
    }

    @Override
    public Optional<String> incomplete() {
        return Optional.empty();
    }

    /** Whether the directory is still the one that was locked. */
    boolean present() {
        return probe.present();
    }

    /** As {@link WriteProbe#requirePresent}. */
    void requirePresent() throws IOException {
        probe.requirePresent();
    }

    /** Fences all logs, because the directory is gone from under them, and gives up the lock; nothing is written. */
    void abandon(StorageFault why) {
        if (closed.compareAndSet(false, true)) {
            lateLoads.close();
            logs.replaceAll((name, log) -> {
                if (log instanceof SegmentedLog segmented) {
                    segmented.fence(why);
                }
                return log;
            });
            flusher.close();
            removed.close();
            lock.close();
        }
    }

    /** Closes the files of an abandoned directory that no writer uses any more; true when there are no others. */
    boolean letGo() {
        replaced.removeIf(old -> old.release("it was opened anew"));
        for (PartitionLog log : logs.values()) {
            if (log instanceof SegmentedLog segmented) {
                if (!segmented.retired()) {
                    return false;
                }
                segmented.release("its directory is gone");
            }
        }
        return true;
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        lateLoads.close();
        flusher.close();
        AtomicBoolean allClean = new AtomicBoolean(true);
        RecoveryLoop.forEach(disk, Math.max(threads, RecoveryLoop.DISK_THREADS), logs(), log -> {
            if (!(log instanceof SegmentedLog segmented && segmented.close())) {
                allClean.set(false);
            }
        });
        replaced.forEach(old -> old.release("it was opened anew"));
        removed.close();
        try {
            offsets.write(logs.values());
            if (allClean.get()) {
                Checkpoint.writeText(disk, root.resolve(CLEAN), "{\"version\":0,\"brokerEpoch\":-1}\n");
            }
        } catch (IOException e) {
            throw new StorageFault("cannot note the stop of " + root + ": " + FileReason.of(e), e);
        } finally {
            lock.close();
            LOG.atInfo()
                    .addKeyValue("directory", root)
                    .addKeyValue("clean", allClean)
                    .log("Data directory closed");
        }
    }

    private void requireOpen() {
        if (closed.get()) {
            throw new IllegalStateException("data directory " + root + " is closed");
        }
    }
}
