package io.kagami.broker.partition.api.disk;

import io.kagami.broker.network.Session;
import io.kagami.log.LogView;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The reads of one log directory that are under way, and the outcomes of those that have ended. An outcome outlasts its request, because a fetch
 * responds as soon as it has enough from other partitions, and the next one then takes it. Thread-safe.
 */
final class DirectoryReads {
    /** After this time, the bytes may have left the page cache or changed, so they are read again. */
    static final long OUTCOME_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** Of the reads under way, and again of the outcomes. */
    static final int READS_MAX = 8192;

    /** What a small read counts against its connection's limit. */
    static final int READ_BYTES_MIN = 16 << 10;

    /** Reading an index can wait for the disk, so one connection must not occupy all threads for cached reads. */
    static final int CACHED_THREADS_PER_CONNECTION = 2;

    /**
     * What to read.
     *
     * @param bytes about how many
     * @param cached whether the other steps will find their bytes in memory
     * @param prepare a step that is repeated while it returns true
     * @param finish the last step
     */
    record Work(
            Object partition,
            LogView view,
            long bytes,
            BooleanSupplier cached,
            BooleanSupplier prepare,
            Supplier<?> finish) {}

    /** A connection's reads under way. */
    private static final class Backlog {
        private final SequencedSet<DiskRead> reads = new LinkedHashSet<>();
        private long bytes;
    }

    private final Executor threads;
    /** Every read begins here, and leaves if it needs the disk, so that one of cached bytes never waits behind those. */
    private final ReadQueue cached;

    private final ReadQueue cold;
    private final LongSupplier nanoTime;
    private final SequencedMap<Object, DiskRead> running = new LinkedHashMap<>();
    /** In the order in which they ended. */
    private final SequencedMap<Object, DiskRead> outcomes = new LinkedHashMap<>();

    private final Map<Session, Backlog> backlogs = new HashMap<>();

    DirectoryReads(Executor cachedThreads, Executor threads, LongSupplier nanoTime) {
        this.threads = threads;
        this.cached = new ReadQueue(cachedThreads, CACHED_THREADS_PER_CONNECTION);
        this.cold = new ReadQueue(threads, Integer.MAX_VALUE);
        this.nanoTime = nanoTime;
    }

    /** Runs a short task that may wait for the disk. */
    void execute(Runnable task) {
        threads.execute(task);
    }

    synchronized Optional<DiskRead> outcome(Object key) {
        long nowNanos = nanoTime.getAsLong();
        while (!outcomes.isEmpty()
                && nowNanos - outcomes.firstEntry().getValue().endedNanos() > OUTCOME_NANOS_MAX) {
            outcomes.pollFirstEntry();
        }
        return Optional.ofNullable(outcomes.get(key));
    }

    synchronized void forget(Object key, DiskRead read) {
        outcomes.remove(key, read);
    }

    /**
     * Starts the read, unless it is under way or has just ended, or there are too many.
     *
     * @param backlogMax the bytes of the connection's reads under way from which it gets no further one
     * @return the read after whose end the caller should ask again
     */
    DiskRead start(Object key, Session connection, long backlogMax, Work work) {
        Job job;
        synchronized (this) {
            DiskRead known = running.getOrDefault(key, outcomes.get(key));
            if (known != null) {
                return known;
            }
            Backlog backlog = backlogs.get(connection);
            if (backlog != null && backlog.bytes >= backlogMax) {
                return backlog.reads.getLast();
            }
            if (running.size() >= READS_MAX) {
                return running.lastEntry().getValue();
            }
            job = new Job(key, connection, work);
            running.put(key, job.read);
            backlog = backlogs.computeIfAbsent(connection, absent -> new Backlog());
            backlog.reads.add(job.read);
            backlog.bytes += job.bytes;
        }
        cached.add(connection, work.partition(), job);
        return job.read;
    }

    void readAhead(Session connection, Object partition, ReadQueue.Job job) {
        cold.addAhead(connection, partition, () -> !connection.closed() && job.step());
    }

    private final class Job implements ReadQueue.Job {
        private final Object key;
        private final Session connection;
        private final Work work;
        private final long bytes;
        private final DiskRead read;
        private boolean begun;

        Job(Object key, Session connection, Work work) {
            this.key = key;
            this.connection = connection;
            this.work = work;
            this.read = new DiskRead(work.view(), nanoTime.getAsLong());
            this.bytes = Math.max(READ_BYTES_MIN, work.bytes());
        }

        @Override
        public boolean step() {
            boolean wanted = !connection.closed();
            Object value = null;
            Throwable failure = null;
            try {
                boolean first = !begun;
                begun = true;
                if (wanted && first && !work.cached().getAsBoolean()) {
                    cold.add(connection, work.partition(), this);
                    return false;
                }
                if (wanted && work.prepare().getAsBoolean()) {
                    return true;
                }
                value = wanted ? work.finish().get() : null;
            } catch (RuntimeException | Error e) {
                failure = e;
            }
            end(wanted, value, failure);
            read.ended().complete(null);
            return false;
        }

        private void end(boolean wanted, Object value, Throwable failure) {
            synchronized (DirectoryReads.this) {
                running.remove(key);
                Backlog backlog = backlogs.get(connection);
                backlog.reads.remove(read);
                backlog.bytes -= bytes;
                if (backlog.reads.isEmpty()) {
                    backlogs.remove(connection);
                }
                if (wanted) {
                    read.store(value, failure, nanoTime.getAsLong());
                    outcomes.put(key, read);
                }
                if (outcomes.size() > READS_MAX) {
                    outcomes.pollFirstEntry();
                }
            }
        }
    }
}
