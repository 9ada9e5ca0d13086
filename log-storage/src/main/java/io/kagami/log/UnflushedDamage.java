package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.repair.Survey;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.SegmentLoad.Verified;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;

/**
 * Tells corruption above the recovery point from a torn write. A crash only omits bytes: it leaves a short file, or
 * zeros up to the end of a sector or of an append. Later valid batches prove nothing by themselves, because pages
 * reach the disk in any order. Corruption that passes for a torn write is left to {@link RecoverySalvage}.
 */
final class UnflushedDamage {
    private static final int SECTOR_BYTES = 512;
    private static final int CRC_END = BatchHeader.MAGIC_END + Integer.BYTES;
    private static final int CRC32C_POLYNOMIAL = 0x82F63B78;

    private final BatchScan.Source file;
    private final Part part;
    private final ByteBuffer header;

    private UnflushedDamage(BatchScan.Source file, Part part) throws IOException {
        this.file = file;
        this.part = part;
        this.header = read(part.position(), part.position() + BatchHeader.V2_HEADER);
    }

    /** The end offset of the last corruption that precedes every torn write, or else the recovery point. */
    static long endOffset(Disk disk, Path directory, long recoveryPoint) throws IOException {
        return endOffset(disk, directory, recoveryPoint, Verified.NOTHING);
    }

    /** The same, without reading the verified bytes again. */
    static long endOffset(Disk disk, Path directory, long recoveryPoint, Verified verified) throws IOException {
        NavigableSet<Long> bases = LogLoader.segmentBases(disk.list(directory));
        long end = recoveryPoint;
        for (long base : bases) {
            long next = Optional.ofNullable(bases.higher(base)).orElse(Long.MAX_VALUE);
            if (next <= recoveryPoint) {
                continue;
            }
            try (DiskFile file = disk.openReadOnly(FileNames.of(directory, base, FileNames.LOG), false)) {
                long size = file.size();
                Verified skipped = verified.baseOffset() == base ? verified : new Verified(base, 0, base);
                Survey survey = new Survey(
                                file::read,
                                size,
                                skipped.endOffset(),
                                Math.min(next, base + LogRescue.INDEXABLE_OFFSETS))
                        .from(skipped.bytes())
                        .run(true, batch -> {}, Pace.UNLIMITED);
                for (Part part : survey.parts()) {
                    if (part.kind() == Kind.DAMAGED && part.endOffset() > Math.max(recoveryPoint, part.startOffset())) {
                        OptionalLong corrupt = new UnflushedDamage(file::read, part).corruptEnd(size, next);
                        if (corrupt.isEmpty()) {
                            return end;
                        }
                        end = Math.max(end, corrupt.getAsLong());
                    }
                }
                if (Math.max(end, survey.nextOffset()) < next && (size > 0 || next - base <= LogLoader.FAR)) {
                    return end;
                }
            } catch (Pace.Stopped e) {
                throw new InterruptedIOException("the recovery of " + directory + " was stopped");
            }
        }
        return end;
    }

    /** Empty if a crash explains the part. */
    private OptionalLong corruptEnd(long fileBytes, long nextBase) throws IOException {
        long bytes = part.endPosition() - part.position();
        boolean endsFile = part.endPosition() == fileBytes;
        if (endsFile && part.endOffset() != nextBase) {
            // Only the batches themselves tell where the log ended.
            return LongStream.concat(
                            correctedHeader().stream().mapToLong(original -> BatchHeader.lastOffset(original, 0) + 1),
                            endAfterRaisedOffset().stream())
                    .filter(end -> part.startOffset() < end && end <= part.endOffset())
                    .findAny();
        }
        boolean mayBeShort = endsFile && BatchHeader.sizeInBytes(header, 0) != bytes;
        boolean corrupt = correctedHeader().isPresent()
                || (!mayBeShort && !hasHole())
                || hasValidCrc(bytes)
                || hasValidCrc(BatchHeader.sizeInBytes(header, 0));
        return corrupt ? OptionalLong.of(part.endOffset()) : OptionalLong.empty();
    }

    /** The end of the part's second batch, if the first one is valid but overlaps it. A crash cannot raise an offset. */
    private OptionalLong endAfterRaisedOffset() throws IOException {
        BatchScan scan = new BatchScan(file, part.position(), part.endPosition(), ByteBuffer.allocate(SECTOR_BYTES));
        if (!scan.next() || !scan.crcValid() || scan.baseOffset() <= part.startOffset()) {
            return OptionalLong.empty();
        }
        long raised = scan.lastOffset();
        return scan.next() && scan.crcValid() && scan.baseOffset() <= raised
                ? OptionalLong.of(scan.lastOffset() + 1)
                : OptionalLong.empty();
    }

