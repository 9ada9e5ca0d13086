package io.kagami.broker.bucket.read;

import io.kagami.log.LogSlice;
import io.kagami.log.RemoteLog;
import io.kagami.log.core.BatchHeader;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The verified batches of an extent, with a sparse index. They stay readable until the last lease is returned. Thread-safe. */
final class CachedExtent {
    private static final int INDEX_INTERVAL_BYTES = 4 << 10;

    /** Whether a walk over the batches has arrived. */
    private interface Goal {
        boolean isAt(ByteBuffer header, int at, int position);
    }

    /** A batch. Its position is the extent's size if a walk has found none. */
    private record Place(int position, long baseOffset, long lastOffset, long previousEndOffset) {}

    private final FileChannel channel;
    private final int sizeInBytes;
    private final long[] previousEndOffsets;
    private final int[] positions;
    private final Runnable onUnused;
    private final AtomicInteger leases = new AtomicInteger(1);

    /** @param channel has the same bytes; the caller holds the first lease */
    CachedExtent(ByteBuffer batches, FileChannel channel, Runnable onUnused) {
        this.channel = channel;
        this.sizeInBytes = batches.limit();
        this.onUnused = onUnused;
        IntStream.Builder indexed = IntStream.builder();
        LongStream.Builder ends = LongStream.builder();
        long endOffset = -1;
        for (int at = 0, due = 0; at < sizeInBytes; at += BatchHeader.sizeInBytes(batches, at)) {
            if (at >= due) {
                indexed.add(at);
                ends.add(endOffset);
                due = at + INDEX_INTERVAL_BYTES;
            }
            endOffset = BatchHeader.lastOffset(batches, at) + 1;
        }
        positions = indexed.build().toArray();
        previousEndOffsets = ends.build().toArray();
    }

    /** See {@link RemoteLog#read}; it begins at the first batch whose largest timestamp is at least this one. The caller holds a lease. */
    Optional<RemoteLog.Slice> read(long from, long to, long timestampMs, long upperOffset, int bytesMax)
            throws IOException {
        Place first = walk(
                floor(Arrays.binarySearch(previousEndOffsets, from)),
                (header, at, position) -> BatchHeader.lastOffset(header, at) >= from
                        && BatchHeader.maxTimestamp(header, at) >= timestampMs);
        if (first.position == sizeInBytes || first.lastOffset >= to) {
            return Optional.empty();
        }
        int limit = (int) Math.min(sizeInBytes, (long) first.position + bytesMax);
        long bound = Math.max(first.lastOffset, Math.min(to, upperOffset));
        Place after = walk(
                Math.min(
                        floor(Arrays.binarySearch(positions, limit)),
                        floor(Arrays.binarySearch(previousEndOffsets, bound))),
                (header, at, position) -> position > first.position
                        && (position + BatchHeader.sizeInBytes(header, at) > limit
                                || BatchHeader.lastOffset(header, at) >= to
                                || BatchHeader.baseOffset(header, at) >= upperOffset));
        return Optional.of(new Lease(first, after));
    }

    private static int floor(int searchResult) {
        return searchResult >= 0 ? searchResult : Math.max(0, -searchResult - 2);
    }

    /** All headers between two index entries lie within one window. */
    private Place walk(int fromEntry, Goal goal) throws IOException {
        ByteBuffer window = ByteBuffer.allocate(Math.min(sizeInBytes, INDEX_INTERVAL_BYTES + BatchHeader.V2_HEADER));
        long endOffset = previousEndOffsets[fromEntry];
        for (int entry = fromEntry; entry < positions.length; entry++) {
            int start = positions[entry];
            int length = (entry + 1 < positions.length ? positions[entry + 1] : sizeInBytes) - start;
            window.clear().limit(Math.min(window.capacity(), length));
            while (window.hasRemaining()) {
                if (channel.read(window, (long) start + window.position()) < 0) {
                    throw new EOFException("a cached extent has been truncated");
                }
            }
            for (int at = 0; at < length; at += BatchHeader.sizeInBytes(window, at)) {
                if (at >= INDEX_INTERVAL_BYTES || BatchHeader.sizeInBytes(window, at) < BatchHeader.V0_MIN) {
                    throw new IOException("a cached extent is damaged");
                }
                if (goal.isAt(window, at, start + at)) {
                    return new Place(
                            start + at,
                            BatchHeader.baseOffset(window, at),
                            BatchHeader.lastOffset(window, at),
                            endOffset);
                }
                endOffset = BatchHeader.lastOffset(window, at) + 1;
            }
        }
        return new Place(sizeInBytes, endOffset, endOffset, endOffset);
    }

    void retain() {
        leases.incrementAndGet();
    }

    void release() {
        if (leases.decrementAndGet() == 0) {
            onUnused.run();
        }
    }

    private final class Lease implements RemoteLog.Slice {
        private final Place first;
        private final Place after;
        private final AtomicBoolean closed = new AtomicBoolean();

        Lease(Place first, Place after) {
            this.first = first;
            this.after = after;
            CachedExtent.this.retain();
        }

        @Override
        public FileChannel channel() {
            return channel;
        }

        @Override
        public long position() {
            return first.position;
        }

        @Override
        public int sizeInBytes() {
            return after.position - first.position;
        }

        @Override
        public long firstBatchOffset() {
            return first.baseOffset;
        }

        @Override
        public long endOffset() {
            return after.previousEndOffset;
        }

        @Override
        public LogSlice retain() {
            if (closed.get()) {
                throw new IllegalStateException("the slice is closed");
            }
            return new Lease(first, after);
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                release();
            }
        }
    }
}
