package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The next head of a partition, while a round assembles it. */
public final class Draft {
    private final BucketHead base;
    private final long round;
    private final long nowMs;
    private final List<ChunkRun> runs = new ArrayList<>();
    private final List<List<ChunkRef>> additions = new ArrayList<>();
    private OffsetRanges replaced = OffsetRanges.NONE;
    private OffsetRanges copied = OffsetRanges.NONE;
    private long generation;
    private long startOffset;
    private long chunkedEnd;
    private long endOffset;
    private Optional<ObjectRef> tail;
    private LastBatch last;
    private OffsetRanges lost;
    private long removedEnd;
    private BucketHead.Surplus surplus;
    private long readCompactedTo;
    private long oldestRound;

    Draft(BucketHead base, long round, long nowMs) {
        this.base = base;
        this.round = round;
        this.nowMs = nowMs;
        // A mirror topic keeps its ID when it is created again, so its first head needs a generation of its own.
        generation = base.generation() == 0 ? round : base.generation();
        startOffset = base.startOffset();
        chunkedEnd = base.chunkedEnd();
        endOffset = base.endOffset();
        tail = base.tail();
        last = base.facts().last();
        lost = base.facts().lost();
        removedEnd = base.facts().removedEnd();
        surplus = base.facts().surplus();
        oldestRound = round;
    }

    /** Takes the run's chunks from one offset on, as far as they end by the other. */
    void add(ChunkRun run, long from, long to) {
        List<ChunkRef> chunks = new ArrayList<>();
        for (ChunkRun.Stored each : run.stored()) {
            if (each.chunk().endOffset() > from && each.chunk().endOffset() <= to) {
                chunks.add(each.chunk());
                add(
                        each.contents(),
                        Math.max(from, each.chunk().startOffset()),
                        each.chunk().object());
                chunkedEnd = Math.max(chunkedEnd, each.chunk().endOffset());
            }
        }
        if (!chunks.isEmpty()) {
            runs.add(run);
            additions.add(ChunkRef.within(chunks, from, to));
        }
    }

    /** The contents must begin at the {@link #endOffset}. */
    public void addPack(ObjectRef pack, Contents contents) {
        add(contents, endOffset, pack);
        tail = Optional.of(pack);
    }

    private void add(Contents contents, long from, ObjectRef object) {
        OffsetRanges range = OffsetRanges.of(from, contents.endOffset());
        replaced = replaced.plus(range);
        startOffset = Math.min(startOffset, from);
        endOffset = Math.max(endOffset, contents.endOffset());
        last = last.orLater(contents.last());
        lost = lost.minus(range).plus(contents.lost().within(from, contents.endOffset()));
        readCompactedTo = Math.max(readCompactedTo, contents.compactedTo());
        oldestRound = Math.min(oldestRound, object.key().round());
    }

    /** All chunks so far were read from the log since it had this state. */
    void onRenewed(LogState log) {
        generation = round;
        removedEnd = Math.max(log.removedEnd(), log.localStartOffset() > log.startOffset() ? removedEnd : 0);
        surplus = new BucketHead.Surplus(log.compactedTo(), 0);
    }

    /** All chunks so far are from a {@link ReplacementPlan}. From the local start on, they are mere copies, which may differ from the log. */
    void onCopied(long localStartOffset) {
        copied = replaced;
        replaced = replaced.within(0, localStartOffset);
    }

    OffsetRanges rewritten() {
        return replaced.plus(copied);
    }

    List<ChunkRun> runs() {
        return runs;
    }

    OffsetRanges replaced() {
        return replaced;
    }

    long chunkedEnd() {
        return chunkedEnd;
    }

    public long endOffset() {
        return endOffset;
    }

    /** The pack that a further one continues. */
    public Optional<ObjectRef> tail() {
        return chunkedEnd < endOffset ? tail : Optional.empty();
    }

    public ChunkList baseChunks() {
        return base.chunks();
    }

    /** Lists of consecutive chunks, which take their places in the {@link #baseChunks} in this order. */
    public List<List<ChunkRef>> additions() {
        return additions;
    }

    /** The highest {@link Contents#compactedTo} of what it adds. */
    public long readCompactedTo() {
        return readCompactedTo;
    }

    public long oldestRound() {
        return oldestRound;
    }

    BucketHead head(ChunkList chunks, LogState log) {
        int kept = startOffset == base.startOffset() ? base.facts().startDigest() : -1;
        int digest = startOffset == log.startOffset() && log.startDigest() >= 0 ? log.startDigest() : kept;
        boolean sameTail = base.tail().isPresent() && chunkedEnd == base.chunkedEnd();
        long tailSinceMs = sameTail || tail().isEmpty() ? base.tailSinceMs() : nowMs;
        long compactedTo = Math.max(base.facts().compactedTo(), readCompactedTo);
        return new BucketHead(
                base.revision(),
                generation,
                startOffset,
                endOffset,
                chunks,
                tail,
                tailSinceMs,
                new BucketHead.Facts(digest, compactedTo, removedEnd, last, lost, surplus),
                base.offloadedEnd());
    }
}
