package io.kagami.mirror.copy.leader;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.HeaderReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;

/** Reads the batch headers of a log, and skips the records of large batches. It blocks on the disk. */
public final class LogHeaders {
    private static final int HEADER_BYTES = BatchHeader.V2_HEADER + ControlRecord.PREFIX_BYTES;
    private static final int WINDOW_BYTES = 16 << 10;
    private static final int SLICE_BYTES = 64 << 20;

    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
    private final int sliceBytes;

    public LogHeaders() {
        this(SLICE_BYTES);
    }

    /** The log verifies each slice of old batches as a whole, so a reader that ends early needs small ones. */
    LogHeaders(int sliceBytes) {
        this.sliceBytes = sliceBytes;
    }

    /**
     * Returns the offset up to which it has read, which is {@code toOffset} unless the reader, the limit or a missing download has ended it.
     *
     * @param bytesMax it stops once the batches add up to this
     * @throws NotLocalException only if it has read nothing
     */
    public long read(LogView view, long fromOffset, long toOffset, long bytesMax, HeaderReader reader) {
        LogReader log = new LogReader(view, Check.COLD, sliceBytes);
        long offset = fromOffset;
        for (long bytes = 0; offset < toOffset && bytes < bytesMax; ) {
            LogReader.Result result = log.read(offset, toOffset);
            if (result instanceof LogReader.Unavailable && offset > fromOffset) {
                return offset;
            }
            try (Chunk chunk = result.orThrow()) {
                if (chunk.isEmpty()) {
                    return toOffset;
                }
                window.limit(0);
                int windowPosition = 0;
                for (int position = 0, size = 0; position < chunk.sizeInBytes(); position += size) {
                    if (Math.min(chunk.sizeInBytes(), position + HEADER_BYTES) > windowPosition + window.limit()) {
                        fill(chunk, position, size > WINDOW_BYTES ? HEADER_BYTES : WINDOW_BYTES);
                        windowPosition = position;
                    }
                    int at = position - windowPosition;
                    size = BatchHeader.sizeInBytes(window, at);
                    if (size < BatchHeader.V0_MIN
                            || size > chunk.sizeInBytes() - position
                            || BatchHeader.lastOffset(window, at) < offset) {
                        throw new StorageFault("the batch at offset " + offset + " is damaged", null);
                    }
                    offset = BatchHeader.lastOffset(window, at) + 1;
                    if (!reader.read(window, at, ControlRecord.of(window, at, Math.min(window.limit(), at + size)))) {
                        return offset;
                    }
                }
                bytes += chunk.sizeInBytes();
            } catch (IOException e) {
                throw new StorageFault("cannot read the batch at offset " + offset + ": " + e.getMessage(), e);
            }
        }
        return offset;
    }

    /** Reads until the range or the reader ends it, and waits for the bucket. */
    public void readAll(LogView view, long fromOffset, long toOffset, HeaderReader reader) {
        AtomicBoolean more = new AtomicBoolean(true);
        for (long offset = fromOffset; offset < toOffset && more.get(); ) {
            long from = offset;
            offset = NotLocalException.await(() -> read(view, from, toOffset, Long.MAX_VALUE, (header, at, control) -> {
                more.set(reader.read(header, at, control));
                return more.get();
            }));
        }
    }

    private void fill(Chunk chunk, int position, int bytes) throws IOException {
        chunk.readInto(window.clear().limit(Math.min(bytes, chunk.sizeInBytes() - position)), position);
    }
}
