package io.kagami.log.core;

import java.nio.ByteBuffer;

/**
 * A checksum over the base offsets and leader epochs of a segment, which no batch CRC covers. Every field is a sum over the batches, so two
 * digests can be added, and the difference between two tells how one changed header has changed.
 *
 * @param contents covers the positions, CRCs and main fields of the batches, and so tells whether two digests are of the same batches
 * @param headers covers their positions, base offsets and leader epochs
 */
public record HeaderDigest(int bytes, long baseOffsets, int leaderEpochs, long contents, long headers) {
    public static final HeaderDigest EMPTY = new HeaderDigest(0, 0, 0, 0, 0);

    /** Collects a digest without allocating for each batch. Not thread-safe. */
    public static final class Builder {
        private int bytes;
        private long baseOffsets;
        private int leaderEpochs;
        private long contents;
        private long headers;

        /** @param position of the batch in its segment */
        public void add(ByteBuffer header, int at, long position) {
            long baseOffset = BatchHeader.baseOffset(header, at);
            int leaderEpoch = BatchHeader.leaderEpoch(header, at);
            bytes += BatchHeader.sizeInBytes(header, at);
            baseOffsets += baseOffset;
            leaderEpochs += leaderEpoch;
            contents += hash(position, recoveredFields(header, at), BatchHeader.crc(header, at));
            headers += hash(position, baseOffset, leaderEpoch);
        }

        public HeaderDigest build() {
            return new HeaderDigest(bytes, baseOffsets, leaderEpochs, contents, headers);
        }
    }

    /** The CRC covers these too, but recovery uses them without reading the whole batch. */
    private static long recoveredFields(ByteBuffer header, int at) {
        long fields = 31 * BatchHeader.producerId(header, at) + BatchHeader.maxTimestamp(header, at);
        return 31 * (31 * fields + BatchHeader.lastOffsetDelta(header, at)) + BatchHeader.attributes(header, at);
    }

    private static long hash(long position, long wide, int narrow) {
        return mix(mix((position << Integer.SIZE) | Integer.toUnsignedLong(narrow)) + wide);
    }

    private static long mix(long value) {
        long mixed = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 29)) * 0x9E3779B97F4A7C15L;
        return mixed ^ (mixed >>> 32);
    }

    public HeaderDigest plus(HeaderDigest other) {
        return combine(other, 1);
    }

    public HeaderDigest minus(HeaderDigest other) {
        return combine(other, -1);
    }

    private HeaderDigest combine(HeaderDigest other, int sign) {
        return new HeaderDigest(
                bytes + sign * other.bytes,
                baseOffsets + sign * other.baseOffsets,
                leaderEpochs + sign * other.leaderEpochs,
                contents + sign * other.contents,
                headers + sign * other.headers);
    }

    public boolean hasSameBatches(HeaderDigest other) {
        return bytes == other.bytes && contents == other.contents;
    }

    /** Of the expected digest minus the actual one: corrects the header in the buffer, if it alone explains the difference. */
    public boolean correct(ByteBuffer header, long position) {
        long baseOffset = BatchHeader.baseOffset(header, 0);
        int leaderEpoch = BatchHeader.leaderEpoch(header, 0);
        long corrected = hash(position, baseOffset + baseOffsets, leaderEpoch + leaderEpochs);
        if (corrected - hash(position, baseOffset, leaderEpoch) != headers) {
            return false;
        }
        BatchHeader.stampBaseOffset(header, 0, baseOffset + baseOffsets);
        if (leaderEpochs != 0) {
            BatchHeader.stampLeaderEpoch(header, 0, leaderEpoch + leaderEpochs);
        }
        return true;
    }
}
