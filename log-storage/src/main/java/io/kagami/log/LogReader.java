package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Reads ranges of a log for everything but fetches. A caller may skip deleted offsets, but no method skips evicted ones: they are
 * {@link Unavailable}, or throw {@link NotLocalException}. Any thread may use it. It blocks on the disk, and fails as {@link LogView#read} does.
 *
 * @param views asked once for each read, so that a long scan can outlast retention and compaction
 * @param bytesMax the size of a chunk, unless its only batch is larger
 */
public record LogReader(Supplier<? extends LogView> views, Check check, int bytesMax) {
    /** The batches that a read verifies. */
    public enum Check {
        /** Those from before the last checkpoint. */
        COLD,
        ALL,
        /** All, and the placeholders of pending ranges are returned instead of failing the read. */
        FOR_REPAIR
    }

    /** What a log has at an offset. */
    public sealed interface Result {
        /** For a caller that cannot do without the records. */
        Chunk orThrow();
    }

    /** The offsets from the requested one up to the log start offset no longer exist. */
    public record Deleted(long offset, long startOffset) implements Result {
        @Override
        public Chunk orThrow() {
            throw new IllegalArgumentException("offset " + offset + " is below the log start offset " + startOffset);
        }
    }

    /** The records exist, but this replica cannot read them now. */
    public record Unavailable(NotLocalException cause) implements Result {
        @Override
        public Chunk orThrow() {
            throw cause;
        }
    }

    /** Whole batches under a lease, which the caller closes. It is empty if the range has no further batch. */
    public static final class Chunk implements Result, AutoCloseable {
        private final LogView view;
        private final Optional<LogSlice> slice;

        private Chunk(LogView view, Optional<LogSlice> slice) {
            this.view = view;
            this.slice = slice;
        }

        @Override
        public Chunk orThrow() {
            return this;
        }

        public boolean isEmpty() {
            return slice.isEmpty();
        }

        public int sizeInBytes() {
            return slice.isEmpty() ? 0 : slice.get().sizeInBytes();
        }

        /** The aborted transactions that overlap the batches, ascending by first offset. */
        public List<AbortedTxn> aborted() {
            return slice.map(view::abortedIn).orElse(List.of());
        }

        public ByteBuffer bytes() throws IOException {
            return readInto(ByteBuffer.allocate(sizeInBytes()), 0);
        }

        /** Fills a buffer from 0 to its limit with the bytes at this position of the chunk, and flips it. */
        public ByteBuffer readInto(ByteBuffer target, int position) throws IOException {
            while (target.hasRemaining()) {
                LogSlice file = slice.orElseThrow();
                if (file.channel().read(target, file.position() + position + target.position()) < 0) {
                    throw new EOFException("the segment ends " + target.remaining() + " bytes before its batches do");
                }
            }
            return target.flip();
        }

        @Override
        public void close() {
            slice.ifPresent(LogSlice::close);
        }
    }

    /** Receives the chunks of a scan. */
    public interface Visitor {
        /** Returns whether the scan continues. */
        boolean visit(ByteBuffer batches) throws IOException;
    }

    public LogReader(LogView view, Check check, int bytesMax) {
        this(() -> view, check, bytesMax);
    }

    /** Reads from the batch that contains {@code fromOffset}, or the first after a gap. Batches that start at or above {@code toOffset} are left out. */
    public Result read(long fromOffset, long toOffset) {
        LogView view = views.get();
        if (fromOffset < view.startOffset()) {
            return new Deleted(fromOffset, view.startOffset());
        }
        try {
            Optional<LogSlice> slice =
                    switch (check) {
                        case COLD -> view.read(fromOffset, toOffset, bytesMax, true);
                        case ALL -> view.readVerified(fromOffset, toOffset, bytesMax, true);
                        case FOR_REPAIR -> view.readForRepair(fromOffset, toOffset, bytesMax);
                    };
            return new Chunk(view, slice);
        } catch (NotLocalException e) {
            return new Unavailable(e);
        }
    }

    /** Passes on the batches of the range that are not deleted, and returns the offset at which a further scan would continue. */
    public long scan(long fromOffset, long toOffset, Visitor visitor) throws IOException {
        return scan(fromOffset, toOffset, offset -> read(offset, toOffset), visitor);
    }

    /** As {@link #scan}, but it waits for the downloads of evicted batches. No other partition may depend on the thread. */
    public long scanWaiting(long fromOffset, long toOffset, Visitor visitor) throws IOException {
        return scan(
                fromOffset,
                toOffset,
                offset -> NotLocalException.await(() -> {
                    Result result = read(offset, toOffset);
                    return result instanceof Unavailable ? result.orThrow() : result;
                }),
                visitor);
    }

    private static long scan(long fromOffset, long toOffset, LongFunction<Result> reads, Visitor visitor)
            throws IOException {
        long offset = fromOffset;
        for (boolean more = true; more && offset < toOffset; ) {
            Result result = reads.apply(offset);
            if (result instanceof Deleted deleted) {
                offset = Math.min(deleted.startOffset(), toOffset);
                continue;
            }
            ByteBuffer batches = copy(result);
            if (!batches.hasRemaining()) {
                return toOffset;
            }
            offset = offsetAfter(batches, offset);
            more = visitor.visit(batches);
        }
        return offset;
    }

    /** The batch that contains the offset, or the first after a gap. The offset must not be deleted. */
    public static Optional<ByteBuffer> batchAt(LogView view, long offset) throws IOException {
        return Optional.of(copy(new LogReader(view, Check.COLD, 1).read(offset, Long.MAX_VALUE)))
                .filter(ByteBuffer::hasRemaining);
    }

    /** The base offset of the first batch whose largest timestamp is at least this one. */
    public static OptionalLong offsetAtOrAfter(LogView view, long timestampMs) {
        try (LogSlice found = view.batchAtOrAfter(timestampMs).orElse(null)) {
            return found == null ? OptionalLong.empty() : OptionalLong.of(found.firstBatchOffset());
        }
    }

    /**
     * The offset below which the timestamps prove that the records are older than this time. Kafka dates records without one by its own files, so a range
     * that begins or ends with such a batch proves nothing.
     */
    public static long expiredOffset(LogView view, long timestampMs) {
        long young = offsetAtOrAfter(view, timestampMs).orElse(view.endOffset());
        long first = Math.max(view.startOffset(), view.localStartOffset());
        return first < young && (isUndated(view, first) || isUndated(view, young - 1)) ? view.startOffset() : young;
    }

    private static boolean isUndated(LogView view, long offset) {
        try {
            return batchAt(view, offset)
                    .filter(batch -> BatchHeader.maxTimestamp(batch, 0) < 0)
                    .isPresent();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ByteBuffer copy(Result result) throws IOException {
        try (Chunk chunk = result.orThrow()) {
            return chunk.bytes();
        }
    }

    /** Recent batches may be unverified, and a damaged header must not make a scan endless. */
    private static long offsetAfter(ByteBuffer batches, long fromOffset) throws IOException {
        long offset = fromOffset;
        for (int at = 0, size; at < batches.limit(); at += size) {
            size = batches.limit() - at < BatchHeader.V0_MIN ? 0 : BatchHeader.sizeInBytes(batches, at);
            if (size < BatchHeader.V0_MIN || size > batches.limit() - at) {
                throw new IOException("the batch at offset " + offset + " is damaged");
            }
            offset = BatchHeader.lastOffset(batches, at) + 1;
        }
        if (offset <= fromOffset) {
            throw new IOException("no batch after offset " + fromOffset + " could be read");
        }
        return offset;
    }
}
