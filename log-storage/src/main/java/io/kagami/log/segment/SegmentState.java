package io.kagami.log.segment;

import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What a scan of a segment's first batches would find. It is stored only after those batches and their index entries are flushed, so a start can
 * use it instead of the scan. A sealed segment's state extends its checksum file, and becomes invalid with any change of the checksum.
 *
 * @param endOffset after the last batch, or the base offset
 */
public record SegmentState(
        SegmentChecksum checksum,
        long baseOffset,
        long endOffset,
        long firstTimestampMs,
        TimeMark latest,
        int bytesSinceEntry,
        int offsetEntries,
        int timeEntries) {
    public static final int BYTES = SegmentChecksum.BYTES + 6 * Long.BYTES + 4 * Integer.BYTES;

    private static final int CRC_AT = BYTES - Integer.BYTES;

    static SegmentState empty(long baseOffset) {
        SegmentChecksum nothing = new SegmentChecksum(HeaderDigest.EMPTY, new SegmentChecksum.Aborts(0, 0));
        return new SegmentState(nothing, baseOffset, baseOffset, -1, TimeMark.NONE, 0, 0, 0);
    }

    /** The size of the batches. */
    public int bytes() {
        return checksum.digest().bytes();
    }

    public ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES).put(checksum.encode());
        out.putLong(baseOffset).putLong(endOffset).putLong(firstTimestampMs);
        out.putLong(latest.timestampMs()).putLong(latest.baseOffset()).putLong(latest.lastOffset());
        out.putInt(bytesSinceEntry).putInt(offsetEntries).putInt(timeEntries);
        return out.putInt(SegmentChecksum.crc(out.slice(0, CRC_AT))).flip();
    }

    /** Empty if the bytes are short or invalid. */
    public static Optional<SegmentState> decode(ByteBuffer in) {
        if (in.limit() < BYTES || in.getInt(CRC_AT) != SegmentChecksum.crc(in.slice(0, CRC_AT))) {
            return Optional.empty();
        }
        ByteBuffer fields = in.slice(SegmentChecksum.BYTES, CRC_AT - SegmentChecksum.BYTES);
        return SegmentChecksum.decode(in.slice(0, SegmentChecksum.BYTES))
                .map(checksum -> new SegmentState(
                        checksum,
                        fields.getLong(),
                        fields.getLong(),
                        fields.getLong(),
                        new TimeMark(fields.getLong(), fields.getLong(), fields.getLong()),
                        fields.getInt(),
                        fields.getInt(),
                        fields.getInt()));
    }

    /** The state of a sealed segment; empty unless its checksum file has one. */
    static Optional<SegmentState> read(Disk disk, Path directory, long baseOffset) throws IOException {
        return decode(SegmentChecksum.readFile(disk, directory, baseOffset, BYTES))
                .filter(state -> state.baseOffset == baseOffset);
    }
}
