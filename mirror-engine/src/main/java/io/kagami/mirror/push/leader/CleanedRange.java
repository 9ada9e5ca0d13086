package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.LogReader;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchView;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Finds how far a partition with fillers may be pushed before its sweep. A sweep compacts all that the target has, but consumers have yet to get each
 * record that the source has not compacted. The source's cleaned range ends with its last gap, so the push stops there, and sends the rest afterwards.
 *
 * <p>It reads ahead of the writer, during one round. Used on the mirror's loop only.
 */
final class CleanedRange {
    private static final int READS_PER_STEP = 8;

    /** A full buffer takes a gap for the last one if it is followed by so many bytes, or by this part of the buffer. */
    private static final long PROOF_BYTES = 1 << 20;

    private static final int PROOF_DIVISOR = 64;

    private enum Search {
        GAPS,
        /** No gap follows, and the target's last filler is padded. */
        FOUND_ON_TARGET,
        /** No gap follows on this replica, and the target's last filler is not padded. Any hole must do, or else the segment's own size. */
        HOLES
    }

    /** The first record behind the last gap. */
    private enum Next {
        UNSEEN,
        CLEANABLE,
        TOO_YOUNG
    }

    /** @param lastOffset of the last gap and the markers that directly follow it, or -1 */
    private record Found(long nextOffset, long lastOffset, Next next, long bytesBehind) {
        static final Found NOTHING = new Found(0, -1, Next.UNSEEN, 0);
    }

    private final PushContext context;
    private final MirrorPartition id;
    private final Supplier<CompletableFuture<Boolean>> isPadded;
    private final long lagMs;
    private Search search = Search.GAPS;
    private Found found = Found.NOTHING;

    /** The end of the offsets that were known to come at one moment. */
    private long goal = Long.MAX_VALUE;

    /** Whether it has seen all that it can see before a sweep. */
    private boolean complete;

    private boolean reading;

    /**
     * @param isPadded reads the target's log, and completes with false if its last filler is not padded
     * @param lagMs the topic's {@code min.compaction.lag.ms}
     */
    CleanedRange(PushContext context, MirrorPartition id, Supplier<CompletableFuture<Boolean>> isPadded, long lagMs) {
        this.context = context;
        this.id = id;
        this.isPadded = isPadded;
        this.lagMs = lagMs;
    }

    /** The offset below which the target's cleaner would take a log with these records now. It blocks on the disk. */
    static long cleanableOffset(LeaderLog log, long lagMs, long nowMs) {
        if (lagMs == 0) {
            return Long.MAX_VALUE;
        }
        return ChunkEncoder.emptyTimestamp(log, log.view().startOffset()) < 0
                ? 0
                : LogReader.offsetAtOrAfter(log.view(), Math.max(0, nowMs - lagMs))
                        .orElse(Long.MAX_VALUE);
    }

    /** Until the last gap is certain, its last offset is kept back for the padding. */
    Filling filling(int sealBytes) {
        if (found.lastOffset() >= 0) {
            return new Filling(
                    found.lastOffset() + (complete ? 1 : 0),
                    sealBytes,
                    true,
                    found.lastOffset(),
                    found.next() == Next.CLEANABLE);
        }
        return Filling.markersBelow(search == Search.HOLES ? found.nextOffset() : 0);
    }

    /** Whether a sweep would now find each filler in a closed segment. */
    boolean isPushed(long confirmed) {
        return found.lastOffset() >= 0
                ? complete && confirmed > found.lastOffset()
                : search == Search.FOUND_ON_TARGET || (search == Search.HOLES && !reading && confirmed >= goal - 1);
    }

    /**
     * Starts the step that is due, if there is one.
     *
     * @param horizon the end of the offsets that are known to come, or -1
     */
    Optional<CompletableFuture<Void>> advance(LeaderLog log, long confirmed, long horizon) {
        if (reading) {
            return Optional.empty();
        }
        goal = horizon < 0 ? goal : Math.min(goal, horizon);
        long from = Math.max(Math.max(found.nextOffset(), confirmed), log.view().startOffset());
        // The sweep needs one more offset to roll the segment with.
        boolean unread = from < log.pushableOffset() - 1;
        if (!complete && (from >= goal - 1 || (!unread && isStuck(log, confirmed)))) {
            complete = true;
            return run(completedFuture(null));
        } else if (complete && found.lastOffset() < 0 && search == Search.GAPS) {
            return run(isPadded.get().thenAccept(padded -> {
                search = padded ? Search.FOUND_ON_TARGET : Search.HOLES;
                found = Found.NOTHING;
            }));
        }
        return unread && (!complete || (found.lastOffset() < 0 && search == Search.HOLES))
                ? run(context.read(id, now -> read(now.pushable(), from)).thenAccept(next -> found = next))
                : Optional.empty();
    }

    private Optional<CompletableFuture<Void>> run(CompletableFuture<Void> step) {
        reading = true;
        return Optional.of(step.whenComplete((done, failure) -> reading = false));
    }

    /** A buffer that has dropped all that it may push, and is still full, cannot look further. Other logs may fill it, so it first fetches a minimum. */
    private boolean isStuck(LeaderLog log, long confirmed) {
        LeaderContext mirror = context.mirror();
        if (!mirror.isBuffer()
                || confirmed < found.lastOffset()
                || !mirror.buffer().isWaiting(id)) {
            return false;
        } else if (found.bytesBehind() >= Math.min(PROOF_BYTES, mirror.options().bufferBytes() / PROOF_DIVISOR)) {
            return log.view().startOffset() >= confirmed
                    || !mirror.buffer().wantsDrop(id, log.view().sizeInBytes());
        }
        mirror.buffer().need(id, log.view().endOffset() + 1);
        return false;
    }

    /** On a reader thread. */
    private Found read(LeaderLog log, long from) {
        long end = log.pushableOffset() - 1;
        long cleanable = cleanableOffset(log, lagMs, context.flow().loop().nowMs());
        Found sum = new Found(from, found.lastOffset(), found.next(), found.bytesBehind());
        for (int reads = 0; reads < READS_PER_STEP && sum.nextOffset() < end; reads++) {
            Batches batches = Batches.read(log, sum.nextOffset(), ChunkEncoder.READ_BYTES_MAX, ByteBuffer::allocate);
            long next = Math.min(end, batches.nextOffset());
            long last = search == Search.HOLES
                    ? Holes.last(batches, sum.nextOffset(), next)
                    : Holes.lastGap(batches, sum.nextOffset(), Math.min(next, cleanable));
            long bytes = batches.all().stream()
                    .map(Batches.Batch::view)
                    .filter(batch -> batch.baseOffset() > last && batch.lastOffset() <= next)
                    .mapToLong(BatchView::sizeInBytes)
                    .sum();
            long first = Math.max(sum.nextOffset(), last + 1);
            sum = last < 0
                    ? new Found(next, sum.lastOffset(), sum.next(), sum.bytesBehind() + bytes)
                    : new Found(next, last, Next.UNSEEN, bytes);
            long record =
                    sum.lastOffset() >= 0 && sum.next() == Next.UNSEEN ? Holes.firstRecord(batches, first, next) : -1;
            if (record >= 0) {
                sum = record < cleanable
                        ? new Found(next, record - 1, Next.CLEANABLE, sum.bytesBehind())
                        : new Found(next, sum.lastOffset(), Next.TOO_YOUNG, sum.bytesBehind());
            }
        }
        return sum;
    }
}
