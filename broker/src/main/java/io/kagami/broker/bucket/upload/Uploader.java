package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.partition.BackupSource;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.storage.repair.OffloadRepair;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Platform;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads the logs that this broker leads. One loop owns the state and never blocks; workers read the disks and call the bucket. Thread-safe.
 */
public final class Uploader implements UploadCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Uploader.class);
    private static final int CHUNK_LANES = 4;
    private static final int PACK_LANES = 2;
    private static final int PAGE_LANES = 4;
    /** More than the lanes, because each hung disk keeps two. */
    private static final int WORKERS = 16;

    /**
     * @param objectBytes the size of a full chunk or pack, and of the memory of each lane for them
     * @param tailMs how long a tail stays in packs at most
     * @param roundMs how long the background uploads last without a further round
     * @param hungMs a disk counts as hung while one read has taken this long
     */
    record Limits(int objectBytes, long tailMs, long roundMs, long pollMs, long hungMs) {
        private static final int OBJECT_BYTES_MAX = 16 << 20;
        private static final int TAIL_INTERVALS = 150;
        private static final long ROUND_GRACE_MS = 120_000;
        private static final long POLL_MS = 1_000;
        private static final long HUNG_MS = 10_000;

        static Limits of(BucketConfig config, long memoryBytes) {
            return new Limits(
                    (int) Math.min(OBJECT_BYTES_MAX, memoryBytes / (CHUNK_LANES + PACK_LANES)),
                    Math.min(TAIL_INTERVALS * config.intervalMs(), config.historyMs() / 2),
                    config.intervalMs() + ROUND_GRACE_MS,
                    POLL_MS,
                    HUNG_MS);
        }
    }

    /** @param to exclusive */
    public record Range(PartitionId partition, long from, long to) {}

    /**
     * @param lost what the bucket lacks of the offloading logs
     * @param hurriedRound the last round if another would free needed space, or 0
     */
    public record Offloads(List<Range> lost, long hurriedRound) {
        public static final Offloads NONE = new Offloads(List.of(), 0);
    }

    private final Supplier<List<BackupSource>> replicas;
    private final Supplier<BucketState> published;
    private final InstantSource clock;
    private final ScheduledExecutorService loop = Platform.current().newLoop("upload-loop");
    private final ExecutorService workers = Platform.current().newPool("upload", WORKERS);
    private final LocalRound.Context context;
    private final Map<PartitionId, LedLog> logs = new LinkedHashMap<>();
    private String prefix = "";
    private LocalRound current;

    Uploader(
            Supplier<List<BackupSource>> replicas,
            Supplier<BucketState> published,
            ObjectStore store,
            ExtentBuffers buffers,
            InstantSource clock,
            Limits limits) {
        this.replicas = replicas;
        this.published = published;
        this.clock = clock;
        BucketReader reader = new BucketReader(store);
        this.context = new LocalRound.Context(
                store,
                reader,
                new Lanes(PACK_LANES, limits, buffers, this::post, workers),
                new Lanes(PAGE_LANES, limits, buffers, this::post, workers),
                new ChunkUploads(
                        new Lanes(CHUNK_LANES, limits, buffers, this::post, workers),
                        store,
                        reader,
                        limits.objectBytes()),
                limits);
        this.current = new LocalRound(context, BucketState.NONE, 0, limits.objectBytes);
        loop.scheduleWithFixedDelay(logged(this::poll), limits.pollMs, limits.pollMs, TimeUnit.MILLISECONDS);
    }

    /** @param published the metadata that the partitions have followed */
    public static Uploader of(
            PartitionTable partitions,
            Supplier<ClusterImage> published,
            ObjectStore store,
            ExtentBuffers buffers,
            BucketConfig config) {
        return new Uploader(
                partitions::backupSources,
                () -> published.get().bucket(),
                store,
                buffers,
                Platform.current().wallClock(),
                Limits.of(config, HeapPlan.uploadBytesMax()));
    }

    private void poll() {
        context.chunks().poll(logs.values());
        context.reads().dispatch();
        current.skipHungDisks();
    }

    @Override
    public CompletionStage<Void> markStarts(long round) {
        return onLoop(() -> {
            BucketState bucket = published.get();
            require(bucket.round() == round, round);
            endRound();
            follow(bucket);
            current = new LocalRound(context, bucket, clock.millis(), current.nextPackBytes());
            context.chunks().onRound(bucket, context.limits().roundMs);
            logs.values().forEach(current::markStart);
            context.chunks().replacements().onRound(bucket, logs.values());
            poll();
        });
    }

    /** Starts afresh with each log whose term has ended, or whose head is not the one that this broker expects. */
    private void follow(BucketState bucket) {
        Map<PartitionId, LedLog> ended = new HashMap<>();
        logs.values().removeIf(log -> {
            boolean continues = prefix.equals(bucket.prefix())
                    && (log.copy == null || log.copy.follow(bucket.head(log.source.id())))
                    && log.isCurrent();
            if (!continues) {
                ended.put(log.source.id(), log);
                log.drop();
            }
            return !continues;
        });
        prefix = bucket.prefix();
        for (BackupSource replica : replicas.get()) {
            if (replica.leads()) {
                logs.computeIfAbsent(replica.id(), id -> new LedLog(replica, ended.get(id)));
            }
        }
    }

    @Override
    public CompletionStage<Void> markEnds(long round, boolean internal) {
        return onLoop(() -> {
            require(current.isMarking(round), round);
            current.markEnds(internal);
        });
    }

    @Override
    public CompletionStage<Uploaded> upload(long round, long timeoutMs) {
        CompletableFuture<Uploaded> result = new CompletableFuture<>();
        return onLoop(() -> {
                    require(current.isMarking(round), round);
                    LocalRound local = current;
                    Future<?> late =
                            loop.schedule(logged(local::stopWaiting), timeoutMs - timeoutMs / 4, TimeUnit.MILLISECONDS);
                    Future<?> over = loop.schedule(logged(this::endRound), timeoutMs, TimeUnit.MILLISECONDS);
                    local.upload().thenRun(() -> {
                        late.cancel(false);
                        over.cancel(false);
                        result.complete(local.result(logs.values().stream()
                                .filter(log -> log.copy != null)
                                .mapToLong(log -> log.copy.oldestRound())
                                .reduce(round, Math::min)));
                    });
                })
                .thenCompose(begun -> result);
    }

    private void endRound() {
        current.end();
        context.reads().clear();
        context.pages().clear();
    }

    @Override
    public CompletionStage<Void> uploadAgain(PartitionId partition, long generation, long startOffset, long endOffset) {
        return onLoop(() -> {
            LedLog log = logs.get(partition);
            if (log != null && log.copy != null) {
                log.copy.onDamaged(generation, startOffset, endOffset);
            }
        });
    }

    public OffloadRepair offloadRepair() {
        return context.chunks().replacements();
    }

    /** Limits the upload of chunks. Packs are small, and keep the points recent. */
    public void limitRate(LongSupplier bytesPerSecond) {
        post(() -> context.chunks().limitRate(bytesPerSecond));
    }

    /**
     * Stores ranges as chunks without waiting for full ones.
     *
     * @param due past their local retention, which costs at most one small chunk per round
     * @param urgent of logs that this broker leads, and whose disks lack room
     */
    public CompletableFuture<Offloads> offload(List<Range> due, List<Range> urgent) {
        return CompletableFuture.supplyAsync(
                () -> {
                    BucketState bucket = published.get();
                    for (Range range : due) {
                        LedLog log = logs.get(range.partition);
                        if (log != null && log.copy != null && log.dueRound != bucket.round()) {
                            log.dueRound = bucket.round();
                            chunk(log, range);
                        }
                    }
                    boolean worthRound = false;
                    for (Range range : urgent) {
                        LedLog log = logs.get(range.partition);
                        if (log == null || !log.isCurrent()) {
                            worthRound = true; // Its uploads begin with a round.
                        } else if (log.copy != null) {
                            chunk(log, range);
                            // From half of the backlog on, so that rounds are few, and the upload does not run dry.
                            long end = log.copy.offloadableEnd();
                            long gain = end
                                    - Math.max(
                                            range.from,
                                            bucket.head(range.partition).offloadedEnd());
                            worthRound |= gain > 0 && gain >= range.to - end;
                        }
                    }
                    boolean running = bucket.progress().outcome() == BucketState.Outcome.RUNNING;
                    return new Offloads(lost(), worthRound && !running ? bucket.round() : 0);
                },
                loop);
    }

    private void chunk(LedLog log, Range range) {
        log.copy.chunkUpTo(Math.min(range.to, log.source.committedEnd()));
        context.chunks().offer(log);
    }

    private List<Range> lost() {
        return logs.values().stream()
                .filter(log -> log.offloads && log.copy != null)
                .flatMap(log -> log.copy.lost().ranges().stream()
                        .map(range -> new Range(log.source.id(), range.from(), range.to())))
                .toList();
    }

    private static void require(boolean isCurrent, long round) {
        if (!isCurrent) {
            throw new Refused(Errors.NOT_COORDINATOR.code(), "backup round " + round + " is not the current one");
        }
    }

    private CompletableFuture<Void> onLoop(Runnable step) {
        return CompletableFuture.completedFuture(null).thenRunAsync(step, loop);
    }

    private void post(Runnable task) {
        try {
            loop.execute(logged(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("An upload has ended after the shutdown");
        }
    }

    private static Runnable logged(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("A step of the backup failed", e);
            }
        };
    }

    /** It waits for no worker, and interrupts none, because that would close a segment's file. */
    @Override
    public void close() {
        post(() -> {
            endRound();
            logs.values().forEach(LedLog::drop);
            workers.shutdown();
        });
        loop.shutdown();
    }
}
