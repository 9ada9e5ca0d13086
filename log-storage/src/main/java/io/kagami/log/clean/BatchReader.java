package io.kagami.log.clean;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.HeaderDigest;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads whole batches of a segment in order, through one buffer that grows for a batch that does not fit. It checks each against its CRC, and a
 * segment that it has read whole against its {@link HeaderDigest}, so that a changed header never gets a new checksum.
 */
final class BatchReader {
    private final BatchRewriter rewriter;
    private final int batchBytesMax;
    private final Pace pace;
    private ByteBuffer buffer;
    private Segment segment;
    private long limit;
    private long filePosition;
    private int at;
    private int size;
    /** Null unless the reader has begun at the segment's start. */
    private HeaderDigest.Builder digest;

    private boolean digestMatches;
    private int batches;
    private long nextOffset;
    private boolean contiguous;

    BatchReader(BatchRewriter rewriter, int bufferBytes, int batchBytesMax, Pace pace) {
        this.rewriter = rewriter;
        this.buffer = ByteBuffer.allocateDirect(bufferBytes);
        this.batchBytesMax = batchBytesMax;
        this.pace = pace;
    }

    /** Starts over at the start of a segment that the caller holds. */
    void open(Segment source) {
        open(source, 0, source.baseOffset());
    }

    /** As {@link #open}, but skips the batches below the offset. */
    void openAt(Segment source, long offset) throws IOException, Pace.Stopped {
        if (offset <= source.baseOffset()) {
            open(source);
            return;
        }
        BatchScan found = source.find(offset, source.size(), BatchScan.threadWindow());
        open(source, found == null ? source.size() : found.position(), offset);
        pace.spent(Math.min(source.size(), BatchScan.WINDOW_BYTES));
    }

    private void open(Segment source, long position, long offset) {
        segment = source;
        limit = source.size();
        filePosition = position;
        buffer.clear().limit(0);
        at = 0;
        size = 0;
        digest = position == 0 ? new HeaderDigest.Builder() : null;
        digestMatches = false;
        batches = 0;
        nextOffset = offset;
        contiguous = true;
    }

    /**
     * Ends the reading of a segment, and proves the offsets of the batches that were read, which no CRC covers. A changed one leaves a gap or an overlap
     * with its neighbor. Only if there is one, the whole segment is read for its digest.
     */
    void verifyOffsets() throws IOException, CleaningFailed, Pace.Stopped {
        if (contiguous && batches > 1) {
            return;
        }
        if (digest == null) {
            open(segment);
        }
        while (!digestMatches) {
            next();
        }
    }

    private void verifyDigest() throws Damage {
        if (digest != null) {
            segment.integrity().verifyHeaders(digest.build());
            digestMatches = true;
        }
    }

    private void noteHeader() {
        if (digest != null) {
            digest.add(buffer, at, position());
        }
        long baseOffset = BatchHeader.baseOffset(buffer, at);
        contiguous &= batches++ == 0 ? baseOffset <= nextOffset : baseOffset == nextOffset;
        nextOffset = BatchHeader.lastOffset(buffer, at) + 1;
    }

    /** Moves to the next batch; false behind the last one. */
    boolean next() throws IOException, CleaningFailed, Pace.Stopped {
        at += size;
        size = 0;
        if (position() >= limit) {
            verifyDigest();
            return false;
        }
        require(Math.min(BatchHeader.V2_HEADER, (int) Math.min(limit - position(), Integer.MAX_VALUE)));
        int have = buffer.limit() - at;
        String fault = have < BatchHeader.MAGIC_END || have < BatchHeader.sizeMin(BatchHeader.magic(buffer, at))
                ? "it is torn"
                : BatchWalker.headerFault(buffer, at);
        if (fault != null) {
            throw failed(fault);
        }
        int bytes = BatchHeader.sizeInBytes(buffer, at);
        if (bytes > batchBytesMax) {
            throw failed("it has " + bytes + " bytes, more than the " + batchBytesMax + " that compaction takes", null);
        }
        if (bytes > limit - position()) {
            throw failed("it is torn");
        }
        require(bytes);
        if (!BatchHeader.crcValid(buffer, at)) {
            throw failed("its checksum does not fit its bytes");
        }
        size = bytes;
        noteHeader();
        return true;
    }

    /** Makes bytes from {@code at} on available. */
    private void require(int bytes) throws IOException, Pace.Stopped {
        if (buffer.limit() - at >= bytes) {
            return;
        }
        ByteBuffer rest = buffer.position(at);
        if (bytes > buffer.capacity()) {
            buffer = ByteBuffer.allocateDirect(bytes).put(rest);
        } else {
            buffer = rest.compact();
        }
        at = 0;
        int before = buffer.position();
        buffer.limit((int) Math.min(buffer.capacity(), before + limit - filePosition));
        while (buffer.position() < bytes) {
            int read = segment.read(buffer, filePosition);
            if (read <= 0) {
                segment.integrity().suspect(true);
                throw new IOException(segment.path() + " ends at " + filePosition + " instead of " + limit);
            }
            filePosition += read;
        }
        int read = buffer.position() - before;
        buffer.flip();
        pace.spent(read);
    }

    CleaningFailed failed(String why) {
        segment.integrity().suspect(true);
        return failed(why, null);
    }

    CleaningFailed failed(String why, Throwable cause) {
        boolean named = buffer.limit() - at >= Long.BYTES;
        return new CleaningFailed(
                "batch" + (named ? " with base offset " + BatchHeader.baseOffset(buffer, at) : "") + " at position "
                        + position() + " of " + segment.path() + ": " + why,
                cause);
    }

    /** Where the batch is in the file. */
    long position() {
        return filePosition - (buffer.limit() - at);
    }

    boolean lastOfSegment() {
        return position() + size >= limit;
    }

    /** Holds the batch at {@link #at()}. */
    ByteBuffer buffer() {
        return buffer;
    }

    int at() {
        return at;
    }

    /** The batch alone, a view. */
    ByteBuffer batch() {
        return buffer.slice(at, size);
    }

    ControlRecord control() {
        return ControlRecord.of(buffer, at, at + size);
    }

    void records(BatchRewriter.Sink sink) throws CleaningFailed {
        try {
            rewriter.read(batch(), sink);
        } catch (BatchRewriter.Unreadable e) {
            throw failed(e.getMessage(), e);
        }
    }
}
