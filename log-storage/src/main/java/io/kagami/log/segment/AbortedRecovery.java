package io.kagami.log.segment;

import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a transaction index agree with a scan of its segment. The index changes only after the whole scan has succeeded, and only from the first
 * difference on. Until then, corrections beyond one block wait in a temporary file.
 */
final class AbortedRecovery implements Closeable {
    private final Disk disk;
    private final Path spillFile;
    private final AbortedCursor stored;
    private final List<Aborted> pending = new ArrayList<>();
    private AbortedTxnIndex spilled;
    private int matching;
    private boolean differs;

    /** @param skipped the entries of the batches before the scan */
    AbortedRecovery(Disk disk, Path directory, Segment segment, int skipped) {
        this.matching = skipped;
        this.disk = disk;
        this.spillFile = FileNames.of(directory, segment.baseOffset(), FileNames.TXN_INDEX + Checkpoint.TEMPORARY);
        this.stored = new AbortedCursor(segment);
    }

    void onAborted(Aborted scanned) throws IOException {
        // The file may know the first offset of a transaction whose first batches have been deleted.
        Aborted known = stored.at(scanned.lastOffset());
        boolean older = known != null
                && known.producerId() == scanned.producerId()
                && known.firstOffset() < scanned.firstOffset();
        Aborted entry = older ? known : scanned;
        differs |= !entry.equals(known) || stored.position() != matching;
        if (!differs) {
            matching++;
            return;
        }
        pending.add(entry);
        if (pending.size() == AbortedBlocks.BLOCK_ENTRIES) {
            if (spilled == null) {
                disk.delete(spillFile);
                spilled = AbortedTxnIndex.open(disk, spillFile);
            }
            spilled.append(pending);
            pending.clear();
        }
    }

    /** @param index of the scanned segment, which may have been opened again since */
    void applyTo(AbortedTxnIndex index) throws IOException {
        index.truncateTo(matching);
        for (int i = 0; spilled != null && i < spilled.blocks().count(); i++) {
            index.append(spilled.read(spilled.blocks().get(i), 0, Long.MAX_VALUE));
        }
        index.append(pending);
    }

    @Override
    public void close() throws IOException {
        if (spilled != null) {
            spilled.close();
            disk.delete(spillFile);
        }
    }
}
