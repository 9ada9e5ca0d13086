package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.ChunkRun;
import io.kagami.broker.bucket.upload.core.Contents;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.partition.BackupSource;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Uploads chunks during and between rounds. The logs take turns, and those that a round waits for go first. Used on the uploader's loop. */
final class ChunkUploads {
    private static final long BACKOFF_MS_MIN = 500;
    private static final long BACKOFF_MS_MAX = 30_000;

    /** @param restBytes what the log has committed after the range that was read, or after the last one if none was due */
    private record Read(Optional<RangeRead> range, long restBytes) {}

    private final Lanes lanes;
    private final ChunkChain chain;
    private final BucketReader reader;
    private final int chunkBytes;
    private final ReadBack readBack;
    private final Replacements replacements;
    private LongSupplier bytesPerSecond = () -> Long.MAX_VALUE;
    /** What the rate allows until the next poll. It is negative after a larger chunk. */
    private double creditBytes;

    private long creditedNanos = Platform.nanoTime() - TimeUnit.SECONDS.toNanos(1);
    private BucketState bucket = BucketState.NONE;
    private long untilNanos;
    private long resumeNanos;
    private long backoffMs;
    /** Null if the last upload has succeeded. */
    private Throwable bucketFailure;

    ChunkUploads(Lanes lanes, ObjectStore store, BucketReader reader, int chunkBytes) {
        this.lanes = lanes;
        this.chain = new ChunkChain(store);
        this.reader = reader;
        this.readBack = new ReadBack(store, lanes);
        this.replacements = new Replacements(lanes, store, readBack, this::spend);
        this.chunkBytes = chunkBytes;
    }

    Replacements replacements() {
        return replacements;
    }

    void limitRate(LongSupplier limit) {
        bytesPerSecond = limit;
    }

