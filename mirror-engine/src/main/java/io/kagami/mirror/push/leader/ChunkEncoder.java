package io.kagami.mirror.push.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PlainBatches;
import io.kagami.protocol.records.RecordCursor;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Turns a part of the log into writes that cover each of its offsets once. A request takes one batch per partition, so small batches are merged.
 * It blocks on the disk, and one thread uses it at a time.
 */
final class ChunkEncoder {
    /** Leaves room in a merged batch for longer offset and timestamp deltas. */
    static final int READ_BYTES_MAX = 900_000;

    static final int SLAB_BYTES = 1 << 20;

    /** A smaller chunk is on the heap. */
    private static final int SLAB_BYTES_MIN = SLAB_BYTES / 4;

    /** Larger compressed batches are not worth compressing again. */
    private static final int RECOMPRESSED_BYTES_MAX = 128 << 10;

    /** Compressing so many bytes again costs about as much as a request, or as waiting a millisecond for its response. */
    private static final int RECOMPRESSED_BYTES_PER_MS = 4 << 10;

    /** A partition with many holes is slow, and must not keep the window from the others. */
    private static final int REQUESTS_MAX = 32;

    private static final int FILLER_RECORDS = 100_000;

    /** A null key, a null value and no headers. */
    private static final ByteBuffer EMPTY_RECORD = ByteBuffer.wrap(new byte[] {1, 1, 0});

    /**
     * @param slab the direct buffer that holds the batches, or null
     * @param partial whether it ends before the batches that were read
     */
    record Chunk(List<Write> writes, ByteBuffer slab, boolean partial) {
        long endOffset() {
            return writes.get(writes.size() - 1).endOffset();
        }

        long sizeInBytes() {
            return writes.stream().mapToLong(Write::sizeInBytes).sum();
        }
    }

    private final Supplier<ByteBuffer> slabs;
    private final PlainBatches merged = new PlainBatches();
    private final List<Write> writes = new ArrayList<>();
    private ByteBuffer input;
    private ByteBuffer slab;
    private ByteBuffer filler;

    /** The end of the writes, without the records in {@link #merged}. */
    private long offset;

    private long requests;
    private long recompressedBytes = RECOMPRESSED_BYTES_MAX;

    ChunkEncoder(Supplier<ByteBuffer> slabs) {
        this.slabs = slabs;
    }

    /** The timestamp 0 keeps fillers out of searches by time, and makes the first real record roll their segment. */
    Chunk fill(long from, long to, int batchBytes) {
        int count = (int) Math.min(Math.min(FILLER_RECORDS, Math.max(1, batchBytes / 2)), to - from);
        if (filler == null || BatchHeader.recordCount(filler, 0) != count) {
            IntStream.range(0, count).forEach(record -> merged.append(0, EMPTY_RECORD));
            filler = merged.build(Codec.ZSTD);
        }
        slab = null;
        return new Chunk(List.of(new Write(Write.Kind.FILLER, from, count, copy(filler))), null, false);
    }

    /** @param from below the last stable offset */
    Chunk read(LeaderLog log, long from, int readBytes, int batchBytes) {
        if (from < log.view().startOffset()) {
            return new Chunk(
                    List.of(Write.markers(Write.Kind.DELETED, from, log.view().startOffset())), null, false);
        }
        return encode(Batches.read(log, from, readBytes, this::input), from, batchBytes);
    }

    Chunk encode(Batches batches, long from, int batchBytes) {
        writes.clear();
        offset = from;
        requests = 0;
        List<BatchView> visible = batches.all().stream()
                .filter(Batches.Batch::visible)
                .map(Batches.Batch::view)
                .toList();
        slab = sizeOf(visible) < SLAB_BYTES_MIN ? null : slabs.get().clear();
        try (Decompression decompression = new Decompression()) {
            int first = 0;
            for (int end = 1; end <= visible.size() && requests < REQUESTS_MAX; end++) {
                if (end == visible.size() || !continues(visible.get(end - 1), visible.get(end))) {
                    addRun(visible.subList(first, end), batchBytes, decompression);
                    first = end;
                }
            }
        } catch (MalformedRecords e) {
            throw new Halt(StatusCode.PUSH_UNREADABLE.of(offset, e.getMessage()));
        }
        skipTo(batches.nextOffset());
        return new Chunk(List.copyOf(writes), slab, offset < batches.nextOffset());
    }

