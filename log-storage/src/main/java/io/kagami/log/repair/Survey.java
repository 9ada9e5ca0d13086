package io.kagami.log.repair;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.HeaderDigest;
import io.kagami.log.core.Placeholders;
import io.kagami.log.segment.BatchScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Divides a segment file into intact batches, placeholders and damaged bytes, and continues after each damage. Not thread-safe. */
public final class Survey {
    private static final int PACED_BYTES = 1 << 20;
    /** A record's value can contain batches, so one that is found by a search counts only if this many headers follow it, or the end. */
    private static final int CONFIRMING_HEADERS = 64;

    public enum Kind {
        INTACT,
        PLACEHOLDER,
        DAMAGED
    }

    /** The offsets of damaged bytes are all those between their neighbors. */
    public record Part(Kind kind, long position, long endPosition, long startOffset, long endOffset) {}

    /** Sees the batches that are valid in themselves. */
    public interface Visitor {
        void onBatch(BatchScan batch) throws IOException;
    }

    private final BatchScan.Source file;
    private final long limit;
    private final long endOffset;

    private final List<Part> parts = new ArrayList<>();
    private final HeaderDigest.Builder digest = new HeaderDigest.Builder();
    private final ByteBuffer window = ByteBuffer.allocate(BatchScan.WINDOW_BYTES);
    private long nextOffset;
    private long startPosition;
    /** The last valid batch, which the next one can still reveal as misplaced; null after damage. */
    private Part held;

    /**
     * @param limit the size that the file should have
     * @param endOffset of the segment, or a bound for it
     */
    public Survey(BatchScan.Source file, long limit, long baseOffset, long endOffset) {
        this.file = file;
        this.limit = limit;
        this.nextOffset = baseOffset;
        this.endOffset = endOffset;
    }

    /** Leaves out the bytes before a batch. The constructor's base offset must then be the end offset of those bytes. */
    public Survey from(long position) {
        startPosition = position;
        return this;
    }

    /** @param checkCrc false reads only the headers, which tells whether there is structural damage but not its extent */
    public Survey run(boolean checkCrc, Visitor visitor, Pace pace) throws IOException, Pace.Stopped {
        long paced = startPosition;
        for (long position = startPosition; position < limit; ) {
            BatchScan scan = new BatchScan(file, position, limit, window);
            while (scan.next() && (!checkCrc || scan.crcValid()) && accept(scan)) {
                digest.add(scan.header(), scan.at(), scan.position());
                visitor.onBatch(scan);
                if (scan.position() - paced >= PACED_BYTES) {
                    pace.spent(scan.position() - paced);
                    paced = scan.position();
                }
            }
            release();
            position = scan.position();
            if (position < limit) {
                long resumed = resume(position, scan.sizeInBytes());
                add(new Part(Kind.DAMAGED, position, resumed, nextOffset, endOffset));
                position = resumed;
            }
        }
        if (limit > paced) {
            pace.spent(limit - paced);
        }
        return this;
    }

    private boolean accept(BatchScan batch) {
        if (held != null && batch.baseOffset() < held.endOffset()) {
            // Either batch may have moved. The earlier one is in doubt if it would fit into the gap before it.
            if (batch.baseOffset() - nextOffset >= held.endOffset() - held.startOffset()) {
                add(new Part(Kind.DAMAGED, held.position(), held.endPosition(), nextOffset, endOffset));
                held = null;
            }
            return false;
        }
        if (!isInRange(batch.baseOffset()) || !isInRange(batch.lastOffset())) {
            return false;
        }
        release();
        held = new Part(
                Placeholders.is(batch.header(), batch.at()) ? Kind.PLACEHOLDER : Kind.INTACT,
                batch.position(),
                batch.position() + batch.sizeInBytes(),
                batch.baseOffset(),
                batch.lastOffset() + 1);
        return true;
    }

    private boolean isInRange(long offset) {
        return offset >= nextOffset && offset < endOffset;
    }

    private void release() {
        if (held != null) {
            add(held);
            nextOffset = held.endOffset();
            held = null;
        }
    }

    private void add(Part part) {
        int index = parts.size() - 1;
        Part last = index < 0 ? null : parts.get(index);
        if (last != null && last.kind() == part.kind()) {
            parts.set(
                    index,
                    new Part(last.kind(), last.position(), part.endPosition(), last.startOffset(), part.endOffset()));
            return;
        }
        if (last != null && last.kind() == Kind.DAMAGED) {
            parts.set(
                    index,
                    new Part(last.kind(), last.position(), last.endPosition(), last.startOffset(), part.startOffset()));
        }
        parts.add(part);
    }

    /** The position of the first valid batch after a damaged one, or the limit. */
    private long resume(long damaged, int claimedBytes) throws IOException {
        if (claimedBytes > 0 && isBatch(damaged + claimedBytes, 0)) {
            return damaged + claimedBytes;
        }
        ByteBuffer bytes = ByteBuffer.allocate(BatchScan.WINDOW_BYTES);
        for (long start = damaged + 1; start < limit; start += bytes.position() - BatchHeader.MAGIC_END) {
            file.fill(bytes.clear(), start);
            if (bytes.position() <= BatchHeader.MAGIC_END) {
                break;
            }
            for (int at = 0; at < bytes.position() - BatchHeader.MAGIC_END; at++) {
                if (isInRange(BatchHeader.baseOffset(bytes, at))
                        && BatchHeader.sizeInBytes(bytes, at) >= BatchHeader.V0_MIN
                        && isBatch(start + at, CONFIRMING_HEADERS)) {
                    return start + at;
                }
            }
        }
        return limit;
    }

    private boolean isBatch(long position, int headers) throws IOException {
        BatchScan chain = new BatchScan(file, position, limit, window);
        int followed = 0;
        while (followed < headers && chain.next()) {
            followed++;
        }
        BatchScan first = new BatchScan(file, position, limit, window);
        return chain.fault() == null && first.next() && isInRange(first.baseOffset()) && first.crcValid();
    }

    public List<Part> parts() {
        return List.copyOf(parts);
    }

    public boolean has(Kind kind) {
        return parts.stream().anyMatch(part -> part.kind() == kind);
    }

    /** The offset after the last valid batch. */
    public long nextOffset() {
        return nextOffset;
    }

    public HeaderDigest digest() {
        return digest.build();
    }
}
