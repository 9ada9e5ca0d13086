package io.kagami.broker.storage.scrub;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.storage.repair.FileScrub;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ScrubLogs.Log;
import io.kagami.broker.storage.scrub.ScrubState.Cursor;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.NodeScrub.Progress;
import io.kagami.protocol.status.NodeScrub.State;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code scrub}, which runs this node's passes. Thread-safe. The lock guards the state and is never held during a disk call. The
 * thread is not interrupted, because that would close the file that it reads for every reader.
 */
public final class ScrubLoop implements AutoCloseable {
    /** Keeps a pass that is due out of the node's start. */
    static final long START_DELAY_MS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(ScrubLoop.class);
    /** An idle node stores its clock this often, and retries its unrepaired files. */
    private static final long IDLE_MS = TimeUnit.HOURS.toMillis(1);

    private static final long SAVE_MS = 10_000;
    private static final long REPAIR_POLL_MS = 200;
    private static final long REPAIR_WAIT_MS = TimeUnit.HOURS.toMillis(1);
    private static final long CLOSE_MS = 5_000;
    /** Further faults are not retried or logged, so that a failed disk with many logs does not hold up the pass. */
    private static final int PATIENT_SKIPS = 10;

    /** Begins the cursor of the last step, and sorts after the keys of all logs. */
    private static final String BACKUP = "2/";

    public record Settings(long intervalMs, long bytesPerSecond) {}

    private final ScrubLogs logs;
    private final Repairs repairs;
    private final FileScrub files;
    private final ScrubCheckpoint checkpoint;
    private final ScheduledExecutorService thread = Platform.current().newLoop("scrub");
    private final ScrubState state;
    private final long loadedAtMs;
    private final long loadedAtNanos = Platform.nanoTime();
    private volatile Optional<BackupScrub> backup = Optional.empty();
    private Settings settings;
    /** Each pass has its own. The thread changes the state only while the pace that it works with has not been stopped. */
    private ScrubPace pace;
    /** Without the log in progress, whose size is {@link #logBytes}. */
    private Progress finished = Progress.NONE;

    private long logBytes;
    private Repairs.Totals counted = new Repairs.Totals(0, 0, 0);
    private boolean repairing;
    /** Whether this process has run the last step, whose findings are only in memory. */
    private boolean scrubbedBackup;

    private long savedAtMs;
    /** Null before {@link #start}. */
    private Future<?> timer;

    /** Reads the checkpoint. */
    public ScrubLoop(
            Partitions partitions,
            boolean isBroker,
            Repairs repairs,
            FileScrub files,
            ScrubCheckpoint checkpoint,
            Settings settings) {
        this.logs = new ScrubLogs(partitions, repairs);
        this.repairs = repairs;
        this.files = files;
        this.checkpoint = checkpoint;
        this.settings = settings;
        ScrubCheckpoint.Loaded loaded =
                checkpoint.load(isBroker && partitions.all().isEmpty());
        this.state = loaded.state();
        this.loadedAtMs = loaded.nowMs();
        this.pace = new ScrubPace(rate());
    }

    /** Must precede {@link #start}. */
    public void include(BackupScrub step) {
        backup = Optional.of(step);
    }

    List<NodeFinding> backupFindings() {
        return backup.map(BackupScrub::findings).orElse(List.of());
    }

    public void start() {
        wakeIn(0);
    }

    public synchronized void configure(Settings changed) {
        if (!changed.equals(settings)) {
            settings = changed;
            pace.bytesPerSecond(rate());
            if (timer != null) {
                wakeIn(0);
            }
        }
    }

    /**
     * Starts a pass in place of a running one, which may have passed a log before it was damaged.
     *
     * @param bytesPerSecond 0 for the configured rate
     */
    synchronized ScrubStatus startPass(long bytesPerSecond) {
        begin(bytesPerSecond);
        wakeIn(0);
        return status();
    }

    private void begin(long bytesPerSecond) {
        if (!state.running()) {
            counted = repairs.totals();
        }
        state.begin(nowMs(), bytesPerSecond);
        pace.stop();
        pace = new ScrubPace(rate());
        finished = Progress.NONE;
        logBytes = 0;
        repairing = false;
    }

    private long rate() {
        return state.bytesPerSecond > 0 ? state.bytesPerSecond : settings.bytesPerSecond();
    }