    /** Whether a batch that claims to reach beyond these bytes ends within them, according to its CRC. */
    static boolean hasWrongLength(BatchScan.Source file, long from, long to) throws IOException {
        UnflushedDamage batch = new UnflushedDamage(file, new Part(Kind.DAMAGED, from, to, 0, 0));
        CRC32C crc = new CRC32C();
        for (long at = from + CRC_END; at < to; at += BatchScan.WINDOW_BYTES) {
            for (byte each :
                    batch.read(at, Math.min(to, at + BatchScan.WINDOW_BYTES)).array()) {
                crc.update(each);
                if ((int) crc.getValue() == batch.header.getInt(BatchHeader.MAGIC_END)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Most intact batches end with one zero, which is the last record's header count. */
    private boolean hasHole() throws IOException {
        for (long at = part.position(); at < part.endPosition() - 1; at = sectorEnd(at)) {
            if (isZeroToSectorEnd(at)) {
                return true;
            }
        }
        return isZeroToSectorEnd(Math.max(part.position(), part.endPosition() - 2));
    }

    /** Whether the part begins with a batch of this size that is wrong only in its offset, length or magic. */
    private boolean hasValidCrc(long size) throws IOException {
        return fits(size) && !isZeroToSectorEnd(part.position()) && crcDifference(part.position() + size) == 0;
    }

    private boolean fits(long size) {
        return BatchHeader.V2_HEADER <= size && size <= part.endPosition() - part.position();
    }

    /**
     * The first batch's original header, if one flipped bit explains its CRC. This also recognizes corruption among
     * records that contain zeros. A CRC is linear, so the difference depends only on the bit's distance from the end.
     */
    private Optional<ByteBuffer> correctedHeader() throws IOException {
        int size = BatchHeader.sizeInBytes(header, 0);
        if (BatchHeader.magic(header, 0) != 2 || !fits(size)) {
            return Optional.empty();
        }
        int difference = crcDifference(part.position() + size);
        if (Integer.bitCount(difference) == 1) {
            return Optional.of(header); // The bit is in the stored CRC.
        }
        int effect = 1;
        for (long bit = (long) size * Byte.SIZE - 1; bit >= CRC_END * Byte.SIZE; bit--) {
            effect = (effect >>> 1) ^ (-(effect & 1) & CRC32C_POLYNOMIAL);
            int at = (int) (bit / Byte.SIZE);
            if (effect == difference && !mayBeUnwritten(part.position() + at, part.position() + size)) {
                ByteBuffer original = read(part.position(), part.position() + BatchHeader.V2_HEADER);
                if (at < BatchHeader.V2_HEADER) {
                    original.put(at, (byte) (original.get(at) ^ (1 << (bit % Byte.SIZE))));
                }
                return Optional.of(original);
            }
        }
        return Optional.empty();
    }

    /** Later bytes in the same sector show that it was written after this byte. */
    private boolean mayBeUnwritten(long position, long batchEnd) throws IOException {
        return isZero(position, Math.max(batchEnd, sectorEnd(position)))
                || isZero(Math.max(part.position(), position - position % SECTOR_BYTES), sectorEnd(position));
    }

    private int crcDifference(long end) throws IOException {
        CRC32C crc = new CRC32C();
        for (long at = part.position() + CRC_END; at < end; at += BatchScan.WINDOW_BYTES) {
            crc.update(read(at, Math.min(end, at + BatchScan.WINDOW_BYTES)));
        }
        return (int) crc.getValue() ^ header.getInt(BatchHeader.MAGIC_END);
    }

    private boolean isZeroToSectorEnd(long position) throws IOException {
        return isZero(position, Math.min(part.endPosition(), sectorEnd(position)));
    }

    private boolean isZero(long from, long to) throws IOException {
        for (long at = from; at < to; at = sectorEnd(at)) {
            ByteBuffer bytes = read(at, Math.min(to, sectorEnd(at)));
            if (!bytes.equals(ByteBuffer.allocate(bytes.limit()))) {
                return false;
            }
        }
        return true;
    }

    private static long sectorEnd(long position) {
        return position - position % SECTOR_BYTES + SECTOR_BYTES;
    }

    /** Bytes beyond the end of the file are zeros. */
    private ByteBuffer read(long from, long to) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) (to - from));
        file.fill(bytes, from);
        return bytes.clear();
    }
}
