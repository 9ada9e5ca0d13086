package io.kagami.broker.metadata.core;

import java.util.Optional;

/**
 * The copy of one log in the bucket: chunks from the start offset on, and then a tail in packs.
 *
 * @param revision the metadata index of its last change
 * @param generation the metadata index at which it was last lowered or replaced
 * @param tail the newest pack; empty if the chunks reach the end offset
 * @param tailSinceMs when the oldest pack of the tail was uploaded
 * @param offloadedEnd the chunks below it may be the only copy; 0 if there are none
 * @param refillDue the partition has lost records since the last upload, so its leader must first take what it lacks from this copy
 */
public record BucketHead(
        long revision,
        long generation,
        long startOffset,
        long endOffset,
        ChunkList chunks,
        Optional<ObjectRef> tail,
        long tailSinceMs,
        Facts facts,
        long offloadedEnd,
        boolean refillDue) {
    /** The head of a partition that has never been uploaded. */
    public static final BucketHead NONE = new BucketHead(0, 0, 0, 0, ChunkList.EMPTY, Optional.empty(), 0, Facts.NONE);

    /**
     * What a log knows beside its batches.
     *
     * @param startDigest of the record before the start offset, or -1
     * @param compactedTo below it, the copy may lack records that compaction had removed
     * @param removedEnd below it, those may include tombstones and transaction markers
     * @param last unknown after a truncation
     * @param lost where the copy has placeholders for damaged batches
     */
    public record Facts(
            int startDigest, long compactedTo, long removedEnd, LastBatch last, OffsetRanges lost, Surplus surplus) {
        public static final Facts NONE = new Facts(-1, 0, 0);

        public Facts(int startDigest, long compactedTo, long removedEnd) {
            this(startDigest, compactedTo, removedEnd, LastBatch.UNKNOWN, OffsetRanges.NONE, Surplus.NONE);
        }

        private Facts within(long from, long to, int digest) {
            return new Facts(
                    digest,
                    compactedTo,
                    removedEnd,
                    last.offset() < to ? last : LastBatch.UNKNOWN,
                    lost.within(from, to),
                    surplus);
        }
    }

    /**
     * The records that compaction has removed from the log, but not from the copy.
     *
     * @param cleanedTo how far the log was compacted when the copy was last replaced
     * @param sinceMs when a further compaction was first seen, or 0
     */
    public record Surplus(long cleanedTo, long sinceMs) {
        static final Surplus NONE = new Surplus(0, 0);
    }

    public BucketHead {
        chunks = chunks.within(startOffset, endOffset);
        tail = Math.max(startOffset, chunks.endOffset()) < endOffset ? tail : Optional.empty();
        offloadedEnd = Math.min(offloadedEnd, chunks.endOffset());
        offloadedEnd = offloadedEnd > startOffset ? offloadedEnd : 0;
    }

    /** A head as a leader uploads it. */
    public BucketHead(
            long revision,
            long generation,
            long startOffset,
            long endOffset,
            ChunkList chunks,
            Optional<ObjectRef> tail,
            long tailSinceMs,
            Facts facts,
            long offloadedEnd) {
        this(revision, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts, offloadedEnd, false);
    }

    /** A head without offloaded chunks. */
    public BucketHead(
            long revision,
            long generation,
            long startOffset,
            long endOffset,
            ChunkList chunks,
            Optional<ObjectRef> tail,
            long tailSinceMs,
            Facts facts) {
        this(revision, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts, 0);
    }

    public boolean isOffloaded() {
        return offloadedEnd > 0;
    }

    /** The copy without its tail, up to an offset that is at most its end offset. */
    public BucketHead chunksBelow(long offset) {
        long end = Math.max(startOffset, offset);
        Facts kept = facts.within(startOffset, end, facts.startDigest);
        return new BucketHead(revision, generation, startOffset, end, chunks, Optional.empty(), 0, kept, offloadedEnd);
    }

    /** Whether an upload may put this head in the other's place. It can lose offloaded offsets only by a higher start offset. */
    boolean keepsOffloaded(BucketHead previous) {
        return Math.max(startOffset, offloadedEnd) >= previous.offloadedEnd;
    }

    public BucketHead withOffloadedEnd(long offset) {
        return new BucketHead(revision, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts, offset);
    }

    public long chunkedEnd() {
        return Math.max(startOffset, chunks.endOffset());
    }

    public BucketHead withRevision(long index) {
        return new BucketHead(
                index, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts, offloadedEnd);
    }

    BucketHead withRefillDue(boolean due) {
        return new BucketHead(
                revision, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts, offloadedEnd, due);
    }

    /** The head after a truncation at this metadata index. Its revision changes in any case, which refuses the uploads in flight. */
    public BucketHead truncated(Truncation truncation, long index) {
        long offset = truncation.offset();
        return (truncation.restarts() ? emptyAt(offset, index) : lowered(offset, index))
                .withRevision(index)
                .withRefillDue(refillDue);
    }

    /** The copy up to one of its batches, but at least its offloaded part. It gets the new generation if that lowers it. */
    public BucketHead upTo(LastBatch batch, long newGeneration) {
        long end = Math.max(Math.max(startOffset, offloadedEnd), batch.offset() + 1);
        BucketHead kept = end < endOffset ? lowered(end, newGeneration) : this;
        return kept.hasOffsets()
                ? kept.with(batch.offset() + 1 < end ? LastBatch.UNKNOWN : batch, facts.surplus)
                : kept;
    }

    /** Only the offloaded part stays if the dropped records may have replaced earlier ones, because the log may still have those. */
    private BucketHead lowered(long offset, long newGeneration) {
        boolean replaced = offset < Math.max(startOffset, Math.max(facts.compactedTo, facts.removedEnd));
        long end = Math.min(offset, replaced ? offloadedEnd : endOffset);
        return replaced && end <= startOffset
                ? emptyAt(Math.min(offset, startOffset), newGeneration)
                : new BucketHead(
                        revision,
                        newGeneration,
                        startOffset,
                        end,
                        chunks,
                        tail,
                        tailSinceMs,
                        facts.within(startOffset, end, facts.startDigest),
                        offloadedEnd);
    }

    /** The copy of a log that starts at the offset. Only an empty one moves back. */
    public BucketHead from(long offset) {
        if (offset == startOffset || (offset < startOffset && hasOffsets())) {
            return this;
        }
        return offset >= endOffset || !hasOffsets()
                ? emptyAt(offset, generation)
                : new BucketHead(
                        revision,
                        generation,
                        offset,
                        endOffset,
                        chunks,
                        tail,
                        tailSinceMs,
                        facts.within(offset, endOffset, -1),
                        offloadedEnd);
    }

    private BucketHead emptyAt(long offset, long newGeneration) {
        return new BucketHead(
                revision, newGeneration, offset, offset, ChunkList.EMPTY, Optional.empty(), 0, Facts.NONE);
    }

    public BucketHead with(LastBatch last, Surplus surplus) {
        return new BucketHead(
                revision,
                generation,
                startOffset,
                endOffset,
                chunks,
                tail,
                tailSinceMs,
                new Facts(facts.startDigest, facts.compactedTo, facts.removedEnd, last, facts.lost, surplus),
                offloadedEnd);
    }

    public boolean hasOffsets() {
        return startOffset < endOffset;
    }

    /** Whether this copy has the batches that an older head of its partition has in the range. */
    public boolean substitutes(BucketHead older, long from, long to) {
        return generation == older.generation && lacksNothingOf(older, from, to);
    }

    /** Whether no deletion, compaction or damage has taken more from this copy of the range than from the other. */
    public boolean lacksNothingOf(BucketHead older, long from, long to) {
        return startOffset <= from
                && to <= endOffset
                && facts.removedEnd <= from
                && !facts.lost.minus(older.facts.lost).within(from, to).any()
                && facts.compactedTo <= Math.max(from, older.facts.compactedTo);
    }

    public void write(ByteWriter out) {
        out.int64(revision).int64(generation).int64(startOffset).int64(endOffset);
        chunks.write(out);
        ObjectRef.writeOptional(tail, out);
        out.int64(tailSinceMs).int32(facts.startDigest).int64(facts.compactedTo).int64(facts.removedEnd);
        out.int64(facts.last.offset()).int32(facts.last.leaderEpoch()).int32(facts.last.crc());
        facts.lost.write(out);
        out.int64(facts.surplus.cleanedTo).int64(facts.surplus.sinceMs).int64(refillDue ? ~offloadedEnd : offloadedEnd);
    }

    public static BucketHead read(ByteReader in) {
        BucketHead head = new BucketHead(
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                ChunkList.read(in),
                ObjectRef.readOptional(in),
                in.int64(),
                new Facts(
                        in.int32(),
                        in.int64(),
                        in.int64(),
                        new LastBatch(in.int64(), in.int32(), in.int32()),
                        OffsetRanges.read(in),
                        new Surplus(in.int64(), in.int64())));
        long offloadedEnd = in.int64();
        return offloadedEnd < 0
                ? head.withOffloadedEnd(~offloadedEnd).withRefillDue(true)
                : head.withOffloadedEnd(offloadedEnd);
    }
}
