package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.KeptLogs.Seed;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.mirror.Texts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.ApiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills the new log of a kept range from this node's replica of its origin: whole segments by links, and the rest by copies. The log neither leads nor
 * follows meanwhile. This only saves work, so it may end at any offset; the origin's leader and replication supply what is missing.
 *
 * <p>Each step is one task of the kept log's loop.
 */
final class KeptSeeding {
    private static final Logger LOG = LoggerFactory.getLogger(KeptSeeding.class);

    private static final int CHUNK_BYTES = 1 << 20;

    /** A smaller active segment is not worth a roll. */
    private static final int ROLL_BYTES_MIN = 4 << 20;

    private final LocalPartition kept;
    private final LocalPartition origin;
    private final long fromOffset;
    private final Seed seed;
    private final CompletableFuture<Void> filled = new CompletableFuture<>();

    KeptSeeding(LocalPartition kept, LocalPartition origin, long fromOffset, Seed seed) {
        this.kept = kept;
        this.origin = origin;
        this.fromOffset = fromOffset;
        this.seed = seed;
    }

    /** It must precede the first image that the kept log follows. */
    void begin() {
        kept.role().beginSeeding();
        sealOrigin()
                .thenComposeAsync(
                        view -> {
                            step(view);
                            return filled;
                        },
                        kept.loop())
                .exceptionally(failure -> {
                    LOG.atInfo()
                            .addKeyValue("log", kept)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("A kept range takes its remaining batches from the leader");
                    return null;
                })
                // A follower's next fetch acknowledges its whole log.
                .thenCompose(ended -> kept.force())
                .whenCompleteAsync((flushed, failure) -> kept.endSeeding(), kept.loop());
    }

    /** Only a sealed and flushed segment can be linked. */
    private CompletionStage<LogView> sealOrigin() {
        origin.queueUpkeep(log -> {
            List<SegmentFacts> segments = log.view().facts();
            SegmentFacts active = segments.get(segments.size() - 1);
            if (active.sizeInBytes() >= ROLL_BYTES_MIN
                    && isWithin(log.view(), active.baseOffset(), log.view().endOffset())) {
                log.rollIfActive(active.baseOffset());
            }
        });
        return origin.force().thenApply(flushed -> origin.view());
    }

    /** A segment whose first batches stay in the origin may be truncated there, so it is copied. */
    private boolean isWithin(LogView view, long baseOffset, long endOffset) {
        return Math.max(baseOffset, view.startOffset()) >= fromOffset && endOffset <= limit(view);
    }

    /** All settled replicas of a mirror partition have a prefix of the leader's log. Those of any other agree only in what is committed. */
    private long limit(LogView view) {
        return Math.min(
                seed.toOffset(),
                origin.isReadOnly() ? view.endOffset() : origin.watermarks(view).high());
    }

    private void step(LogView view) {
        try {
            kept.refuseIfOffline();
            if (origin.leaderEpoch() == seed.leaderEpoch() && origin.settled() && append(view, kept.log())) {
                kept.loop().execute(() -> step(view));
            } else {
                filled.complete(null);
            }
        } catch (IOException | StorageFault | NotLocalException | IllegalArgumentException | ApiException e) {
            filled.completeExceptionally(e);
        }
    }

    /** Returns whether the log has grown. */
    private boolean append(LogView view, PartitionLog log) throws IOException {
        long offset = Math.max(fromOffset, log.view().endOffset());
        if (offset >= limit(view) || offset < view.localStartOffset()) {
            return false;
        }
        List<SegmentFacts> segments = view.facts();
        for (int i = 0; i + 1 < segments.size(); i++) {
            long base = segments.get(i).baseOffset();
            long end = segments.get(i + 1).baseOffset();
            if (base <= offset && offset < end && isWithin(view, base, end) && log.appendLinked(view, base)) {
                return true;
            }
        }
        try (LogReader.Chunk chunk = new LogReader(view, LogReader.Check.ALL, CHUNK_BYTES)
                .read(offset, limit(view))
                .orThrow()) {
            ByteBuffer batches = chunk.bytes();
            return batches.hasRemaining()
                    && log.space().admits(Writer.REWRITE, batches.remaining())
                    && log.appendReplicated(
                                    kept.leaderEpoch(), batches, view.removals().endOffset())
                            .isPresent();
        }
    }
}
