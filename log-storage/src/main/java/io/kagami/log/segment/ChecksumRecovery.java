package io.kagami.log.segment;

import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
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
    /** Of as many bytes as the file covers. */
    private HeaderDigest prefix = HeaderDigest.EMPTY;

    /** Deletes a transaction index that has changed, so the segment must not be open yet. A short one may only lack unflushed entries. */
    ChecksumRecovery(Disk disk, Path directory, long baseOffset) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.baseOffset = baseOffset;
        this.stored = SegmentChecksum.read(disk, directory, baseOffset);
        Path index = FileNames.of(directory, baseOffset, FileNames.TXN_INDEX);
        this.coversAborts = stored.isPresent() && stored.get().aborts().areIn(disk, index);
        if (!coversAborts && stored.isPresent() && stored.get().aborts().fitIn(disk, index)) {
            disk.delete(index);
        }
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
            prefix = scanned.build();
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
        integrity.onLoaded(scanned.build(), stored);
        stored.ifPresent(
                checksum -> integrity.inherit(scanned.build().minus(prefix).plus(checksum.digest())));
    }
}
