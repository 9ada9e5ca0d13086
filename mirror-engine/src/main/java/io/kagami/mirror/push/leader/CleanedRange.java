package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.LogReader;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.leader.Holes.Neighbor;
import io.kagami.protocol.records.BatchView;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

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

    /** What it needs to know of the target's log. */
    interface Target {
        /** Completes with false if its last filler is not padded. */
        CompletableFuture<Boolean> isPadded();

        CompletableFuture<Boolean> hasKey(ByteBuffer key, long endOffset);

        /** The first offset that is not deleted, or about to be. */
        long firstOffset();
    }

    /** Whether a sweep may take the record behind the last gap, which the source has perhaps not compacted with. */
    private enum Next {
        UNCHECKED,
        REPLACES_NONE,
        STAYS_BACK
    }

    /**
     * The last gap, with the markers and aborted records around it.
     *
     * @param firstOffset of those that are not written yet
     * @param before the record before that offset, or null if there is none to write
     * @param behind null until it is seen
     */
    private record Gap(long firstOffset, long lastOffset, Neighbor before, Neighbor behind) {
        boolean fitsWith(Neighbor record, int sealBytes) {
            return record != null && Padding.fits(lastOffset + 1 - firstOffset, record.contentBytes(), sealBytes);
        }
    }

    /**
     * @param firstOffset where the search began
     * @param firstRecordOffset -1 until it has seen a record
     * @param record the last one that it has seen, or null
     * @param gap null if it has seen none
     */
    private record Found(
            long firstOffset, long firstRecordOffset, long nextOffset, Neighbor record, Gap gap, long bytesBehind) {
        static final Found NOTHING = new Found(-1, -1, 0, null, null, 0);

        long lastOffset() {
            return gap == null ? -1 : gap.lastOffset();
        }
    }

    private final PushContext context;
    private final MirrorPartition id;
    private final Target target;
    private final int sealBytes;
    private final long lagMs;
    private Search search = Search.GAPS;
    private Found found = Found.NOTHING;
    private Next next = Next.UNCHECKED;

    /** The writer had read the offsets below it when the fillers began. */
    private long begunOffset;

    /** The end of the offsets that were known to come at one moment. */
    private long goal = Long.MAX_VALUE;

    /** Whether it has seen all that it can see before a sweep. */
    private boolean complete;

    private boolean reading;

    /** @param lagMs the topic's {@code min.compaction.lag.ms} */
    CleanedRange(PushContext context, MirrorPartition id, Target target, int sealBytes, long lagMs) {
        this.context = context;
        this.id = id;
        this.target = target;
        this.sealBytes = sealBytes;
        this.lagMs = lagMs;
    }

    /** The offset below which the target's cleaner would take a log with these records now. It blocks on the disk. */
    static long cleanableOffset(LeaderLog log, long lagMs, long nowMs) {
        if (lagMs == 0) {
            return Long.MAX_VALUE;
        }
        if (ChunkEncoder.emptyTimestamp(log, log.view().startOffset()) < 0) {
            return 0;
        }
        OptionalLong young = LogReader.offsetAtOrAfter(log.view(), Math.max(0, nowMs - lagMs));
        // Without an older record, a sweep would leave an empty segment.
        return young.isPresent() && young.equals(LogReader.offsetAtOrAfter(log.view(), 0))
                ? 0
                : young.orElse(Long.MAX_VALUE);
    }

    void beginAt(long offset) {
        begunOffset = offset;
    }

    /** Until the last gap is certain, the offsets of its padding are kept back. */
    Filling filling() {
        if (found.gap() == null) {
            return Filling.markersBelow(search == Search.HOLES ? found.nextOffset() : 0);
        }
        Padding padding = padding();
        return new Filling(
                complete && !awaitsKey() ? padding.fillerOffset() + 1 : padding.firstOffset(), sealBytes, 0, padding);
    }

    /** No record replaces the one before the last gap, and a sweep with it removes only what the source has removed. */
    private Padding padding() {
        Gap gap = found.gap();
        if (gap.fitsWith(gap.before(), sealBytes)) {
            long offset = gap.before().offset();
            // The holes before the first record would be left with a segment of their own.
            boolean leads = offset == found.firstRecordOffset()
                    && Padding.fits(
                            gap.lastOffset() - found.firstOffset(), gap.before().contentBytes(), sealBytes);
            return new Padding(leads ? found.firstOffset() : offset, gap.lastOffset(), offset, false);
        }
        int recordBytes = gap.behind() == null ? 0 : gap.behind().contentBytes();
        return new Padding(
                Padding.fits(gap.lastOffset() + 1 - gap.firstOffset(), recordBytes, sealBytes)
                        ? gap.firstOffset()
                        : gap.lastOffset(),
                gap.lastOffset(),
                next == Next.REPLACES_NONE ? gap.behind().offset() : -1,
                gap.before() != null || found.firstOffset() > target.firstOffset());
    }

    /** Whether the padding needs the record behind the gap, and it is unknown if that would replace an earlier one. */
    private boolean awaitsKey() {
        Gap gap = found.gap();
        return next == Next.UNCHECKED
                && !gap.fitsWith(gap.before(), sealBytes)
                && gap.behind() != null
                && Padding.fits(1, gap.behind().contentBytes(), sealBytes);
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
        long from = Math.max(
                Math.max(found.nextOffset(), Math.max(confirmed, begunOffset)),
                log.view().startOffset());
        // The sweep needs one more offset to roll the segment with.
        boolean unread = from < log.pushableOffset() - 1;
        if (!complete && (from >= goal - 1 || (!unread && isStuck(log, confirmed)))) {
            complete = true;
            return run(completedFuture(null));
        } else if (complete && found.lastOffset() < 0 && search == Search.GAPS) {
            return run(target.isPadded().thenAccept(padded -> {
                search = padded ? Search.FOUND_ON_TARGET : Search.HOLES;
                found = Found.NOTHING;
            }));
        } else if (complete
                && found.gap() != null
                && awaitsKey()
                && confirmed >= padding().firstOffset()) {
            long offset = found.gap().behind().offset();
            return run(context.read(id, now -> cleanableKey(now.pushable(), offset))
                    .thenCompose(key ->
                            key.map(bytes -> target.hasKey(bytes, confirmed)).orElse(completedFuture(true)))
                    .thenAccept(replaces -> next = replaces ? Next.STAYS_BACK : Next.REPLACES_NONE));
        }
        return unread && (!complete || (found.lastOffset() < 0 && search == Search.HOLES))
                ? run(context.read(id, now -> read(now.pushable(), from)).thenAccept(sum -> found = sum))
                : Optional.empty();
    }

    private Optional<CompletableFuture<Void>> run(CompletableFuture<Void> step) {
        reading = true;
        return Optional.of(step.whenComplete((done, failure) -> reading = false));
    }

    /** A buffer that has dropped all that it may push, and is still full, cannot look further. Other logs may fill it, so it first fetches a minimum. */
    private boolean isStuck(LeaderLog log, long confirmed) {
        LeaderContext mirror = context.mirror();
        if (!mirror.policy().copy().boundsLogs()
                || (found.gap() != null && confirmed < padding().firstOffset())
                || !mirror.buffer().isWaiting(id)) {
            return false;
        } else if (found.bytesBehind() >= Math.min(PROOF_BYTES, mirror.options().bufferBytes() / PROOF_DIVISOR)) {
            return log.view().startOffset() >= confirmed
                    || !mirror.buffer().wantsDrop(id, log.view().sizeInBytes());
        }
        mirror.buffer().need(id, log.view().endOffset() + 1);
        return false;
    }

    /** On a reader thread. Empty if the target's cleaner would not take the record. */
    private Optional<ByteBuffer> cleanableKey(LeaderLog log, long offset) {
        if (offset < log.view().startOffset()
                || offset >= cleanableOffset(log, lagMs, context.flow().loop().nowMs())) {
            return Optional.empty();
        }
        try (Decompression decompression = new Decompression()) {
            LogCursor cursor = new LogCursor(
                    decompression, from -> Batches.read(log, from, 1, ByteBuffer::allocate), offset, offset + 1);
            return Optional.ofNullable(cursor.isRecord() ? cursor.record().key() : null)
                    .map(key -> ByteBuffer.allocate(key.remaining())
                            .put(key.duplicate())
                            .flip());
        }
    }

    /** On a reader thread. */
    private Found read(LeaderLog log, long from) {
        long end = log.pushableOffset() - 1;
        long cleanable = cleanableOffset(log, lagMs, context.flow().loop().nowMs());
        Found sum = from == found.nextOffset() && found.firstOffset() >= 0
                ? found
                : new Found(from, -1, from, null, found.gap(), found.bytesBehind());
        for (int reads = 0; reads < READS_PER_STEP && sum.nextOffset() < end; reads++) {
            Batches batches = Batches.read(log, sum.nextOffset(), ChunkEncoder.READ_BYTES_MAX, ByteBuffer::allocate);
            sum = add(sum, batches, Math.min(end, batches.nextOffset()), cleanable);
        }
        return sum;
    }

    private Found add(Found sum, Batches batches, long to, long cleanable) {
        long from = sum.nextOffset();
        long last = search == Search.HOLES
                ? Holes.last(batches, from, to)
                : Holes.lastGap(batches, from, Math.min(to, cleanable));
        long bytes = batches.all().stream()
                .map(Batches.Batch::view)
                .filter(batch -> batch.baseOffset() > last && batch.lastOffset() <= to)
                .mapToLong(BatchView::sizeInBytes)
                .sum();
        Gap gap = sum.gap();
        if (last >= 0) {
            Neighbor before = lastRecord(sum, batches, last);
            gap = new Gap(before == null ? sum.firstOffset() : before.offset() + 1, last, before, null);
        }
        Neighbor behind = gap != null && gap.behind() == null && last + 1 < to
                ? Holes.firstRecord(batches, Math.max(from, last + 1), to)
                : null;
        if (behind != null) {
            gap = new Gap(gap.firstOffset(), behind.offset() - 1, gap.before(), behind);
        }
        Neighbor first = sum.firstRecordOffset() < 0 ? Holes.firstRecord(batches, from, to) : null;
        return new Found(
                sum.firstOffset(),
                first == null ? sum.firstRecordOffset() : first.offset(),
                to,
                lastRecord(sum, batches, to),
                gap,
                bytes + (last < 0 ? sum.bytesBehind() : 0));
    }

    private static Neighbor lastRecord(Found sum, Batches batches, long to) {
        Neighbor last = Holes.lastRecord(batches, sum.nextOffset(), to);
        return last == null ? sum.record() : last;
    }
}
