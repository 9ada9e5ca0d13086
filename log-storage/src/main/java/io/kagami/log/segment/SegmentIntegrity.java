package io.kagami.log.segment;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.HeaderDigest;
import io.kagami.log.core.Placeholders;
import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.LongToIntFunction;

/** What a segment's files should contain, and whether a reader has found something else. The writer adds batches; the rest is for any thread. */
public final class SegmentIntegrity {
    private final Segment segment;
    private final HeaderDigest.Builder appending = new HeaderDigest.Builder();
    private volatile HeaderDigest appended = HeaderDigest.EMPTY;
    /** Of the batches that the segment had when it was loaded; null until a scrub has read them, if they had no checksum file. */
    private volatile HeaderDigest loaded = HeaderDigest.EMPTY;

    private volatile int storedBytes;
    private volatile int coldBytes;
    /** Since the last checkpoint; null until a consumer reads cold batches. */
    private volatile CheckedRanges checked;

    private volatile boolean suspect;
    private volatile boolean irregularEpochs;

    /**
     * The segment at one moment between two appends.
     *
     * @param appended the part of {@code digest} that is always known
     */
    public record Expected(
            int bytes,
            Optional<HeaderDigest> digest,
            HeaderDigest appended,
            SegmentChecksum.Aborts aborts,
            int offsetEntries,
            int timeEntries,
            long maxTimestampMs) {}

    SegmentIntegrity(Segment segment) {
        this.segment = segment;
    }

    void add(ByteBuffer header, int at, int position) {
        appending.add(header, at, position);
    }

    void publish() {
        appended = appending.build();
    }

    /** @param digest of all batches, or null */
    void onLoaded(HeaderDigest digest, Optional<SegmentChecksum> stored) {
        loaded = digest;
        coldBytes = segment.size();
        storedBytes = stored.equals(checksum()) ? segment.size() : 0;
    }

    /** The digest of the batches below a position, from what was written rather than from what the file has now. */
    Optional<HeaderDigest> digestBelow(int position) throws IOException {
        HeaderDigest tail = readDigest(position);
        return digest().map(all -> all.minus(tail)).filter(head -> head.bytes() == position);
    }

    private HeaderDigest readDigest(int from) throws IOException {
        HeaderDigest.Builder found = new HeaderDigest.Builder();
        BatchScan scan = new BatchScan(segment::read, from, segment.size(), BatchScan.threadWindow());
        while (scan.next()) {
            found.add(scan.header(), scan.at(), scan.position());
        }
        return found.build();
    }

    /** For a segment that was just loaded again, so that the load does not legitimize a changed header. */
    public void inherit(HeaderDigest written) {
        if (!written.equals(loaded)) {
            loaded = written;
            suspect = true;
        }
    }

    public Optional<HeaderDigest> digest() {
        return Optional.ofNullable(loaded).map(appended::plus);
    }

    private Optional<SegmentChecksum> checksum() {
        return digest().map(digest -> new SegmentChecksum(digest, aborts()));
    }

    SegmentChecksum.Aborts aborts() {
        return SegmentChecksum.Aborts.of(segment.aborted().blocks());
    }

    /** Writer only. */
    public Expected expected() {
        return new Expected(
                segment.size(),
                digest(),
                appended,
                aborts(),
                segment.offsets().count(),
                segment.times().count(),
                segment.latest().timestampMs());
    }

    /** The expected bytes are intact and have this digest. The next checkpoint rewrites the checksum file if it differs. */
    public void onVerified(Disk disk, Expected expected, HeaderDigest digest) throws IOException {
        loaded = digest.minus(expected.appended());
        if (!SegmentChecksum.read(disk, segment.path().getParent(), segment.baseOffset())
                .equals(checksum())) {
            storedBytes = 0;
        }
    }

    /** Stores the checksum. The batches so far may leave the page cache, so reads verify them from now on. */
    public void checkpoint(Disk disk) throws IOException {
        coldBytes = segment.size();
        checked = null;
        if (storedBytes != segment.size() && loaded != null) {
            segment.ifAttached(() -> {
                SegmentChecksum now = checksum().orElseThrow();
                now.write(disk, segment.path().getParent(), segment.baseOffset());
                storedBytes = now.digest().bytes();
            });
        }
    }

    public boolean isCold(long position) {
        return suspect || position < coldBytes;
    }

    public boolean isSuspect() {
        return suspect;
    }

    public void suspect(boolean now) {
        suspect = now;
    }

    /** Makes the segment suspect, unless the failure says nothing about its files, as a lack of descriptors does. */
    public void onFailure(Throwable failure) {
        boolean unrelated = failure instanceof SegmentGone
                || failure instanceof ClosedChannelException
                || (failure instanceof FileSystemException && !(failure instanceof NoSuchFileException));
        if (!unrelated) {
            suspect = true;
        }
    }

    /** The batches are as they were written, although their epochs contradict the log's history, as they do if a source's epochs went back. */
    public void acceptEpochs() {
        irregularEpochs = true;
    }

