package io.kagami.log;

import io.kagami.log.core.Pause;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a node opens its logs, and how far it has got. After a crash, a few logs can take much longer than the others. The start then goes on
 * without them, and each is offline until it is open. Thread-safe.
 */
public final class LogStart {
    /** A log that opens later costs records in the metadata and up to a second, so a start first waits this long. */
    static final long WAIT_MS = 3_000;

    private static final Logger LOG = LoggerFactory.getLogger(LogStart.class);
    private static final long REPORT_EVERY_MS = 10_000;

    private final int threads;
    private final Predicate<LogName> mayOpenLater;
    private final InstantSource clock;
    private final Set<Load> unfinished = new HashSet<>();
    private int logs;
    private long finishedBytes;
    private Pause quiet;

    /** The opening of one log. */
    static final class Load {
        /** Written by the one thread that loads. */
        private volatile long bytes;

        private volatile boolean cancelled;

        /** The log is being deleted, or the node stops. */
        static final class Cancelled extends InterruptedIOException {
            private static final long serialVersionUID = 1L;
        }

        /** Before a batch is used. Ending here leaves the files as a crash would. */
        void onBatch(int size) throws Cancelled {
            if (cancelled) {
                throw new Cancelled();
            }
            long sum = bytes + size;
            bytes = sum;
        }

        void cancel() {
            cancelled = true;
        }

        boolean isCancelled() {
            return cancelled;
        }
    }

    /**
     * @param threads the logs that each directory opens or closes at once
     * @param mayOpenLater whether the node can start without a log
     */
    public LogStart(int threads, Predicate<LogName> mayOpenLater, InstantSource clock) {
        this.threads = threads;
        this.mayOpenLater = mayOpenLater;
        this.clock = clock;
        this.quiet = Pause.of(clock.millis(), REPORT_EVERY_MS);
    }

    /** Waits for all logs. */
    static LogStart whole(int threads, InstantSource clock) {
        return new LogStart(threads, name -> false, clock);
    }

    int threads() {
        return threads;
    }

    boolean mayOpenLater(LogName name) {
        return mayOpenLater.test(name);
    }

    synchronized Load begin() {
        Load load = new Load();
        unfinished.add(load);
        logs++;
        return load;
    }

    synchronized void finish(Load load) {
        unfinished.remove(load);
        finishedBytes += load.bytes;
        report();
    }

    /** @param bytes of the batches that had to be scanned */
    public record Progress(int openLogs, int logs, long bytes) {
        public String text() {
            return String.format(
                    Locale.ROOT, "%,d of %,d logs are open, after a scan of %,d MiB", openLogs, logs, bytes >> 20);
        }
    }

    /** Empty unless a log is still being opened. */
    public synchronized Optional<Progress> progress() {
        long bytes = finishedBytes
                + unfinished.stream().mapToLong(load -> load.bytes).sum();
        return unfinished.isEmpty()
                ? Optional.empty()
                : Optional.of(new Progress(logs - unfinished.size(), logs, bytes));
    }

    /** Logs the progress, unless it has just done so. */
    synchronized void report() {
        if (quiet.isOver(clock.millis())) {
            quiet = Pause.of(clock.millis(), REPORT_EVERY_MS);
            progress().ifPresent(now -> LOG.info("Recovering the logs: {}", now.text()));
        }
    }
}
