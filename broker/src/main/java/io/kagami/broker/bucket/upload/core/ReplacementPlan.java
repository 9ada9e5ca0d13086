package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.OffsetRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The chunks of one log that need a new object which is not simply read from the log: inherited ones, and lost ones below the local start offset.
 * They are replaced one at a time, in the order of their offsets. No round waits for them. Not thread-safe.
 */
public final class ReplacementPlan {
    /**
     * Asks for a replacement of the range's first offsets.
     *
     * @param lost whether an object of the range is known to be missing or damaged
     * @param previous a replacement that ends at {@code from}, and is not in the head yet
     * @param unresolvedEnd the end of the last earlier range that is still lost, or 0
     */
    public record Order(
            BucketHead head, long from, long to, boolean lost, Optional<ChunkRef> previous, long unresolvedEnd) {}

    /** By end offset, until they are committed. */
    private final NavigableMap<Long, ChunkRun.Stored> stored = new TreeMap<>();

    private BucketHead head = BucketHead.NONE;
    private long localStartOffset;
    private long runningRound = Long.MAX_VALUE;
    private OffsetRanges inherited = OffsetRanges.NONE;
    private OffsetRanges lost = OffsetRanges.NONE;
    private OffsetRanges done = OffsetRanges.NONE;
    private OffsetRanges postponed = OffsetRanges.NONE;

    /** Keeps the damage that lies below the local start offset, and returns the rest. */
    OffsetRanges plan(BucketHead base, long localStart, OffsetRanges damaged, String prefix, long floor) {
        head = base;
        localStartOffset = localStart;
        stored.values()
                .removeIf(each -> each.chunk().endOffset() <= base.startOffset()
                        || each.chunk().object().key().round() < floor);
        done = stored.values().stream()
                .map(each -> rangeOf(each.chunk()))
                .reduce(OffsetRanges.NONE, OffsetRanges::plus);
        OffsetRanges all = damaged.plus(lost).within(base.startOffset(), base.endOffset());
        lost = all.within(0, localStart);
        inherited = base.chunks().inherited(prefix).minus(all);
        return all.minus(lost);
    }

    /** A patch has stored the range from the log. */
    void onPatched(long from, long to) {
        done = done.plus(OffsetRanges.of(from, to));
    }

    private static OffsetRanges rangeOf(ChunkRef chunk) {
        return OffsetRanges.of(chunk.startOffset(), chunk.endOffset());
    }

    /** The offsets that this replica cannot read. */
    public OffsetRanges unreadable() {
        return lost.within(0, localStartOffset);
    }

    public Optional<Order> next() {
        OffsetRanges unresolved = unreadable().minus(done);
        OffsetRanges repairs = unresolved.minus(postponed);
        OffsetRanges due =
                repairs.any() ? repairs : inherited.minus(lost).minus(done).minus(postponed);
        return due.ranges().stream()
                .findFirst()
                .map(range -> new Order(
                        head,
                        range.from(),
                        range.to(),
                        repairs.any(),
                        Optional.ofNullable(stored.get(range.from())).map(ChunkRun.Stored::chunk),
                        unresolved.within(0, range.from()).end()));
    }

    public void onBegun(long round) {
        runningRound = round;
    }

    public void onEnded() {
        runningRound = Long.MAX_VALUE;
    }

    long oldestRound() {
        return runs().stream().mapToLong(ChunkRun::oldestRound).reduce(runningRound, Math::min);
    }

    /** The chunk is dropped if a patch or a renewal has overtaken it. */
    public void onStored(ChunkRef chunk, OffsetRanges placeholders) {
        if (!rangeOf(chunk)
                .within(head.startOffset(), Long.MAX_VALUE)
                .minus(inherited.plus(lost))
                .any()) {
            stored.put(
                    chunk.endOffset(),
                    new ChunkRun.Stored(
                            chunk,
                            new Contents(chunk.startOffset(), chunk.endOffset(), LastBatch.UNKNOWN, 0, placeholders)));
            done = done.plus(rangeOf(chunk));
        }
    }

    /** Returns false if the loss is known. */
    public boolean onLost(OffsetRanges range) {
        boolean news = range.minus(lost).any();
        lost = lost.plus(range);
        return news;
    }

    public void postpone(OffsetRanges range) {
        postponed = postponed.plus(range);
    }

    /** Makes the postponed ranges due again, and returns true, once every lost range has had its turn. */
    public boolean retry() {
        boolean allTried = next().filter(Order::lost).isEmpty();
        postponed = allTried ? OffsetRanges.NONE : postponed;
        return allTried;
    }

    void onCommitted(OffsetRanges replaced) {
        lost = lost.minus(replaced);
        inherited = inherited.minus(replaced);
        stored.values().removeIf(each -> replaced.within(
                        each.chunk().startOffset(), each.chunk().endOffset())
                .any());
    }

    /** The stored chunks, with consecutive ones in one run, because each run rewrites an index page. */
    List<ChunkRun> runs() {
        List<ChunkRun> runs = new ArrayList<>();
        for (ChunkRun.Stored each : stored.values()) {
            if (runs.isEmpty()
                    || runs.get(runs.size() - 1).storedEnd() != each.chunk().startOffset()) {
                runs.add(new ChunkRun(each.chunk().startOffset(), Long.MAX_VALUE, ChunkRun.NO_REVISION));
            }
            ChunkRun run = runs.get(runs.size() - 1);
            run.onRead(each.contents(), each.chunk().object().key().round());
            run.onStored(each.contents(), each.chunk());
        }
        return runs;
    }
}
