package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.NotLocalException;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Platform;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the reads from the bucket in their order, within the limits on threads, memory and rate. Equal reads share one download. Thread-safe. */
final class Downloads {
    private static final Logger LOG = LoggerFactory.getLogger(Downloads.class);
    private static final int QUEUED_MAX = 10_000;
    private static final long TICK_MS = 50;
    private static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Leaves half of the store's connections to the backup. */
    private static final int THREADS_MAX = 32;

    /** The readers of a queued download are woken after this time. It is dropped if none of them asks again. */
    private static final long WAKE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A queued read fails when none has succeeded for this long. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** One download. Only {@link #run} may block. */
    interface Job {
        Object key();

        PartitionId partition();

        boolean isCached();

        /** The size of its result; 0 for a lookup. */
        default int bytes() {
            return 0;
        }

        /** Takes the room for the result. If that succeeds, {@link #run} follows. */
        default boolean reserve() {
            return true;
        }

        /** The downloads that it does as well, once it has its room. It reports each result, also its own, to {@link Downloads#onArrival}. */
        default List<? extends Job> followers() {
            return List.of();
        }

        void run() throws BucketException;
    }

    private static final class Task {
        final Job job;
        CompletableFuture<Void> ended = new CompletableFuture<>();
        long sinceNanos = Platform.nanoTime();
        long demandedNanos;
        Throwable failure;
        List<Task> followers = List.of();

        Task(Job job) {
            this.job = job;
        }

        long transferBytes() {
            return job.bytes()
                    + followers.stream().mapToLong(Task::transferBytes).sum();
        }

        int memory() {
            return ExtentBuffers.memoryFor(job.bytes());
        }
    }

    private final BucketReads.Limits limits;
    private final ReadFailures failures;
    private final Platform platform = Platform.current();

    /** Queued, running, or failed within the backoff. */
    private final Map<Object, Task> tasks = new LinkedHashMap<>();

    /** Lookups do not wait behind extents, which may wait for room. */
    private final Deque<Task> lookups = new ArrayDeque<>();

    private final Deque<Task> extents = new ArrayDeque<>();
    private final Deque<Task> failed = new ArrayDeque<>();
    private ExecutorService readers = platform.newPool("bucket-read", 1);
    private int threads = 1;
    private int running;
    private long memoryInUse;
    private long throttledUntilNanos;
    private long succeededNanos;
    private long downloadedBytes;
    private boolean ticking;
    private boolean closed;

    Downloads(BucketReads.Limits limits, ReadFailures failures) {
        this.limits = limits;
        this.failures = failures;
    }

    /** Returns what the reader must throw. */
    synchronized NotLocalException demand(Job job) {
        Task task = tasks.get(job.key());
        if (closed || (task == null && queued() >= QUEUED_MAX)) {
            return NotLocalException.unavailable(
                    closed ? "the node is stopping" : "too many reads are waiting for the bucket", null);
        }
        if (task == null) {
            task = new Task(job);
            if (job.isCached()) {
                task.ended.complete(null);
            } else {
                tasks.put(job.key(), task);
                (job.bytes() == 0 ? lookups : extents).add(task);
                dispatch();
            }
        } else if (task.failure == null && task.ended.isDone()) {
            task.ended = new CompletableFuture<>();
        }
        task.demandedNanos = platform.monotonicNanos();
        return task.failure == null
                ? NotLocalException.downloading(task.ended)
                : NotLocalException.unavailable(
                        "the bucket cannot be read: " + Texts.reason(task.failure), task.failure);
    }

    /** Starts a read-ahead only if no reader waits. Returns false if the limits prevent it. */
    synchronized boolean offer(Job job) {
        if (has(job)) {
            return true;
        }
        Task task = new Task(job);
        boolean started = queued() == 0 && start(task);
        if (started) {
            tasks.put(job.key(), task);
        }
        return started;
    }

    /** Whether it is cached, has been asked for, or has just failed. */
    synchronized boolean has(Job job) {
        return tasks.containsKey(job.key()) || job.isCached();
    }

    /** Wakes the readers of one result while its download continues. */
    void onArrival(Job job) {
        Task task;
        synchronized (this) {
            task = tasks.remove(job.key());
            // An occasional lookup must not hide that the extents get no room.
            if (job.bytes() > 0 || !lookups.isEmpty()) {
                succeededNanos = platform.monotonicNanos();
            }
            downloadedBytes += job.bytes();
        }
        failures.onSuccess(job.partition(), job.key());
        task.ended.complete(null);
    }

    synchronized void dispatch() {
        for (boolean started = true; started; ) {
            started = startFirst(extents);
            started |= startFirst(lookups);
        }
        if (!ticking && !closed && (queued() > 0 || !failed.isEmpty())) {
            ticking = true;
            platform.schedule(this::tick, TICK_MS);
        }
    }

    /** The last free thread goes to the read that has waited longer. */
    private boolean startFirst(Deque<Task> queue) {
        if (queue.isEmpty()
                || (!lookups.isEmpty() && lookups.element().sinceNanos < queue.element().sinceNanos)
                || !start(queue.element())) {
            return false;
        }
        queue.remove();
        return true;
    }

    private boolean start(Task task) {
        int bytes = task.job.bytes();
        long now = platform.monotonicNanos();
        boolean exceedsMemory = memoryInUse > 0 && memoryInUse + task.memory() > limits.memoryBytes();
        if (closed
                || running >= resizePool()
                || (bytes > 0 && (exceedsMemory || now < throttledUntilNanos))
                || !task.job.reserve()) {
            return false;
        }
        task.followers = task.job.followers().stream().map(Task::new).toList();
        task.followers.forEach(follower -> tasks.put(follower.job.key(), follower));
        running++;
        memoryInUse += task.memory();
        throttledUntilNanos = Math.max(throttledUntilNanos, now - TimeUnit.MILLISECONDS.toNanos(2 * TICK_MS))
                + TimeUnit.SECONDS.toNanos(task.transferBytes())
                        / limits.bytesPerSecond().getAsLong();
        readers.execute(() -> run(task));
        return true;
    }

    /** A pool starts all its threads, so it is no larger than the limit, which can change. */
    private int resizePool() {
        int wanted = (int) Math.min(THREADS_MAX, limits.threads().getAsLong());
        if (wanted != threads) {
            readers.shutdown();
            readers = platform.newPool("bucket-read", wanted);
            threads = wanted;
        }
        return threads;
    }

    private void run(Task task) {
        List<Task> unfinished = new ArrayList<>();
        Throwable failure = null;
        try {
            task.job.run();
        } catch (BucketException e) {
            failure = e;
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("A read from the bucket has failed", e);
            failure = e;
        }
        synchronized (this) {
            running--;
            memoryInUse -= task.memory();
            Stream.concat(Stream.of(task), task.followers.stream())
                    .filter(each -> tasks.remove(each.job.key(), each))
                    .forEach(unfinished::add);
            // The later ones were not tried, so their readers ask for them again.
            if (failure != null && !closed && !unfinished.isEmpty()) {
                fail(unfinished.get(0), failure);
            }
            dispatch();
        }
        unfinished.forEach(each -> each.ended.complete(null));
    }

    private void fail(Task task, Throwable failure) {
        task.failure = failure;
        task.sinceNanos = platform.monotonicNanos();
        tasks.put(task.job.key(), task);
        failed.add(task);
        failures.onFailure(task.job.partition(), task.job.key(), failure);
    }

    private void tick() {
        List<CompletableFuture<Void>> woken = new ArrayList<>();
        synchronized (this) {
            ticking = false;
            long now = platform.monotonicNanos();
            // A rate that has been raised applies at once.
            throttledUntilNanos = Math.min(
                    throttledUntilNanos,
                    now
                            + TimeUnit.SECONDS.toNanos(Math.max(ObjectBuilder.EXTENT_BYTES, limits.memoryBytes()))
                                    / limits.bytesPerSecond().getAsLong());
            while (!failed.isEmpty() && now - failed.element().sinceNanos >= BACKOFF_NANOS) {
                tasks.remove(failed.remove().job.key());
            }
            for (Deque<Task> queue : List.of(lookups, extents)) {
                while (!queue.isEmpty() && now - Math.max(succeededNanos, queue.element().sinceNanos) >= STALL_NANOS) {
                    woken.add(queue.element().ended);
                    fail(queue.remove(), new TimeoutException(stallReason(now)));
                }
                queue.stream()
                        .filter(task -> now - task.demandedNanos >= WAKE_NANOS)
                        .forEach(task -> woken.add(task.ended));
                queue.removeIf(
                        task -> now - task.demandedNanos >= 2 * WAKE_NANOS && tasks.remove(task.job.key(), task));
            }
            dispatch();
        }
        woken.forEach(ended -> ended.complete(null));
    }

    private String stallReason(long now) {
        if (now < throttledUntilNanos) {
            return BrokerKey.REMOTE_FETCH_RATE.key() + " is too low";
        }
        return running > 0 ? "the earlier reads do not finish" : "responses that clients do not read fill the cache";
    }

    synchronized int queued() {
        return lookups.size() + extents.size();
    }

    synchronized long downloadedBytes() {
        return downloadedBytes;
    }

    void close() {
        List<Task> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(tasks.values());
            lookups.clear();
            extents.clear();
            readers.shutdown();
        }
        open.forEach(task -> task.ended.complete(null));
    }
}
