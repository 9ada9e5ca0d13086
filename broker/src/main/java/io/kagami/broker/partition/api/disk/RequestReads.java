package io.kagami.broker.partition.api.disk;

import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.api.disk.DirectoryReads.Work;
import io.kagami.log.Fetched;
import io.kagami.log.LogFetch;
import io.kagami.log.LogFetch.Kind;
import io.kagami.log.LogFetches;
import io.kagami.log.LogLoad;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.disk.FileReason;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reads of one look at a request's partitions, on the connection's thread. No method waits: one that needs the disk starts a read among the
 * {@link DiskReads} and throws {@link NotLocalException}, and the same call of a later look gets the outcome.
 */
public final class RequestReads {
    /** How long a response that has enough may wait for a read, so that a healthy disk delivers all partitions together. */
    public static final long GRACE_MS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(RequestReads.class);

    /** A log is truncated only between two leader epochs. */
    private record Key(Object owner, Partition partition, int leaderEpoch, Object what) {}

    private record Range(Kind kind, long offset, int bytesMax) {}

    /** Waits for the disk. */
    public interface Search<T> {
        T run() throws IOException;

        private T unchecked() {
            try {
                return run();
            } catch (IOException e) {
                throw new StorageFault(FileReason.of(e), e);
            }
        }
    }

    private final DiskReads disks;
    private final Session connection;
    private final Object owner;
    private final long bytesMax;
    private final List<DiskRead> awaited = new ArrayList<>();
    private final List<Runnable> onUse = new ArrayList<>();
    private final List<Runnable> readsAhead = new ArrayList<>();
    private long takenBytes;

    /**
     * @param owner requests with the same owner take each other's outcomes
     * @param bytesMax of the response; a connection has about that much under way on each disk
     */
    public RequestReads(DiskReads disks, Session connection, Object owner, long bytesMax) {
        this.disks = disks;
        this.connection = connection;
        this.owner = owner;
        this.bytesMax = bytesMax;
    }

    /**
     * @param wanted what fits into the response now
     * @param whole what to read from the disk: the same or more, whatever the other partitions have
     */
    public Fetched fetch(Partition partition, LogView view, LogFetch wanted, LogFetch whole) {
        LogFetches fetches =
                view.fetches(task -> disks.fetches(view.logDirectory()).execute(task));
        return fetches.cached(wanted).orElseGet(() -> fromDisk(partition, view, fetches, wanted, whole));
    }

    private Fetched fromDisk(Partition partition, LogView view, LogFetches fetches, LogFetch wanted, LogFetch whole) {
        DirectoryReads directory = disks.fetches(view.logDirectory());
        Kind kind = whole.kind() == Kind.FOLLOWER ? Kind.VERIFIED : whole.kind();
        Key key = key(partition, new Range(kind, whole.offset(), whole.bytesMax()));
        DiskRead read = outcome(directory, key, view);
        if (read != null) {
            LogLoad.Result loaded = read.outcome(LogLoad.Result.class);
            Optional<Fetched> taken = fetches.take(loaded, wanted);
            if (taken.isPresent()) {
                int bytes = taken.get().slice().map(LogSlice::sizeInBytes).orElse(0);
                if (bytes > 0 || loaded.isEmpty()) {
                    onUse.add(() -> directory.forget(key, read));
                }
                takenBytes += bytes;
                if (taken.get().endsBelow(whole.upperOffset())) {
                    LogFetch next =
                            new LogFetch(kind, taken.get().endOffset().getAsLong(), Long.MAX_VALUE, bytes, true);
                    readsAhead.add(() -> readAhead(directory, partition, fetches.load(next)));
                }
                return taken.get();
            }
            directory.forget(key, read);
        }
        LogLoad load = fetches.load(whole);
        throw start(
                directory,
                key,
                new Work(partition, view, fetches.estimate(whole), load::isCached, load::loadPiece, load::finish));
    }

    /**
     * Returns what the search has returned on a thread of the view's directory, once. What it has thrown is thrown until {@link #onSent}.
     *
     * @param name equal for equal searches
     */
    public <T> T search(Partition partition, LogView view, Object name, Class<T> type, Search<T> search) {
        DirectoryReads directory = disks.searches(view.logDirectory());
        Key key = key(partition, name);
        DiskRead read = outcome(directory, key, view);
        if (read == null) {
            throw start(directory, key, new Work(partition, view, 0, () -> false, () -> false, search::unchecked));
        }
        T found = read.outcome(type);
        directory.forget(key, read);
        return found;
    }

    private Key key(Partition partition, Object what) {
        return new Key(owner, partition, partition.leaderEpoch(), what);
    }

    /** Null if there is none, or if another read would do better. */
    private DiskRead outcome(DirectoryReads directory, Key key, LogView view) {
        DiskRead read = directory.outcome(key).orElse(null);
        if (read == null || read.failure() == null) {
            return read;
        }
        // The segment was replaced while the read was queued.
        boolean overtaken =
                read.failure() instanceof StaleViewException && !read.view().equals(view);
        if (overtaken || (read.failure() instanceof NotLocalException miss && miss.isDownloading())) {
            directory.forget(key, read);
        } else {
            onUse.add(() -> directory.forget(key, read));
        }
        return overtaken ? null : read;
    }

    private NotLocalException start(DirectoryReads directory, Key key, Work work) {
        DiskRead read = directory.start(key, connection, bytesMax - takenBytes, work);
        awaited.add(read);
        return read.miss();
    }

    private void readAhead(DirectoryReads directory, Partition partition, LogLoad load) {
        directory.readAhead(connection, partition, () -> {
            try {
                if (load.loadPiece()) {
                    return true;
                }
                load.checkAhead();
            } catch (RuntimeException e) {
                LOG.debug(
                        "A read-ahead of {} has failed; the next fetch reports the cause if it persists", partition, e);
            }
            return false;
        });
    }

    /** Whether this look has left something out that is being read from a disk. */
    public boolean isWaiting() {
        return !awaited.isEmpty();
    }

    /** The time until all awaited reads are older than {@link #GRACE_MS}, or 0. A hung read therefore delays only one response. */
    public long graceMs() {
        return awaited.stream().mapToLong(RequestReads::graceMs).reduce(0, Math::max);
    }

    private static long graceMs(DiskRead read) {
        return GRACE_MS - TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - read.beganNanos());
    }

    /** Runs the action on any thread when the reads that are within their grace have ended. */
    public void afterGrace(Runnable action) {
        CompletableFuture.allOf(awaited.stream()
                        .filter(read -> graceMs(read) > 0)
                        .distinct()
                        .map(DiskRead::ended)
                        .toArray(CompletableFuture<?>[]::new))
                .thenRun(action);
    }

    /** What was fetched so far is sent. Each outcome serves one response, so that every read of old batches verifies them. */
    public void onSent() {
        onUse.forEach(Runnable::run);
        onUse.clear();
    }

    /** Starts reading what follows the batches that have come from a disk, while the client processes those. */
    public void readAhead() {
        readsAhead.forEach(Runnable::run);
    }
}
