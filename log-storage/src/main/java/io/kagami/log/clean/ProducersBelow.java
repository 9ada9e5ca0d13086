package io.kagami.log.clean;

import io.kagami.log.clean.core.ProducerEnd;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What the batches below a round's bound say about transactions and producers. Compaction goes by nothing else, because a marker or a batch above the
 * bound may still be truncated, and what was dropped because of it would then be missing.
 *
 * @param stableEnd the first offset of the earliest transaction without a marker, or the bound
 * @param ends of the producers that are still active
 */
record ProducersBelow(long stableEnd, Map<Long, ProducerEnd> ends) {
    /** The bound is usually a segment's base offset, whose producer snapshot has the answer. */
    static ProducersBelow read(Round round, BatchReader reader, Pace pace)
            throws IOException, CleaningFailed, Pace.Stopped {
        long bound = round.dirty().uncleanableOffset();
        // An earlier snapshot can name a transaction whose marker has been removed.
        for (int i = round.segments().floor(bound);
                i > 0 && round.segments().get(i).baseOffset() >= round.dirty().firstDirtyOffset();
                i--) {
            Optional<ProducerTable> table =
                    snapshot(round, round.segments().get(i).baseOffset(), pace);
            if (table.isPresent()) {
                return replay(round, i, table.get(), reader);
            }
        }
        return replay(round, 0, new ProducerTable(), reader);
    }

    private static Optional<ProducerTable> snapshot(Round round, long offset, Pace pace)
            throws IOException, Pace.Stopped {
        Path file = FileNames.of(round.directory(), offset, FileNames.SNAPSHOT);
        try {
            byte[] bytes = round.disk().readAll(file, Integer.MAX_VALUE);
            pace.spent(bytes.length);
            return Optional.of(
                    ProducerSnapshot.read(ByteBuffer.wrap(bytes), offset).table());
        } catch (NoSuchFileException | ProducerSnapshot.Unreadable batchesTakeItsPlace) {
            return Optional.empty();
        }
    }

    private static ProducersBelow replay(Round round, int firstSegment, ProducerTable table, BatchReader reader)
            throws IOException, CleaningFailed, Pace.Stopped {
        long bound = round.dirty().uncleanableOffset();
        for (int i = firstSegment; round.segments().get(i).baseOffset() < bound; i++) {
            reader.open(round.segments().get(i));
            while (reader.next() && BatchHeader.baseOffset(reader.buffer(), reader.at()) < bound) {
                table.onBatch(reader.buffer(), reader.at(), reader.control());
            }
            reader.verifyOffsets();
        }
        Map<Long, ProducerEnd> ends = new HashMap<>();
        for (ProducerEntry entry : table.entries()) {
            if (round.producers().contains(entry.producerId())) {
                long last = entry.batches().isEmpty()
                        ? -1
                        : entry.batches().getLast().lastOffset();
                ends.put(entry.producerId(), new ProducerEnd(last, entry.epoch()));
            }
        }
        return new ProducersBelow(table.lastStableOffset(bound), ends);
    }
}
