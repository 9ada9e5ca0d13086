package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.disk.WriteBuffer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The appends of a log that bypassed the page cache, for as long as their write buffers are in use. Immutable, like the view that has it. */
final class RecentAppends {
    static final RecentAppends NONE = new RecentAppends(List.of());

    /** The offsets are the log's end offsets before and after the append. */
    private record Append(long startOffset, long endOffset, WriteBuffer buffer) {}

    private final List<Append> appends;

    private RecentAppends(List<Append> appends) {
        this.appends = appends;
    }

    RecentAppends plus(long startOffset, long endOffset, WriteBuffer buffer) {
        return new RecentAppends(Stream.concat(appends.stream(), Stream.of(new Append(startOffset, endOffset, buffer)))
                .filter(append -> !append.buffer().isFreed())
                .toList());
    }

    /** See {@link LogView#readRecent}. */
    Optional<MemorySlice> read(long offset, int bytesMax, boolean atLeastOne, boolean verified) {
        for (Append append : appends) {
            WriteBuffer buffer = append.buffer();
            if (append.startOffset() <= offset && offset < append.endOffset() && buffer.retain()) {
                ByteBuffer all = buffer.bytes();
                if (!verified || BatchWalker.walk(all, true).validBytes() == all.limit()) {
                    return Optional.of(lease(slice(all, offset, bytesMax, atLeastOne), buffer));
                }
                buffer.release();
            }
        }
        return Optional.empty();
    }

    private static MemorySlice lease(ByteBuffer bytes, WriteBuffer buffer) {
        if (bytes.hasRemaining()) {
            return new MemorySlice(bytes, buffer::release);
        }
        buffer.release();
        return MemorySlice.EMPTY;
    }

    private static ByteBuffer slice(ByteBuffer batches, long offset, int bytesMax, boolean atLeastOne) {
        int from = 0;
        while (BatchHeader.lastOffset(batches, from) < offset) {
            from += BatchHeader.sizeInBytes(batches, from);
        }
        if (batches.limit() - from <= bytesMax) {
            return batches.slice(from, batches.limit() - from);
        }
        int to = atLeastOne ? from + BatchHeader.sizeInBytes(batches, from) : from;
        while (to < batches.limit() && to + BatchHeader.sizeInBytes(batches, to) - from <= bytesMax) {
            to += BatchHeader.sizeInBytes(batches, to);
        }
        return batches.slice(from, to - from);
    }
}