    /** On a short link, only small compressed batches are merged. */
    void adaptTo(long roundTripMs) {
        recompressedBytes = Math.min(RECOMPRESSED_BYTES_MAX, RECOMPRESSED_BYTES_PER_MS * (roundTripMs + 1));
    }

    private ByteBuffer input(int size) {
        if (size < SLAB_BYTES_MIN || size > SLAB_BYTES) {
            return ByteBuffer.allocate(size);
        }
        if (input == null) {
            input = slabs.get();
        }
        return input.clear().limit(size);
    }

    private static long sizeOf(List<BatchView> batches) {
        return batches.stream().mapToLong(BatchView::sizeInBytes).sum();
    }

    private static boolean continues(BatchView before, BatchView batch) {
        return batch.codec() == before.codec() && batch.baseOffset() == before.lastOffset() + 1;
    }

    private void addRun(List<BatchView> run, int batchBytes, Decompression decompression) {
        Codec codec = run.get(0).codec();
        boolean merges = codec == Codec.NONE
                ? run.size() > 1
                : run.size() > PushWriter.IN_FLIGHT_MAX && sizeOf(run) / run.size() < recompressedBytes;
        if (!merges && run.stream().allMatch(this::isPlain)) {
            for (BatchView batch : run) {
                if (skipTo(batch.baseOffset())) {
                    add(batch.bytes());
                }
            }
            return;
        }
        for (BatchView batch : run) {
            Optional<RecordCursor> small = Decompression.openIfSmall(batch);
            if (small.isEmpty() && isPlain(batch) && batch.sizeInBytes() <= batchBytes) {
                endBatch(codec);
                if (!skipTo(batch.baseOffset())) {
                    return;
                }
                add(batch.bytes());
                continue;
            }
            RecordCursor record = small.orElseGet(() -> decompression.openLarge(batch));
            while (record.next()) {
                if (record.offset() >= offset) {
                    ByteBuffer content = record.content();
                    if (record.offset() > offset + merged.count() || merged.sizeWith(content) > batchBytes) {
                        endBatch(codec);
                        if (!skipTo(record.offset())) {
                            return;
                        }
                    }
                    merged.append(record.timestamp(), content);
                }
            }
        }
        endBatch(codec);
    }

    /** Whether the target would show the records of the unchanged payload as this cluster does. */
    private boolean isPlain(BatchView batch) {
        ByteBuffer bytes = batch.bytes();
        return LazyRecords.hasNoGaps(batch)
                && batch.baseOffset() >= offset
                && !batch.logAppendTime()
                && BatchHeader.deleteHorizonMs(bytes, 0) < 0;
    }

    private void endBatch(Codec codec) {
        if (merged.count() > 0) {
            add(merged.build(codec));
        }
    }

    private void add(ByteBuffer batch) {
        int count = BatchHeader.recordCount(batch, 0);
        writes.add(new Write(Write.Kind.RECORDS, offset, count, copy(batch)));
        offset += count;
        requests++;
    }

    /** Fills the offsets below this one. Returns false if the chunk is full, after which nothing more is added. */
    private boolean skipTo(long next) {
        if (next > offset && requests < REQUESTS_MAX) {
            Write markers = Write.markers(Write.Kind.MARKERS, offset, next);
            requests += markers.requests();
            if (requests <= REQUESTS_MAX || writes.isEmpty()) {
                writes.add(markers);
                offset = next;
            }
        }
        return requests < REQUESTS_MAX;
    }

    private ByteBuffer copy(ByteBuffer batch) {
        ByteBuffer into =
                slab != null && slab.remaining() >= batch.remaining() ? slab : ByteBuffer.allocate(batch.remaining());
        int at = into.position();
        return into.put(batch.duplicate()).slice(at, batch.remaining());
    }
}
