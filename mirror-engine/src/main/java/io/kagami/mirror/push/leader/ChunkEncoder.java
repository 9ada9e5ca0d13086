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
import io.kagami.protocol.status.Traces;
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

    /** A padded batch misses its segment's size by less than twice this, which is less than the smallest batch. */
    private static final int PADDED_SLACK_BYTES = 30;

    private static final int PADDING_ATTEMPTS = 16;

    private static final int PROBE_BYTES = 4 << 10;
    private static final long NO_TIMESTAMP = -1;

    private static final int UNIFORM_RECORDS_MAX = 100_000;

    /** A shorter gap shares the batch of its neighbors, and so their codec. */
    private static final int LONG_GAP_OFFSETS = 10_000;

    /** Fillers multiply the size of a read, so each of these many bytes count as a request. */
    private static final int FILLED_REQUEST_BYTES = 64 << 10;

    /** A null key, a null value and no headers. */
    private static final ByteBuffer EMPTY_RECORD = ByteBuffer.wrap(new byte[] {1, 1, 0});

    /**
     * @param writes none if the partition must first store that it has fillers
     * @param slab the direct buffer that holds the batches, or null
     * @param partial whether it ends before the batches that were read
     */
    record Chunk(List<Write> writes, ByteBuffer slab, boolean partial, Traces traces) {
        long endOffset() {
            return writes.get(writes.size() - 1).endOffset();
        }

        long sizeInBytes() {
            return writes.stream().mapToLong(Write::sizeInBytes).sum();
        }
    }

    /** Batches of equal records. */
    private final class Uniform {
        private final ByteBuffer content;
        private ByteBuffer last;

        Uniform(ByteBuffer content) {
            this.content = content;
        }

        /** One for the first of so many offsets. It is valid until the next call. */
        ByteBuffer batch(long offsets, int bytesMax, long timestamp) {
            int count = (int) Math.min(Math.min(UNIFORM_RECORDS_MAX, Math.max(1, bytesMax / 2)), offsets);
            if (last == null
                    || BatchHeader.recordCount(last, 0) != count
                    || BatchHeader.maxTimestamp(last, 0) != timestamp) {
                IntStream.range(0, count).forEach(record -> merged.append(timestamp, content));
                last = merged.build(Codec.ZSTD);
            }
            return last;
        }
    }

    private final Supplier<ByteBuffer> slabs;
    private final PlainBatches merged = new PlainBatches();
    private final List<Write> writes = new ArrayList<>();
    private ByteBuffer input;
    private ByteBuffer slab;
    private final Uniform leading = new Uniform(EMPTY_RECORD);
    private final Uniform fillers = new Uniform(FillerRecords.CONTENT);

    /** Where the chunk ends at the latest. */
    private long end;

    /** Whether the holes of the chunk become fillers. */
    private boolean fills;

    private int mergedFillers;
    private Batching batching;

    /** Of the fillers that have no neighbor in their batch. An older one would roll their segment at the next record. */
    private long fillerTimestamp;

    /** The end of the writes, without the records in {@link #merged}. */
    private long offset;

    private long requests;
    private long recompressedBytes = RECOMPRESSED_BYTES_MAX;

    ChunkEncoder(Supplier<ByteBuffer> slabs) {
        this.slabs = slabs;
    }

    /**
     * The timestamp for empty records before this offset. With 0, they stay out of searches by time, and the first real record rolls their segment.
     * But Kafka dates a segment by its file only if none of its records has a timestamp, so they have none unless the real ones do.
     */
    static long emptyTimestamp(LeaderLog log, long offset) {
        long from = Math.max(offset, log.view().startOffset());
        return emptyTimestamp(
                from < log.lastStableOffset()
                        ? Batches.read(log, from, PROBE_BYTES, ByteBuffer::allocate)
                                .all()
                        : List.of());
    }

    private static long emptyTimestamp(List<Batches.Batch> next) {
        return next.stream()
                .filter(batch -> !batch.view().control())
                .mapToLong(batch -> batch.view().maxTimestamp() < 0 ? NO_TIMESTAMP : 0)
                .min()
                .orElse(next.isEmpty() ? NO_TIMESTAMP : 0);
    }

    /** The next of the offsets below the log start. */
    Chunk advance(long from, long to, int bytesMax, long timestamp) {
        ByteBuffer batch = leading.batch(to - from, bytesMax, timestamp);
        slab = null;
        return new Chunk(
                List.of(new Write(Write.Kind.LEADING, from, BatchHeader.recordCount(batch, 0), copy(batch), 0)),
                null,
                false,
                Traces.NONE);
    }

    /** @param from below the last stable offset and the limit of the filling */
    Chunk read(LeaderLog log, long from, int readBytes, Batching limits, Filling filling) {
        if (from < log.view().startOffset()) {
            Write markers = Write.markers(
                    Write.Kind.DELETED,
                    from,
                    Math.min(filling.limit(), log.view().startOffset()));
            return new Chunk(
                    List.of(markers),
                    null,
                    false,
                    TraceEstimate.of(
                            new Batches(List.of(), markers.endOffset()), from, markers.endOffset(), markers.count()));
        }
        Batches batches = Batches.read(log, filling.readOffset(from), readBytes, this::input);
        if (from == log.view().startOffset()
                && filling.mayBeginAt(from)
                && Holes.needsMarkers(batches, from, log.pushableOffset())) {
            return encode(batches, from, limits, Filling.markersBelow(filling.limit()));
        }
        long next = batches.nextOffset();
        // The last record before a gap must not be written before the fillers begin, because a padding may need it.
        return filling.mayBeginAt(next)
                        && Holes.lastGap(Batches.read(log, next, 1, ByteBuffer::allocate), next, next + 1) >= 0
                ? new Chunk(List.of(), null, false, Traces.NONE)
                : encode(batches, from, limits, filling);
    }

    Chunk encode(Batches batches, long from, Batching limits, Filling filling) {
        writes.clear();
        offset = from;
        requests = 0;
        batching = limits;
        fillerTimestamp = batches.all().stream()
                .filter(Batches.Batch::visible)
                .mapToLong(batch -> batch.view().maxTimestamp())
                .findFirst()
                .orElse(emptyTimestamp(batches.all()));
        slab = null;
        try {
            Filling.Choice choice = filling.choose(batches, from);
            end = choice.endOffset();
            fills = choice.means() == Filling.Means.FILLERS;
            if (choice.means() == Filling.Means.PADDING) {
                pad(batches, filling.padding(), filling.sealBytes());
            } else if (choice.means() != Filling.Means.BEGIN) {
                addAll(batches);
            }
        } catch (MalformedRecords e) {
            throw new Halt(StatusCode.PUSH_UNREADABLE.of("offset", offset, "reason", e.getMessage()));
        }
        long markers =
                writes.stream().filter(Write::isMarkers).mapToLong(Write::count).sum();
        return new Chunk(List.copyOf(writes), slab, offset < end, TraceEstimate.of(batches, from, offset, markers));
    }

    private void pad(Batches batches, Padding padding, int sealBytes) {
        try (Decompression decompression = new Decompression()) {
            long at = padding.recordOffset();
            LogCursor cursor = at < offset ? null : new LogCursor(decompression, from -> batches, at, at + 1);
            RecordCursor record = cursor != null && cursor.isRecord() ? cursor.record() : null;
            int aim = sealBytes - PADDED_SLACK_BYTES;
            int bytes = 1;
            ByteBuffer batch = padded(padding, record, bytes, Codec.NONE);
            // The record keeps this codec, and every client can read gzip.
            Codec codec = batch.remaining() < aim ? Codec.NONE : Codec.GZIP;
            batch = codec == Codec.NONE ? batch : padded(padding, record, bytes, codec);
            for (int attempt = 0; Math.abs(aim - batch.remaining()) > PADDED_SLACK_BYTES; attempt++) {
                if (attempt == PADDING_ATTEMPTS) {
                    throw new IllegalStateException("no padding gives a batch of " + sealBytes + " bytes");
                }
                bytes = Math.max(1, bytes + aim - batch.remaining());
                batch = padded(padding, record, bytes, codec);
            }
            int count = BatchHeader.recordCount(batch, 0);
            writes.add(new Write(Write.Kind.PADDING, offset, count, copy(batch), count - (record == null ? 0 : 1)));
            offset += count;
        }
    }

    /** @param record null if the batch has only fillers */
    private ByteBuffer padded(Padding padding, RecordCursor record, int bytes, Codec codec) {
        // The cleaner keeps this batch's header. A search for a time that only the header has would find nothing.
        long timestamp = record != null
                ? record.timestamp()
                : padding.followsRecords() ? Math.min(0, fillerTimestamp) : fillerTimestamp;
        for (long at = offset; at < padding.fillerOffset(); at++) {
            if (record != null && at == padding.recordOffset()) {
                merged.append(record);
            } else {
                merged.append(timestamp, FillerRecords.CONTENT);
            }
        }
        merged.append(timestamp, FillerRecords.padded(bytes));
        if (record != null && padding.recordOffset() > padding.fillerOffset()) {
            merged.append(record);
        }
        return merged.build(codec);
    }

    private void addAll(Batches batches) {
        // The header of an old format has only the last offset.
        List<BatchView> visible = batches.all().stream()
                .filter(batch -> batch.visible()
                        && (batch.view().baseOffset() < end || batch.view().magic() < 2))
                .map(Batches.Batch::view)
                .toList();
        slab = sizeOf(visible) < SLAB_BYTES_MIN ? null : slabs.get().clear();
        try (Decompression decompression = new Decompression()) {
            int first = 0;
            long records = 0;
            for (int next = 1; next <= visible.size() && requests < REQUESTS_MAX; next++) {
                records += Batching.records(visible.get(next - 1));
                if (next == visible.size()
                        || !continues(visible.get(next - 1), visible.get(next))
                        || !batching.joins(visible.get(first), records, visible.get(next))) {
                    addRun(visible.subList(first, next), decompression);
                    first = next;
                    records = 0;
                }
            }
        }
        skipTo(end);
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

    private boolean continues(BatchView before, BatchView batch) {
        return batch.codec() == before.codec() && (fills || batch.baseOffset() == before.lastOffset() + 1);
    }

    private void addRun(List<BatchView> run, Decompression decompression) {
        Codec codec = run.get(0).codec();
        boolean merges = codec == Codec.NONE
                ? run.size() > 1
                : run.size() > PushWriter.IN_FLIGHT_MAX && sizeOf(run) / run.size() < recompressedBytes;
        if (!merges && run.stream().allMatch(this::isPlain) && (!fills || isDense(run))) {
            for (BatchView batch : run) {
                if (skipTo(batch.baseOffset())) {
                    add(batch.bytes());
                }
            }
            return;
        }
        for (BatchView batch : run) {
            Optional<RecordCursor> small = Decompression.openIfSmall(batch);
            if (small.isEmpty() && isPlain(batch)) {
                endBatch(codec);
                if (!skipTo(batch.baseOffset())) {
                    return;
                }
                add(batch.bytes());
                continue;
            }
            RecordCursor record = small.orElseGet(() -> decompression.openLarge(batch));
            while (record.next() && record.offset() < end) {
                if (record.offset() >= offset) {
                    if (fills && !mergeFillers(record, codec)) {
                        return;
                    }
                    if (record.offset() > offset + merged.count()
                            || merged.sizeWith(record.contentBytes()) > batching.mergedBytes()) {
                        endBatch(codec);
                        if (!skipTo(record.offset())) {
                            return;
                        }
                    }
                    if (merged.count() == 0 && codec == Codec.NONE && slab != null) {
                        merged.encodeInto(slab.slice());
                    }
                    merged.append(record);
                }
            }
        }
        endBatch(codec);
    }

    /** Whether the run needs no filler. */
    private boolean isDense(List<BatchView> run) {
        return run.stream().mapToLong(Batching::records).sum()
                == run.get(run.size() - 1).lastOffset() + 1 - offset;
    }

    /** Fills a short gap before the record. Returns false if the chunk is full. */
    private boolean mergeFillers(RecordCursor next, Codec codec) {
        long gap = next.offset() - offset - merged.count();
        for (long left = gap < LONG_GAP_OFFSETS ? gap : 0; left > 0; left--) {
            if (merged.sizeWith(FillerRecords.CONTENT.remaining()) > batching.mergedBytes()) {
                endBatch(codec);
                if (requests >= REQUESTS_MAX) {
                    return false;
                }
            }
            merged.append(next.timestamp(), FillerRecords.CONTENT);
            mergedFillers++;
        }
        return true;
    }

    /** Whether the target would show the records of the unchanged payload as this cluster does. */
    private boolean isPlain(BatchView batch) {
        ByteBuffer bytes = batch.bytes();
        return LazyRecords.hasNoGaps(batch)
                && batch.baseOffset() >= offset
                && batch.lastOffset() < end
                && batch.sizeInBytes() <= batching.wholeBytes()
                && !batch.logAppendTime()
                && BatchHeader.deleteHorizonMs(bytes, 0) < 0;
    }

    private void endBatch(Codec codec) {
        if (merged.count() > 0) {
            ByteBuffer batch = merged.build(codec);
            if (batch.isDirect()) {
                slab.position(slab.position() + batch.remaining());
                addOwn(batch);
            } else {
                add(batch);
            }
        }
    }

    private void add(ByteBuffer batch) {
        addOwn(copy(batch));
    }

    private void addOwn(ByteBuffer batch) {
        int count = BatchHeader.recordCount(batch, 0);
        writes.add(new Write(Write.Kind.RECORDS, offset, count, batch, mergedFillers));
        mergedFillers = 0;
        offset += count;
        requests += 1 + (fills ? batch.remaining() / FILLED_REQUEST_BYTES : 0);
    }

    /** Fills the offsets below this one. Returns false if the chunk is full, after which nothing more is added. */
    private boolean skipTo(long next) {
        while (fills && next > offset && requests < REQUESTS_MAX) {
            ByteBuffer batch = fillers.batch(next - offset, batching.mergedBytes(), fillerTimestamp);
            mergedFillers = BatchHeader.recordCount(batch, 0);
            add(batch);
        }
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