    /** @param epochAt the log's history; -1 where it is unknown */
    public boolean contradicts(BatchScan batch, LongToIntFunction epochAt) {
        int epoch = BatchHeader.leaderEpoch(batch.header(), batch.at());
        int known = irregularEpochs || epoch == -1 ? -1 : epochAt.applyAsInt(batch.baseOffset());
        return known >= 0 && known != epoch && !Placeholders.is(batch.header(), batch.at());
    }

    /** Before a sealed segment is rewritten, which would give changed headers a new checksum. */
    public void verifyHeaders() throws IOException {
        verifyHeaders(readDigest(0));
    }

    /** For a caller that has read all headers itself. */
    public void verifyHeaders(HeaderDigest found) throws Damage {
        if (digest().filter(known -> !known.equals(found)).isPresent()) {
            suspect = true;
            throw new Damage(segment.path() + ": the batch headers do not match their checksum");
        }
    }

    /**
     * A read that is about to be served.
     *
     * @param offset the requested offset
     * @param from the position of its first batch; with {@code to}, the limit if the segment had none
     * @param afterGap whether that batch begins above the offset, in which case damage may have hidden the right one
     * @param limit the size of the segment in the reader's view
     * @param endOffset of the segment in that view
     * @param forConsumer whether a CRC that was checked since the last checkpoint is trusted
     * @param start no header before it is compared
     */
    public record Read(
            long offset,
            int from,
            int to,
            boolean afterGap,
            int limit,
            long endOffset,
            boolean forConsumer,
            ScanStart start) {}

    /**
     * Returns the position up to which the read is intact. Needs a lease. A wrong base offset shows as an overlap with a neighbor, so the
     * headers before and after the read are compared too.
     *
     * @param isKnownDamage whether the log has a damaged range at an offset; clients would skip any other placeholder unreported
     * @throws Damage if not even the first batch can be served
     */
    public int verify(Read read, LongToIntFunction epochAt, LongPredicate isKnownDamage) throws IOException {
        if (!read.forConsumer() || suspect) {
            return verify(read, 0, epochAt, isKnownDamage);
        }
        CheckedRanges ranges = checked();
        int intact = verify(read, checkedTo(ranges, read.from()), epochAt, isKnownDamage);
        ranges.add(read.from(), intact);
        return intact;
    }

    /** Concurrent readers may each get their own, and then only repeat a check. */
    private CheckedRanges checked() {
        CheckedRanges ranges = checked;
        if (ranges == null) {
            ranges = new CheckedRanges();
            checked = ranges;
        }
        return ranges;
    }

    private int checkedTo(CheckedRanges ranges, int from) throws IOException {
        try {
            return ranges.endFrom(from, segment.size(), segment.modifiedMs());
        } catch (NoSuchFileException removed) {
            return from; // The reader's lease keeps it readable.
        }
    }

    /**
     * Checks the CRCs of the batches that a consumer will probably read next, and leaves any damage for that read to report. It ends at a small
     * batch, because the read then loads all bytes anyway to compare the headers.
     */
    public void readAhead(int from, int bytes) throws IOException {
        CheckedRanges ranges = checked();
        int start = checkedTo(ranges, from);
        BatchScan scan =
                new BatchScan(segment::read, start, Math.min(coldBytes, (long) from + bytes), BatchScan.threadWindow());
        while (scan.next() && scan.isLarge() && scan.crcValid()) {
            ranges.add(start, (int) scan.position() + scan.sizeInBytes());
        }
    }

    /** @param checkedTo the position below which the CRCs of the read are trusted; those before a gap never are */
    private int verify(Read read, int checkedTo, LongToIntFunction epochAt, LongPredicate isKnownDamage)
            throws IOException {
        BatchScan scan = segment.scanBelow(read.offset(), read.limit(), BatchScan.threadWindow(), read.start());
        long nextOffset = Math.max(segment.baseOffset(), read.start().offset());
        long previous = scan.position();
        while (scan.next()) {
            if (scan.baseOffset() < nextOffset) {
                return endAt(previous, read);
            }
            if (scan.position() >= read.to()) {
                return read.to();
            }
            boolean served = read.afterGap() || scan.position() >= read.from();
            boolean unknownPlaceholder = scan.lastOffset() >= read.offset()
                    && Placeholders.is(scan.header(), scan.at())
                    && !isKnownDamage.test(scan.lastOffset());
            boolean trusted = scan.position() >= read.from() && scan.position() + scan.sizeInBytes() <= checkedTo;
            if (scan.lastOffset() >= read.endOffset()
                    || unknownPlaceholder
                    || (served && (contradicts(scan, epochAt) || !(trusted || scan.crcValid())))) {
                return endAt(scan.position(), read);
            }
            previous = scan.position();
            nextOffset = scan.lastOffset() + 1;
        }
        return scan.position() == read.limit() ? read.to() : endAt(scan.position(), read);
    }

    private int endAt(long position, Read read) throws IOException {
        if (read.limit() > segment.size()) {
            throw new SegmentGone(segment.path());
        }
        suspect = true;
        if (position <= read.from()) {
            throw new Damage(segment.path() + " is damaged at position " + position + ", offset " + read.offset());
        }
        return (int) Math.min(position, read.to());
    }
}
