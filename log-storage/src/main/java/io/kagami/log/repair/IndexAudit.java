package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import io.kagami.log.segment.AbortedCursor;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentIntegrity.Expected;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Compares the three index files of a segment with its batches. It reads them by name, because a mapping outlives its file. Not thread-safe. */
public final class IndexAudit implements Survey.Visitor {
    private final Segment segment;
    private final Expected expected;
    private final ByteBuffer offsets;
    private final ByteBuffer times;
    private final AbortedCursor aborted;
    private final boolean abortsUnchanged;
    /** The first offset in this segment of each open transaction, by producer ID. */
    private final Map<Long, Long> open = new HashMap<>();

    private boolean matches = true;
    private int abortMarkers;
    private long maxTimestampMs = -1;

    public IndexAudit(Disk disk, Segment segment, Expected expected) throws IOException {
        this.segment = segment;
        this.expected = expected;
        this.offsets = read(disk, FileNames.INDEX, expected.offsetEntries() * OffsetIndex.ENTRY_BYTES);
        this.times = read(disk, FileNames.TIME_INDEX, expected.timeEntries() * TimeIndex.ENTRY_BYTES);
        this.aborted = new AbortedCursor(segment);
        this.abortsUnchanged = expected.aborts().areIn(disk, file(FileNames.TXN_INDEX));
        matches &= abortsUnchanged;
    }

    private Path file(String suffix) {
        return FileNames.of(segment.path().getParent(), segment.baseOffset(), suffix);
    }

    private ByteBuffer read(Disk disk, String suffix, int bytes) throws IOException {
        ByteBuffer entries = ByteBuffer.allocate(0);
        if (bytes > 0) {
            try (DiskFile index = disk.openReadOnly(file(suffix), false)) {
                entries = index.readUpTo(bytes, 0);
            } catch (NoSuchFileException missing) {
                matches = false;
            }
        }
        matches &= entries.limit() == bytes;
        return entries;
    }

    @Override
    public void onBatch(BatchScan batch) throws IOException {
        if (!matches) {
            return;
        }
        long relative = batch.lastOffset() - segment.baseOffset();
        if (offsets.hasRemaining() && offsets.getInt(offsets.position()) <= relative) {
            matches = offsets.getInt() == relative && offsets.getInt() == batch.position();
        }
        if (times.hasRemaining() && times.getInt(times.position() + Long.BYTES) <= relative) {
            matches &= times.getLong() == batch.maxTimestamp()
                    && times.getInt() == relative
                    && batch.maxTimestamp() > maxTimestampMs;
        }
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
        long producerId = BatchHeader.producerId(batch.header(), batch.at());
        // An index that has a checksum needs no other evidence.
        if (producerId >= 0 && expected.digest().isEmpty()) {
            onProducerBatch(batch, producerId);
        }
    }

    private void onProducerBatch(BatchScan batch, long producerId) throws IOException {
        ControlRecord control = batch.control();
        if (control.endsTransaction()) {
            Long firstOffset = open.remove(producerId);
            if (control.type() == ControlRecord.ABORT) {
                abortMarkers++;
                matches &= isIndexed(producerId, firstOffset == null ? batch.lastOffset() : firstOffset, batch);
            }
        } else if (BatchHeader.transactional(batch.header(), batch.at())
                && BatchHeader.recordCount(batch.header(), batch.at()) > 0) {
            open.putIfAbsent(producerId, batch.baseOffset());
        }
    }

    private boolean isIndexed(long producerId, long firstOffset, BatchScan marker) throws IOException {
        try {
            Aborted entry = aborted.at(marker.lastOffset());
            return entry != null && entry.producerId() == producerId && entry.firstOffset() <= firstOffset;
        } catch (Damage unreadable) {
            return false;
        }
    }

    /** Whether the transaction index is as it was loaded or written, whatever has happened to the batches. */
    public boolean abortsUnchanged() {
        return abortsUnchanged;
    }

    /** After the last batch. */
    public boolean matches() {
        return matches
                && !offsets.hasRemaining()
                && !times.hasRemaining()
                && maxTimestampMs == expected.maxTimestampMs()
                && (expected.digest().isPresent()
                        || abortMarkers == expected.aborts().entries());
    }
}
