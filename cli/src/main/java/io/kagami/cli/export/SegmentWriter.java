package io.kagami.cli.export;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PortableBatch;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/** Writes the {@code .log} files of one partition. Kafka builds the indexes when it loads them. */
final class SegmentWriter implements Closeable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Path directory;
    private final long segmentBytesMax;
    private FileChannel file;
    private OutputStream out;
    private long baseOffset;
    private long segmentBytes;
    private long endOffset;
    private long lastTimestamp;
    private long records;
    private long bytes;

    /** Kafka takes the log start offset from the name of the first segment, so that file exists even if it stays empty. */
    SegmentWriter(Path directory, long startOffset, long segmentBytesMax) throws IOException {
        this.directory = Files.createDirectory(directory);
        this.segmentBytesMax = segmentBytesMax;
        this.endOffset = startOffset;
        open(startOffset);
    }

    /** Takes the results of {@link PortableBatch}, in offset order. */
    void append(BatchView batch) throws IOException {
        boolean full = segmentBytes > 0 && segmentBytes + batch.sizeInBytes() > segmentBytesMax;
        // Kafka's indexes store offsets relative to the segment, in 32 bits.
        if (full || batch.lastOffset() - baseOffset > Integer.MAX_VALUE) {
            flush();
            close();
            open(batch.baseOffset());
        }
        ByteBuffer content = batch.bytes();
        out.write(content.array(), content.arrayOffset(), batch.sizeInBytes());
        segmentBytes += batch.sizeInBytes();
        bytes += batch.sizeInBytes();
        records += batch.control() ? 0 : PortableBatch.recordCount(batch);
        endOffset = batch.lastOffset() + 1;
        lastTimestamp = Math.max(0, batch.maxTimestamp());
    }

    /** Makes the log end at this offset, and makes it durable. */
    void finish(long logEndOffset) throws IOException {
        if (endOffset < logEndOffset) {
            // The current time would delay retention and mislead a search by timestamp.
            append(PortableBatch.abortMarker(logEndOffset - 1, lastTimestamp));
        }
        flush();
        ExportDirectory.fsync(directory);
    }

    long records() {
        return records;
    }

    long bytes() {
        return bytes;
    }

    private void open(long offset) throws IOException {
        file = FileChannel.open(
                directory.resolve(String.format(Locale.ROOT, "%020d.log", offset)),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE);
        out = new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES);
        baseOffset = offset;
        segmentBytes = 0;
    }

    private void flush() throws IOException {
        out.flush();
        file.force(true);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
