package io.kagami.log;

import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Brings a table of producers up to date from the batch headers behind the offset it was taken at. */
final class ProducerRebuild {
    private ProducerRebuild() {}

    /**
     * From the newest snapshot that is left and the batches behind it, or from all batches.
     *
     * @param seen largest producer id that is known already
     */
    static ProducerTable at(long endOffset, ProducerSnapshots snapshots, SegmentList segments, long seen)
            throws IOException {
        ProducerSnapshots.Loaded newest = snapshots.loadNearest(endOffset);
        ProducerTable table = newest == null ? ProducerMemory.PROCESS.newTable() : newest.table();
        table.atLeast(seen);
        if (!from(newest == null ? 0 : newest.offset(), segments, table)) {
            throw new IOException("a batch that the producers depend on cannot be read");
        }
        return table;
    }

    /** The producers before a segment, even if its snapshot is missing or corrupt. The table is only for writing a snapshot. */
    static ProducerTable before(int index, ProducerSnapshots snapshots, SegmentList segments) throws IOException {
        snapshots.write();
        ProducerTable table = at(segments.get(index).baseOffset(), snapshots, segments.first(index), -1);
        table.discard();
        return table;
    }

    /** @return false when a segment could not be read to its end, for a batch in it cannot be right */
    static boolean from(long offset, SegmentList segments, ProducerTable table) throws IOException {
        ByteBuffer window = BatchScan.threadWindow();
        for (int i = segments.floor(offset); i < segments.count(); i++) {
            Segment segment = segments.get(i);
            BatchScan scan = segment.find(offset, segment.size(), window);
            for (boolean more = scan != null; more; more = scan.next()) {
                ControlRecord control = scan.control(); // may move the window
                if (scan.baseOffset() >= offset) {
                    table.onBatch(scan.header(), scan.at(), control);
                }
            }
            if (scan != null && scan.position() < segment.size()) {
                return false;
            }
        }
        return true;
    }
}