    /** Uploads stop after the given time, because nothing may commit or collect their objects without further rounds. */
    void onRound(BucketState state, long durationMs) {
        bucket = state;
        untilNanos = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs);
        resumeNanos = 0;
    }

    /** Called periodically. It looks at a log's plan only if the log may have grown by a chunk. */
    void poll(Collection<LedLog> logs) {
        for (LedLog log : logs) {
            if (log.copy != null && log.isCurrent() && noteGrowth(log) && log.unreadBytes >= chunkBytes) {
                offer(log);
            }
        }
        long nowNanos = Platform.nanoTime();
        double rate = (double) bytesPerSecond.getAsLong();
        creditBytes = Math.min(rate, creditBytes + rate * (double) (nowNanos - creditedNanos) / 1e9);
        creditedNanos = nowNanos;
        lanes.pause(creditBytes < 0 || nowNanos < resumeNanos || nowNanos >= untilNanos);
        lanes.dispatch();
    }

    private static boolean noteGrowth(LedLog log) {
        long size = log.source.view().sizeInBytes();
        long growth = Math.max(0, size - log.seenSizeInBytes);
        log.seenSizeInBytes = size;
        log.unreadBytes += growth;
        return growth > 0;
    }

    /** Completes when the log's chunks reach its marked end, or one has failed. */
    CompletableFuture<Void> await(LedLog log) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        log.awaited = done;
        log.turn = null;
        offer(log);
        return done;
    }

    /** What keeps the log's chunks from being stored, other than their number. */
    Optional<Throwable> obstacle(LedLog log) {
        return Optional.ofNullable(log.readFailure == null ? bucketFailure : log.readFailure);
    }

    boolean hangs(Object disk) {
        return lanes.hangs(disk);
    }

    /** Queues the log if a chunk may be due. */
    void offer(LedLog log) {
        readBack.compare(log);
        if (log.turn == null && next(log).isPresent()) {
            Object turn = new Object();
            log.turn = turn;
            lanes.submit(
                    log.source.disk(),
                    log.awaited != null,
                    lane -> log.turn == turn ? read(log, lane) : CompletableFuture.completedFuture(null));
        }
        if (log.awaited != null
                && (log.readFailure != null
                        || !log.isCurrent()
                        || !log.copy.unstored(log.markedEnd).any())) {
            endWait(log);
        }
    }

    static void endWait(LedLog log) {
        CompletableFuture<Void> awaited = log.awaited;
        log.awaited = null;
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    private Optional<LogCopy.Order> next(LedLog log) {
        if (log.copy == null || log.reading || log.readFailure != null || !log.isCurrent()) {
            return Optional.empty();
        }
        noteGrowth(log);
        return log.copy.next(
                log.source.view().startOffset(),
                log.source.committedEnd(),
                log.markedEnd,
                log.unreadBytes >= chunkBytes);
    }

    private CompletableFuture<Void> read(LedLog log, Lanes.Lane lane) {
        log.turn = null;
        LogCopy.Order order = next(log).orElse(null);
        if (order == null) {
            offer(log);
            return CompletableFuture.completedFuture(null);
        }
        BucketHead head = log.copy.base();
        ChunkChain.Link link = chain.link(order, head);
        log.reading = true;
        return lane.read(() -> read(log.source, order, head, lane.arena()))
                .handle((read, failure) -> {
                    log.reading = false;
                    log.readFailure = failure;
                    CompletableFuture<Void> stored = CompletableFuture.completedFuture(null);
                    if (failure == null && log.isCurrent()) {
                        log.unreadBytes = log.copy.isExtension(order.run()) ? read.restBytes : log.unreadBytes;
                        stored = read.range
                                .map(range -> store(log, link, range, lane))
                                .orElse(stored);
                    }
                    offer(log);
                    return stored;
                })
                .thenCompose(stored -> stored);
    }

    private Read read(BackupSource log, LogCopy.Order order, BucketHead head, Arena arena) throws IOException {
        if (order.onlyIfFull()) {
            long bytes = RangeRead.sizeOf(log, OffsetRanges.of(order.from(), log.committedEnd()));
            if (bytes < chunkBytes) {
                return new Read(Optional.empty(), bytes);
            }
        }
        RangeRead range = new RangeRead(log, arena, order.from()).chunk(order, head, reader);
        return new Read(
                Optional.of(range),
                RangeRead.sizeOf(log, OffsetRanges.of(range.contents().endOffset(), log.committedEnd())));
    }

    private CompletableFuture<Void> store(LedLog log, ChunkChain.Link link, RangeRead range, Lanes.Lane lane) {
        ChunkRun run = link.run();
        Contents contents = range.contents();
        ObjectKey key = ObjectBuilder.newKey(bucket.prefix(), bucket.round());
        run.onRead(contents, key.round());
        log.compactedTo = Math.max(log.compactedTo, contents.compactedTo());
        spend(lane.arena().used());
        return chain.store(log.source, link, range, key, lane)
                .thenCompose(chunk -> log.readsBack()
                        ? lane.call(() -> readBack.chunk(log.source.id(), chunk, lane.arena()))
                        : CompletableFuture.completedFuture(chunk))
                .handle((chunk, failure) -> {
                    if (failure == null) {
                        bucketFailure = null;
                        backoffMs = 0;
                        run.onStored(contents, chunk);
                        if (log.isCurrent() && log.copy.renewal().equals(Optional.of(run))) {
                            log.holdForRenewal();
                        }
                    } else {
                        run.onFailed(contents);
                        log.unreadBytes += chunkBytes;
                        if (Causes.of(failure) instanceof BucketException) {
                            bucketFailure = failure;
                            backOff();
                        } else {
                            log.readFailure = failure;
                        }
                        endWait(log);
                    }
                    offer(log);
                    return null;
                });
    }

    private void spend(long bytes) {
        creditBytes -= bytes;
        if (creditBytes < 0) {
            lanes.pause(true);
        }
    }

    private void backOff() {
        if (Platform.nanoTime() >= resumeNanos) {
            backoffMs = Math.max(BACKOFF_MS_MIN, Math.min(BACKOFF_MS_MAX, 2 * backoffMs));
            resumeNanos = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoffMs);
            lanes.pause(true);
        }
    }
}
