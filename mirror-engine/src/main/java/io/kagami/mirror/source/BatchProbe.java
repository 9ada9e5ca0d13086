package io.kagami.mirror.source;

import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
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
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private int running;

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
    }

    /** Whether the source still has the log's last offset, and the destination has that record or its digest. */
    public boolean canCompare(MirrorPartition id, Position at, long sourceStart) {
        return sourceStart < at.endOffset()
                && (!at.isEmpty() || mirror.local().startDigest(id).isPresent());
    }

    /**
     * Compares the last batch that ends at or below the offset. At the log start offset, it compares the digest of the deleted record before it.
     * {@code then} runs once, in a later task.
     */
    public void compare(MirrorPartition id, long below, Consumer<Outcome> then) {
        waiting.add(() -> start(id, below, outcome -> {
            running--;
            then.accept(outcome);
            begin();
        }));
        begin();
    }

    private void begin() {
        while (running < AT_ONCE && !waiting.isEmpty()) {
            running++;
            waiting.poll().run();
        }
    }

    /** An idle log may have no local batch. As long as the source has the same last one, mirroring needs no bucket. */
    private void start(MirrorPartition id, long below, Consumer<Outcome> then) {
        Integer crc = mirror.local().evictedCrc(id, below).orElse(null);
        if (crc == null) {
            read(id, below, then);
            return;
        }
        source.probes()
                .read(
                        id,
                        below - 1,
                        DELETED_BATCH_BYTES,
                        data -> {
                            ByteBuffer theirs = RecordSlices.of(data);
                            int at = theirs.position();
                            if (BatchWalker.walk(theirs, true).batches() > 0
                                    && BatchHeader.lastOffset(theirs, at) == below - 1
                                    && BatchHeader.crc(theirs, at) == crc) {
                                then.accept(
                                        new Outcome.Compared(BatchHeader.baseOffset(theirs, at), below, Verdict.SAME));
                            } else {
                                read(id, below, then);
                            }
                        },
                        reason -> then.accept(new Outcome.Unavailable(reason)));
    }

    private void read(MirrorPartition id, long below, Consumer<Outcome> then) {
        mirror.onLoop(
                mirror.local().lastBatch(id, below),
                found -> found.map(Copy::of)
                        .or(() -> mirror.local()
                                .startDigest(id)
                                .filter(digest -> digest.startOffset() == below)
                                .map(Copy::of))
                        .ifPresentOrElse(
                                destination -> request(id, destination, 1, then),
                                () -> then.accept(new Outcome.None())),
                failure -> then.accept(
                        new Outcome.Unavailable("the destination log cannot be read: " + Texts.reason(failure))));
    }

    private void request(MirrorPartition id, Copy destination, int attempt, Consumer<Outcome> then) {
        long base = destination.base();
        long next = destination.next();
        Consumer<String> failed = reason -> then.accept(new Outcome.Unavailable(reason));
        Consumer<PartitionData> beyond = data -> then.accept(new Outcome.Beyond(base, next, isOutOfRange(data)));
        Consumer<PartitionData> compare = data -> {
            ByteBuffer batches = RecordSlices.of(data);
            Walk walk = BatchWalker.walk(batches, true);
            if (isOutOfRange(data)) {
                beyond.accept(data);
            } else if (!batches.hasRemaining() && data.highWatermark() >= next) {
                then.accept(new Outcome.Compared(base, next, Verdict.UNKNOWN));
            } else if (!batches.hasRemaining()) {
                // A log that ends at this offset looks like a lagging high watermark. The next offset tells them apart.
                source.probes().read(id, next, destination.bytes(), beyond, failed);
            } else if (walk.batches() == 0) {
                failed.accept("invalid data from the source: "
                        + (walk.fault() == null ? "an incomplete batch" : walk.fault()));
            } else {
                Verdict verdict = destination.judge().apply(batches.slice(batches.position(), walk.validBytes()));
                if (verdict == Verdict.UNKNOWN && attempt < ATTEMPTS_MAX) {
                    request(id, destination, attempt + 1, then);
                } else {
                    then.accept(new Outcome.Compared(base, next, verdict));
                }
            }
        };
        source.probes().read(id, next - 1, destination.bytes(), compare, failed);
    }

    private static boolean isOutOfRange(PartitionData data) {
        return data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code();
    }
}
