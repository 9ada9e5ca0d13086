package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** Compares single destination batches with the source leader's batches at the same offsets, with bounded concurrency. Used on the mirror's loop only. */
public final class BatchProbe {
    private static final int AT_ONCE = 64;
    /** A hole must be seen twice: a base offset corrupted in transit looks the same, and no checksum covers it. */
    private static final int ATTEMPTS_MAX = 2;
    /** The assumed size of a batch of which only a digest is left. */
    private static final int DELETED_BATCH_BYTES = 256 << 10;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final Flow.Gate comparisons;

    /** The result of a comparison. */
    public sealed interface Outcome {
        /** The batch [base, next) was compared. */
        record Compared(long base, long next, Verdict verdict) implements Outcome {}

        /**
         * The source does not serve the batch [base, next).
         *
         * @param outOfRange it lies outside the source's log, not merely above the high watermark
         */
        record Beyond(long base, long next, boolean outOfRange) implements Outcome {}

        /** No batch or digest lies below the offset. */
        record None() implements Outcome {}

        /** A retriable failure: refresh the metadata and compare again. */
        record Unavailable(String text) implements Outcome {}
    }

    /** The destination's offsets [base, next), and their comparison with the source's batches. */
    private record Copy(long base, long next, int bytes, Function<ByteBuffer, Verdict> judge) {
        static Copy of(ByteBuffer batch) {
            return new Copy(
                    BatchHeader.baseOffset(batch, batch.position()),
                    BatchHeader.lastOffset(batch, batch.position()) + 1,
                    batch.remaining(),
                    theirs -> SameRecords.judge(batch, theirs));
        }

        static Copy of(StartDigest digest) {
            return new Copy(
                    digest.startOffset() - 1,
                    digest.startOffset(),
                    DELETED_BATCH_BYTES,
                    theirs -> SameRecords.judge(digest, theirs));
        }
    }

    public BatchProbe(LeaderContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.comparisons = new Flow.Gate(mirror.flow(), AT_ONCE);
    }

    /** Whether the source still has the log's last offset, and the destination has that record or its digest. */
    public boolean canCompare(MirrorPartition id, Position at, long sourceStart) {
        return sourceStart < at.endOffset()
                && (!at.isEmpty() || mirror.local().startDigest(id).isPresent());
    }

    /** Compares the last batch that ends at or below the offset. At the log start offset, it compares the digest of the deleted record before it. */
    public CompletableFuture<Outcome> compare(MirrorPartition id, long below) {
        return comparisons.run(() -> start(id, below));
    }

    /** An idle log may have no local batch. As long as the source has the same last one, mirroring needs no bucket. */
    private CompletableFuture<Outcome> start(MirrorPartition id, long below) {
        Integer crc = mirror.local().evictedCrc(id, below).orElse(null);
        if (crc == null) {
            return read(id, below);
        }
        return probe(id, below - 1, DELETED_BATCH_BYTES, data -> {
            ByteBuffer theirs = RecordSlices.of(data);
            int at = theirs.position();
            return BatchWalker.walk(theirs, true).batches() > 0
                            && BatchHeader.lastOffset(theirs, at) == below - 1
                            && BatchHeader.crc(theirs, at) == crc
                    ? completedFuture(new Outcome.Compared(BatchHeader.baseOffset(theirs, at), below, Verdict.SAME))
                    : read(id, below);
        });
    }

    private CompletableFuture<Outcome> read(MirrorPartition id, long below) {
        return Stages.branch(
                mirror.flow().on(mirror.local().lastBatch(id, below)),
                found -> found.map(Copy::of)
                        .or(() -> mirror.local()
                                .startDigest(id)
                                .filter(digest -> digest.startOffset() == below)
                                .map(Copy::of))
                        .map(destination -> request(id, destination, 1))
                        .orElseGet(() -> completedFuture(new Outcome.None())),
                failure -> unavailable("the local log cannot be read: " + Texts.reason(failure)));
    }

    private CompletableFuture<Outcome> request(MirrorPartition id, Copy destination, int attempt) {
        long base = destination.base();
        long next = destination.next();
        Function<PartitionData, CompletableFuture<Outcome>> beyond =
                data -> completedFuture(new Outcome.Beyond(base, next, isOutOfRange(data)));
        return probe(id, next - 1, destination.bytes(), data -> {
            ByteBuffer batches = RecordSlices.of(data);
            Walk walk = BatchWalker.walk(batches, true);
            if (isOutOfRange(data)) {
                return beyond.apply(data);
            } else if (!batches.hasRemaining() && data.highWatermark() >= next) {
                return completedFuture(new Outcome.Compared(base, next, Verdict.UNKNOWN));
            } else if (!batches.hasRemaining()) {
                // A log that ends at this offset looks like a lagging high watermark. The next offset tells them apart.
                return probe(id, next, destination.bytes(), beyond);
            } else if (walk.batches() == 0) {
                return unavailable("invalid data from the source: "
                        + (walk.fault() == null ? "an incomplete batch" : walk.fault()));
            }
            Verdict verdict = destination.judge().apply(batches.slice(batches.position(), walk.validBytes()));
            return verdict == Verdict.UNKNOWN && attempt < ATTEMPTS_MAX
                    ? request(id, destination, attempt + 1)
                    : completedFuture(new Outcome.Compared(base, next, verdict));
        });
    }

    private CompletableFuture<Outcome> probe(
            MirrorPartition id, long offset, int bytes, Function<PartitionData, CompletableFuture<Outcome>> next) {
        return source.probes().read(id, offset, bytes, next, BatchProbe::unavailable);
    }

    private static CompletableFuture<Outcome> unavailable(String reason) {
        return completedFuture(new Outcome.Unavailable(reason));
    }

    private static boolean isOutOfRange(PartitionData data) {
        return data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code();
    }
}
