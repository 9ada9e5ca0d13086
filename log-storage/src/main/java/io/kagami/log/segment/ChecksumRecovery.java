package io.kagami.log.segment;

import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Compares a segment with its checksum file while its headers are scanned, before anything that was derived from them is used. */
final class ChecksumRecovery {
    private final Disk disk;
    private final Path directory;
    private final long baseOffset;
    private final HeaderDigest.Builder scanned = new HeaderDigest.Builder();
    private final boolean coversAborts;
    private Optional<SegmentChecksum> stored;
    /** Of the batches before the scan. */
    private final HeaderDigest skipped;
    /** Of as many bytes as the file covers. */
    private HeaderDigest prefix;

    /**
     * Removes the entries of a transaction index that has changed, so the segment must not be open yet. A short one may only lack unflushed entries.
     *
     * @param before of the batches before the scan, whose entries were verified
     */
    ChecksumRecovery(Disk disk, Path directory, long baseOffset, SegmentChecksum before) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.baseOffset = baseOffset;
        this.skipped = before.digest();
        this.prefix = skipped;
        this.stored = SegmentChecksum.read(disk, directory, baseOffset)
                .filter(checksum -> checksum.digest().bytes() >= skipped.bytes());
        Path index = FileNames.of(directory, baseOffset, FileNames.TXN_INDEX);
        this.coversAborts = stored.isPresent() && stored.get().aborts().areIn(disk, index);
        if (!coversAborts && stored.isPresent() && stored.get().aborts().fitIn(disk, index)) {
            keepEntries(index, before.aborts().entries());
        }
    }

    private void keepEntries(Path index, int entries) throws IOException {
        if (entries == 0) {
            disk.delete(index);
            return;
        }
        try (DiskFile file = disk.open(index)) {
            file.truncate((long) entries * AbortedTxnIndex.ENTRY_BYTES);
        }
    }

    private HeaderDigest found() {
        return skipped.plus(scanned.build());
    }

    boolean coversAborts() {
        return coversAborts;
    }

    boolean covers(BatchScan batch) {
        return stored.isPresent() && batch.position() < stored.get().digest().bytes();
    }

    void onBatch(BatchScan batch) {
        scanned.add(batch.header(), batch.at(), batch.position());
        if (covers(batch)
                && batch.position() + batch.sizeInBytes()
                        == stored.get().digest().bytes()) {
            prefix = found();
        }
    }

    /** @param mayBeTorn whether a crash explains why batches are missing */
    void compare(Segment segment, boolean mayBeTorn) throws IOException {
        HeaderDigest expected = stored.map(SegmentChecksum::digest).orElse(prefix);
        if (expected.equals(prefix)) {
            return;
        }
        boolean sameBatches = expected.hasSameBatches(prefix);
        if ((!sameBatches && !mayBeTorn)
                || HeaderCorrection.find(segment.log()::read, expected).isPresent()) {
            throw new Damage(segment.path() + ": the batch headers do not match their checksum");
        }
        if (!sameBatches) {
            SegmentChecksum.delete(disk, directory, baseOffset);
            stored = Optional.empty();
        }
    }

    /** A segment with several changed headers stays suspect, because only another copy can repair it. */
    void applyTo(SegmentIntegrity integrity) {
        integrity.onLoaded(found(), stored);
        stored.ifPresent(checksum -> integrity.inherit(found().minus(prefix).plus(checksum.digest())));
    }
}
