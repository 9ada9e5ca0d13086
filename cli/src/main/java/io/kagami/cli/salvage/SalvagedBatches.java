package io.kagami.cli.salvage;

import io.kagami.cli.file.FileReason;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads a file of raw batches one batch at a time, and checks each before anybody sees it. */
final class SalvagedBatches {
    private static final int OVERHEAD_BYTES = 12;
    private static final int LENGTH_AT = 8;

    private SalvagedBatches() {}

    /** @throws Refused when the file cannot be read, or is torn or damaged; the consumer has seen the batches before that */
    static void read(Path file, Consumer<PinnedRange> onPinned, Consumer<BatchView> consumer) {
        try (FileChannel in = FileChannel.open(file)) {
            long size = in.size();
            Optional<PinnedRange> pinned = pinned(in);
            pinned.ifPresent(onPinned);
            for (long at = pinned.map(range -> range.header().remaining()).orElse(0); at < size; ) {
                int length = length(in, file, at, size);
                consumer.accept(batch(bytes(in, at, length), file, at));
                at += length;
            }
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    /** The file's batch, if it has exactly one. Of a longer file, it reads only the first batch's length. */
    static Optional<BatchView> only(Path file) {
        try (FileChannel in = FileChannel.open(file)) {
            long size = in.size();
            return size > 0 && pinned(in).isEmpty() && length(in, file, 0, size) == size
                    ? Optional.of(batch(bytes(in, 0, (int) size), file, 0))
                    : Optional.empty();
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static Optional<PinnedRange> pinned(FileChannel in) throws IOException {
        return PinnedRange.parse(bytes(in, 0, (int) Math.min(in.size(), PinnedRange.HEADER_BYTES_MAX)));
    }

    private static Refused unreadable(Path file, IOException cause) {
        return new Refused("Cannot read " + file + ": " + FileReason.of(cause), cause);
    }

    private static int length(FileChannel in, Path file, long at, long size) throws IOException {
        if (size - at >= OVERHEAD_BYTES) {
            long length = (long) bytes(in, at, OVERHEAD_BYTES).getInt(LENGTH_AT) + OVERHEAD_BYTES;
            if (length > OVERHEAD_BYTES && length <= Math.min(size - at, Integer.MAX_VALUE)) {
                return (int) length;
            }
        }
        throw new Refused(file + " is incomplete: partial batch at byte " + at + " of " + size);
    }

    private static BatchView batch(ByteBuffer bytes, Path file, long at) {
        try {
            List<BatchView> found = RecordBatches.of(bytes);
            if (found.size() == 1 && found.get(0).valid()) {
                return found.get(0);
            }
        } catch (MalformedRecords e) {
            throw new Refused(file + " is corrupt at byte " + at + ": " + e.getMessage(), e);
        }
        throw new Refused(file + " is corrupt at byte " + at + ": batch checksum mismatch");
    }

    static ByteBuffer bytes(FileChannel in, long at, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        while (bytes.hasRemaining()) {
            if (in.read(bytes, at + bytes.position()) < 0) {
                throw new IOException("the file was truncated while being read");
            }
        }
        return bytes.flip();
    }
}
