package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The upload of a range of a log as chunks, until they are committed. One chunk is read at a time, but they are stored in any order. */
public final class ChunkRun {
    /** No {@link Removals} have this revision. */
    public static final long NO_REVISION = -1;

    record Stored(ChunkRef chunk, Contents contents) {}

    private record Slot(long endOffset, long round, Optional<Stored> stored) {}

    private final long endOffset;
    private final long revision;
    /** Consecutive, up to {@link #storedEnd}. */
    private final List<Stored> stored = new ArrayList<>();
    /** By start offset: the chunks in flight, and those stored after a gap. */
    private final NavigableMap<Long, Slot> ahead = new TreeMap<>();

    private long startOffset;
    private long storedEnd;

    ChunkRun(long startOffset, long endOffset, long revision) {
        this.startOffset = startOffset;
        this.storedEnd = startOffset;
        this.endOffset = endOffset;
        this.revision = revision;
    }

    /** The revision of the removals that its chunks may lack. */
    public long revision() {
        return revision;
    }

    long startOffset() {
        return startOffset;
    }

    long endOffset() {
        return endOffset;
    }

    long storedEnd() {
        return storedEnd;
    }

    List<Stored> stored() {
        return stored;
    }

    boolean isDone() {
        return storedEnd >= endOffset;
    }

    boolean hasChunks() {
        return !stored.isEmpty() || !ahead.isEmpty();
    }

    /** The first offsets that are neither stored nor in flight. */
    OffsetRanges.Range gap() {
        long from = storedEnd;
        for (Map.Entry<Long, Slot> slot : ahead.entrySet()) {
            if (slot.getKey() > from) {
                return new OffsetRanges.Range(from, slot.getKey());
            }
            from = slot.getValue().endOffset;
        }
        return new OffsetRanges.Range(from, endOffset);
    }

    /** The stored chunk that ends at the offset. */
    public Optional<ChunkRef> chunkBefore(long offset) {
        return Optional.ofNullable(ahead.lowerEntry(offset))
                .flatMap(slot -> slot.getValue().stored)
                .or(() -> stored.isEmpty() ? Optional.empty() : Optional.of(stored.get(stored.size() - 1)))
                .map(Stored::chunk)
                .filter(chunk -> chunk.endOffset() == offset);
    }

    /** Long.MAX_VALUE without chunks. */
    long oldestRound() {
        long oldest = Long.MAX_VALUE;
        for (Stored each : stored) {
            oldest = Math.min(oldest, each.chunk.object().key().round());
        }
        for (Slot slot : ahead.values()) {
            oldest = Math.min(oldest, slot.round);
        }
        return oldest;
    }

    public void onRead(Contents contents, long round) {
        if (contents.endOffset() > storedEnd) {
            ahead.put(contents.startOffset(), new Slot(contents.endOffset(), round, Optional.empty()));
        }
    }

    public void onStored(Contents contents, ChunkRef chunk) {
        ahead.computeIfPresent(
                contents.startOffset(),
                (from, slot) -> new Slot(slot.endOffset, slot.round, Optional.of(new Stored(chunk, contents))));
        join();
    }

    public void onFailed(Contents contents) {
        ahead.remove(contents.startOffset());
    }

    /** The offsets below this one are committed or deleted. */
    void skipTo(long offset) {
        if (offset > startOffset) {
            startOffset = offset;
            storedEnd = Math.max(storedEnd, offset);
            stored.removeIf(each -> each.chunk.endOffset() <= offset);
            ahead.values().removeIf(slot -> slot.endOffset <= offset);
            join();
        }
    }

    private void join() {
        while (!ahead.isEmpty()
                && ahead.firstKey() <= storedEnd
                && ahead.firstEntry().getValue().stored.isPresent()) {
            Slot next = ahead.pollFirstEntry().getValue();
            stored.add(next.stored.orElseThrow());
            storedEnd = next.endOffset;
        }
    }
}
