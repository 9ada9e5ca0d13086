package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.Draft;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.bucket.upload.core.LogState;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.LogView;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One round on this broker, from its marks to the proposed heads. Used on the uploader's loop. */
final class LocalRound {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRound.class);
    /** Ends the holds of a round whose coordinator has failed. */
    private static final long HOLD_MS = 60_000;
    /** A round waits for so many chunks of each log that keeps up, and of all other logs together. */
    private static final int AWAITED_CHUNKS = 16;
    /** Above these fractions of a chunk, a range skips the packs, from which it would soon be uploaded again. */
    private static final int PACKED_DIVISOR = 2;

    private static final int PACKED_BACKLOG_DIVISOR = 16;

    /** The longest time for which transactions wait for the marks. */
    private static final long PAUSE_MS = 2_000;

    /**
     * What all rounds share.
     *
     * @param reads for comparisons, sizes and packs
     * @param pages for index pages
     */
    record Context(
            ObjectStore store,
            BucketReader reader,
            Lanes reads,
            Lanes pages,
            ChunkUploads chunks,
            Uploader.Limits limits) {}

    /** @param compactionBound a compaction beyond it may remove records that the point or its consistent cut needs */
    private record Mark(LogState log, long compactionBound, boolean keptUp) {}

    private final Context context;
    private final BucketState bucket;
    private final long nowMs;
    private final int packBytes;
    private final Packs packs;
    /** The logs without a result. */
    private final Map<LedLog, Mark> open = new LinkedHashMap<>();

    private final List<PartitionId> reached = new ArrayList<>();
    /** By code, with the values of the first partition. */
    private final Map<String, UploadCalls.Behind> behind = new LinkedHashMap<>();

    private final List<HeadUpdate> updates = new ArrayList<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    /** Until it completes, no transaction begins or ends. The marked transaction log then tells the outcome of every marked record. */
    private final CompletableFuture<Void> pause = Tasks.completeOnTimeout(new CompletableFuture<>(), null, PAUSE_MS);

    private long awaitableBytes;
    private boolean uploading;
    private boolean late;

    LocalRound(Context context, BucketState bucket, long nowMs, int packBytes) {
        this.packBytes = packBytes;
        this.context = context;
        this.bucket = bucket;
        this.nowMs = nowMs;
        this.packs = new Packs(context.reads, context.store, bucket, packBytes);
        this.awaitableBytes = (long) AWAITED_CHUNKS * context.limits.objectBytes();
    }

    /** A pack that misses its round is wasted, so packs shrink until a slow link can carry one in time. */
    int nextPackBytes() {
        int full = context.limits.objectBytes();
        return late ? Math.max(full / PACKED_BACKLOG_DIVISOR, packBytes / 2) : Math.min(full, 2 * packBytes);
    }

    /** Whether this is that round, and it has not reached its last step. */
    boolean isMarking(long round) {
        return round == bucket.round() && !uploading;
    }

    void markStart(LedLog log) {
        BackupSource source = log.source;
        if (isTransactionLog(log)) {
            source.delayAcknowledgements(pause);
        }
        // The view comes first, so that its start is not above the high watermark.
        LogView view = source.fault().isEmpty() ? source.view() : null;
        long committed = source.committedEnd();
        if (view == null || committed < view.startOffset()) {
            miss(log, changed(source));
            return;
        }
        LogState state = LogState.of(view, committed, source.isCompacted());
        long needed = view.startOffset();
        if (log.copy != null) {
            log.plan(state, bucket, nowMs, context.limits.tailMs());
            needed = log.copy.unstored(Long.MAX_VALUE).first();
        }
        // In an outage or a backlog, the holds of successive rounds could otherwise keep records until the disk is
        // full.
        long bound = source.hold(log.keepsUp ? needed : Long.MAX_VALUE, HOLD_MS);
        open.put(log, new Mark(state, Math.max(bound, Math.max(view.replacedTo(), log.compactedTo)), log.keepsUp));
        log.keepsUp = false;
        log.readFailure = null;
        log.compareFailure = null;
        log.markedEnd = isTransactionLog(log) ? committed : -1;
        context.chunks.offer(log);
    }

    private static boolean isTransactionLog(LedLog log) {
        return log.source.topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME);
    }

    void markEnds(boolean internal) {
        for (LedLog log : open.keySet()) {
            if (log.markedEnd < 0 && OwnTopics.holdsState(log.source.topic()) == internal) {
                log.markedEnd = log.source.committedEnd();
            }
        }
    }

    /** Completes when every log has its result. */
    CompletableFuture<Void> upload() {
        uploading = true;
        boolean pauseExpired = !pause.complete(null);
        for (LedLog log : List.copyOf(open.keySet())) {
            Mark mark = open.get(log);
            boolean overtaken = pauseExpired && isTransactionLog(log) && log.source.committedEnd() != log.markedEnd;
            if (overtaken || log.markedEnd < mark.log.highWatermark() || !log.isCurrent()) {
                finish(log, Optional.of(changed(log.source)));
            } else if (log.copy != null && log.copy.isUnchanged(log.markedEnd)) {
                finish(log, Optional.empty());
            } else {
                CompletableFuture<Void> compared =
                        log.copy == null ? compare(log, mark) : CompletableFuture.completedFuture(null);
                then(log, compared, nothing -> measure(log, mark));
            }
        }
        skipHungDisks();
        return open.isEmpty() ? CompletableFuture.completedFuture(null) : done;
    }

    /** Continues with a log unless it has a result by then. A failure becomes its result. */
    private <T> void then(LedLog log, CompletableFuture<T> step, Consumer<T> next) {
        step.thenAccept(value -> {
                    if (open.containsKey(log)) {
                        next.accept(value);
                    }
                })
                .exceptionally(failure -> {
                    finish(log, Optional.of(causeOf(log, failure)));
                    return null;
                });
    }

    private CompletableFuture<Void> compare(LedLog log, Mark mark) {
        BucketHead head = bucket.head(log.source.id());
        return new HeadComparison(log.source, head, context.reader, context.reads)
                .commonBatch(Math.min(log.comparableEnd, mark.log.highWatermark()))
                .thenAccept(common -> {
                    if (open.containsKey(log)) {
                        log.copy = new LogCopy(head, head.upTo(common, bucket.round()));
                        if (log.offloads) {
                            log.copy.beginOffloading();
                        }
                        log.plan(mark.log, bucket, nowMs, context.limits.tailMs());
                        context.chunks.offer(log);
                    }
                });
    }

    private void measure(LedLog log, Mark mark) {
        Draft draft = log.copy.draft(log.markedEnd, bucket.round(), nowMs);
        OffsetRanges unpacked = OffsetRanges.of(draft.endOffset(), log.markedEnd);
        if (log.copy.isUnchanged(log.markedEnd)) {
            finish(log, Optional.empty());
        } else if (!unpacked.any() && log.copy.isWhole(draft)) {
            index(log, draft);
        } else {
            OffsetRanges unchunked = log.copy.unstored(log.markedEnd);
            Lanes.Io<long[]> sizes =
                    () -> new long[] {RangeRead.sizeOf(log.source, unpacked), RangeRead.sizeOf(log.source, unchunked)};
            then(
                    log,
                    context.reads.submit(log.source.disk(), false, lane -> lane.read(sizes)),
                    bytes -> extend(log, mark, draft, bytes[0], bytes[1]));
        }
    }

    private void extend(LedLog log, Mark mark, Draft draft, long unpackedBytes, long unchunkedBytes) {
        long chunkBytes = context.limits.objectBytes();
        boolean packable = draft.endOffset() < log.markedEnd
                && log.copy.mayPack(draft)
                && unpackedBytes <= chunkBytes / (mark.keptUp ? PACKED_DIVISOR : PACKED_BACKLOG_DIVISOR);
        boolean near = !late && unchunkedBytes <= (mark.keptUp ? AWAITED_CHUNKS * chunkBytes : awaitableBytes);
        if (packable && (log.copy.isWhole(draft) || !near)) {
            then(log, packs.extend(log.source, draft, log.markedEnd, unpackedBytes), packed -> index(log, packed));
            return;
        }
        log.copy.chunkUpTo(log.markedEnd);
        if (near) {
            awaitableBytes -= mark.keptUp ? 0 : unchunkedBytes;
            then(
                    log,
                    context.chunks.await(log),
                    nothing -> index(log, log.copy.draft(log.markedEnd, bucket.round(), nowMs)));
        } else {
            context.chunks.offer(log);
            index(log, draft);
        }
    }

    private void index(LedLog log, Draft draft) {
        if (draft.additions().isEmpty()) {
            propose(log, draft, draft.baseChunks());
            return;
        }
        boolean readsBack = log.readsBack();
        Lanes.Io<ChunkList> merge = () -> {
            ChunkList chunks = draft.baseChunks();
            for (List<ChunkRef> added : draft.additions()) {
                chunks = ChunkPages.with(context.store, chunks, added, bucket.prefix(), bucket.round());
            }
            if (readsBack) {
                ReadBack.pages(context.store, draft.baseChunks(), chunks);
            }
            return chunks;
        };
        then(
                log,
                context.pages.submit(log.source.disk(), false, lane -> lane.call(merge)),
                chunks -> propose(log, draft, chunks));
    }

    /** A log that a power failure leaves below its offloaded end cannot lead without the bucket. */
    private void propose(LedLog log, Draft draft, ChunkList chunks) {
        if (log.offloads && chunks.endOffset() > log.copy.base().offloadedEnd()) {
            then(log, context.reads.onLoop(log.source.flush()), flushed -> proposeNow(log, draft, chunks));
        } else {
            proposeNow(log, draft, chunks);
        }
    }

    private void proposeNow(LedLog log, Draft draft, ChunkList chunks) {
        int leaderEpoch = log.source.leaderEpoch();
        if (!log.isCurrent() || draft.readCompactedTo() > open.get(log).compactionBound) {
            finish(log, Optional.of(changed(log.source)));
            return;
        }
        log.copy
                .propose(draft, chunks)
                .ifPresent(
                        head -> updates.add(new HeadUpdate(log.source.id(), leaderEpoch, head, draft.oldestRound())));
        boolean complete = draft.endOffset() == log.markedEnd && log.copy.isWhole(draft);
        finish(log, complete ? Optional.empty() : Optional.of(unfinished(log)));
    }

    private Notice unfinished(LedLog log) {
        boolean deleted = log.source.view().startOffset() > open.get(log).log.startOffset()
                && !log.copy.unstored(log.markedEnd).any();
        return context.chunks
                .obstacle(log)
                .map(failure -> causeOf(log, failure))
                .orElseGet(() -> deleted ? changed(log.source) : StatusCode.BACKUP_BACKLOG.of());
    }

    private void finish(LedLog log, Optional<Notice> cause) {
        if (open.remove(log) == null) {
            return;
        }
        log.source.release();
        log.markedEnd = -1;
        log.awaited = null;
        log.keepsUp = cause.isEmpty() || cause.get().is(StatusCode.BACKUP_TOPIC_CHANGED);
        cause.ifPresentOrElse(notice -> miss(log, notice), () -> reached.add(log.source.id()));
        if (open.isEmpty()) {
            done.complete(null);
        }
    }

    private void miss(LedLog log, Notice cause) {
        behind.computeIfAbsent(cause.code(), code -> new UploadCalls.Behind(new ArrayList<>(), code, cause.values()))
                .partitions()
                .add(log.source.id());
    }

    private static Notice changed(BackupSource log) {
        StatusCode code = log.leads() && log.committedEnd() < 0
                ? StatusCode.BACKUP_AWAITS_REPLICAS
                : StatusCode.BACKUP_TOPIC_CHANGED;
        return log.fault().map(StatusCode.BACKUP_LOG_UNREADABLE::about).orElseGet(code::of);
    }

    private static Notice causeOf(LedLog log, Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof BucketException refusal) {
            return refusal.notice();
        }
        if (cause instanceof LogChanged || cause instanceof StaleViewException || !log.isCurrent()) {
            return changed(log.source);
        }
        if (!(cause instanceof IOException || cause instanceof StorageFault)) {
            LOG.atWarn()
                    .addKeyValue("partition", log.source.id())
                    .setCause(cause)
                    .log("An upload failed unexpectedly");
        }
        return StatusCode.BACKUP_LOG_UNREADABLE.of(
                "reason", Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    }

    /** Called periodically, so that the point does not wait for them. */
    void skipHungDisks() {
        if (!uploading) {
            return;
        }
        for (LedLog log : List.copyOf(open.keySet())) {
            if (context.reads.hangs(log.source.disk())
                    || (log.awaited != null && context.chunks.hangs(log.source.disk()))) {
                finish(log, Optional.of(StatusCode.BACKUP_LOG_UNREADABLE.of("reason", "its disk does not respond")));
            }
        }
    }

    /** Proposes the chunks that are stored, while there is still time for their index pages. */
    void stopWaiting() {
        late = true;
        List.copyOf(open.keySet()).forEach(ChunkUploads::endWait);
    }

    /** Gives up the logs without a result, and releases their holds. */
    void end() {
        pause.complete(null);
        for (LedLog log : List.copyOf(open.keySet())) {
            finish(log, Optional.of(StatusCode.BACKUP_UPLOAD_SLOW.of()));
        }
    }

    UploadCalls.Uploaded result(long oldestRound) {
        return new UploadCalls.Uploaded(reached, List.copyOf(behind.values()), updates, oldestRound);
    }
}