    private long nowMs() {
        return loadedAtMs + TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - loadedAtNanos);
    }

    private long dueInMs() {
        long nowMs = nowMs();
        return state.running()
                ? 0
                : Math.max(
                        state.dueInMs(nowMs, settings.intervalMs()),
                        loadedAtMs + Math.min(START_DELAY_MS, settings.intervalMs()) - nowMs);
    }

    private synchronized void wakeIn(long delayMs) {
        if (timer != null) {
            timer.cancel(false);
        }
        if (!thread.isShutdown()) {
            timer = thread.schedule(this::work, delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void work() {
        ScrubPace own;
        boolean running;
        boolean retryFiles;
        Cursor cursor;
        synchronized (this) {
            if (thread.isShutdown()) {
                return;
            }
            if (!state.running() && dueInMs() == 0) {
                begin(0);
            }
            own = pace;
            running = state.running();
            retryFiles = !state.unrepairedFiles.isEmpty();
            cursor = state.cursor;
        }
        long pauseMs = 0;
        try {
            try {
                if (running) {
                    runPass(own);
                } else if (retryFiles) {
                    scrubFiles(own);
                }
                if (!running
                        && !scrubbedBackup
                        && backup.isPresent()
                        && cursor.log().startsWith(BACKUP)) {
                    scrubBackup(backup.get(), own, cursor);
                }
                // The cursor outlasts its pass while that step has findings, so that a restart finds them again.
                if (backupFindings().isEmpty()) {
                    update(own, () -> state.cursor = Cursor.START);
                }
            } catch (Pace.Stopped e) {
                LOG.debug("The pass was replaced, or the node is shutting down");
            }
            save();
        } catch (RuntimeException | Error e) {
            LOG.error("The scrub failed and will be retried", e);
            pauseMs = START_DELAY_MS;
        }
        synchronized (this) {
            wakeIn(Math.max(pauseMs, Math.min(IDLE_MS, dueInMs())));
        }
    }

    private void runPass(ScrubPace own) throws Pace.Stopped {
        save();
        List<Log> all = logs.list();
        long totalBytes = all.stream().mapToLong(Log::bytes).sum();
        Cursor resumed;
        synchronized (this) {
            own.check();
            resumed = state.cursor;
            finished = new Progress(0, totalBytes, 0, all.size());
        }
        LOG.atInfo()
                .addKeyValue("logs", all.size())
                .addKeyValue("bytes", totalBytes)
                .log(resumed.log().isEmpty() ? "Starting a scrub pass" : "Resuming the scrub pass");
        Set<String> skipped = new HashSet<>();
        if (resumed.log().isEmpty()) {
            scrubFilesOrSkip(own, skipped);
        }
        for (Log log : all) {
            if (log.key().compareTo(resumed.log()) >= 0) {
                scrubLog(own, log, resumed);
            }
            update(own, () -> {
                finished = new Progress(finished.bytes() + log.bytes(), totalBytes, finished.logs() + 1, all.size());
                logBytes = 0;
            });
        }
        if (backup.isPresent()) {
            scrubBackup(backup.get(), own, resumed);
        }
        update(own, () -> repairing = true);
        for (long waitedMs = 0; repairs.isBusy() && waitedMs < REPAIR_WAIT_MS; waitedMs += REPAIR_POLL_MS) {
            own.rest(REPAIR_POLL_MS);
        }
        if (!status().unrepairedFiles().isEmpty()) {
            // A repair may have created their partition directory again.
            scrubFilesOrSkip(own, skipped);
        }
        update(own, () -> {
            countRepairs();
            state.end(nowMs());
            own.bytesPerSecond(rate());
            LOG.atInfo().addKeyValue("results", state.last.results()).log("The scrub pass has ended");
        });
    }

    private void scrubBackup(BackupScrub step, ScrubPace own, Cursor resumed) throws Pace.Stopped {
        BackupScrub.Position from = resumed.log().startsWith(BACKUP)
                ? new BackupScrub.Position(resumed.log().substring(BACKUP.length()), resumed.offset())
                : BackupScrub.Position.START;
        advance(own, 0, new Cursor(BACKUP + from.log(), from.offset(), 0, 0));
        save();
        step.run(from, new BackupScrub.Pass() {
            @Override
            public void spent(long bytes) throws Pace.Stopped {
                own.spent(bytes);
            }

            @Override
            public void rest(long ms) throws Pace.Stopped {
                own.rest(ms);
            }

            @Override
            public void reached(BackupScrub.Position position) throws Pace.Stopped {
                advance(own, 0, new Cursor(BACKUP + position.log(), position.offset(), 0, 0));
            }
        });
        scrubbedBackup = true;
    }

    /** @param skipped what this pass has counted already */
    private void scrubFilesOrSkip(ScrubPace own, Set<String> skipped) throws Pace.Stopped {
        try {
            for (Path directory : scrubFiles(own).skipped()) {
                if (skipped.add(directory.toString())) {
                    skip(own, directory.toString(), new StorageFault("the log directory is offline", null));
                }
            }
        } catch (RuntimeException e) {
            String name = "the metadata log and the checkpoints";
            if (skipped.add(name)) {
                skip(own, name, e);
            }
        }
    }

    private FileScrub.Result scrubFiles(ScrubPace own) throws Pace.Stopped {
        FileScrub.Result result = files.run(own);
        synchronized (this) {
            state.current.repairedFiles += state.running() ? result.repaired().size() : 0;
            state.unrepairedFiles = result.unrepaired().stream()
                    .limit(ScrubState.NAMED_MAX)
                    .map(Path::toString)
                    .toList();
        }
        return result;
    }

    private void scrubLog(ScrubPace own, Log log, Cursor resumed) throws Pace.Stopped {
        own.takeBytes();
        try {
            Cursor at = log.key().equals(resumed.log()) ? resumed : new Cursor(log.key(), 0, logs.endOffset(log), 0);
            advance(own, log.bytes(), at);
            while (at.offset() != Repairs.DONE) {
                long next = logs.scrub(log, at.offset(), at.endOffset(), own, isPatient());
                at = new Cursor(log.key(), next, at.endOffset(), at.bytes() + own.takeBytes());
                advance(own, log.bytes(), at);
            }
        } catch (RuntimeException | InternalError e) {
            // A mapped index that was shortened raises InternalError.
            skip(own, log.name(), e);
            advance(own, log.bytes(), new Cursor(log.key(), Repairs.DONE, 0, 0));
        }
    }

    private void advance(ScrubPace own, long sizeInBytes, Cursor to) throws Pace.Stopped {
        update(own, () -> {
            state.cursor = to;
            logBytes = sizeInBytes;
        });
        if (nowMs() - savedAtMs >= SAVE_MS) {
            save();
        }
    }

    private synchronized boolean isPatient() {
        return state.current.skippedLogs < PATIENT_SKIPS;
    }

    private void skip(ScrubPace own, String name, Throwable fault) throws Pace.Stopped {
        update(own, () -> {
            if (state.current.skippedLogs++ == 0) {
                state.current.skipReason = name + ": " + Texts.reason(fault);
            }
        });
        if (isPatient()) {
            LOG.atWarn()
                    .setCause(fault instanceof StorageFault ? null : fault)
                    .log("The scrub skips {}: {}", name, Texts.reason(fault));
        }
    }

    private synchronized void update(ScrubPace own, Runnable change) throws Pace.Stopped {
        own.check();
        change.run();
    }

    private void countRepairs() {
        Repairs.Totals totals = repairs.totals();
        state.current.rebuiltSegments += totals.rebuiltSegments() - counted.rebuiltSegments();
        state.current.repairedSegments += totals.repairedSegments() - counted.repairedSegments();
        state.current.lostRanges += totals.lostRanges() - counted.lostRanges();
        counted = totals;
    }

    private void save() {
        ByteBuffer encoded;
        synchronized (this) {
            if (state.running()) {
                countRepairs();
            }
            savedAtMs = nowMs();
            encoded = checkpoint.encode(state, savedAtMs);
        }
        checkpoint.store(encoded);
    }

    public synchronized ScrubStatus status() {
        long bytes = finished.bytes() + Math.min(logBytes, state.cursor.bytes() + pace.bytes());
        return new ScrubStatus(
                !state.running() ? State.IDLE : repairing ? State.REPAIRING : State.SCANNING,
                state.pass,
                state.endedPass,
                state.completedAtMs != ScrubState.NEVER,
                nowMs() - Math.max(0, state.completedAtMs),
                settings.intervalMs(),
                new Progress(bytes, finished.totalBytes(), finished.logs(), finished.totalLogs()),
                state.last.results(),
                state.last.skipReason,
                state.unrepairedFiles,
                repairs.damage());
    }

    @Override
    public void close() {
        synchronized (this) {
            pace.stop();
            thread.shutdown();
        }
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("The scrub is still waiting for a disk");
        }
    }
}
