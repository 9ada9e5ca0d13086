package io.kagami.cli.salvage;

import io.kagami.cli.salvage.ProduceJournal.Identity;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter.Position;
import io.kagami.protocol.records.BatchView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds in a partition the writes that an earlier run has sent to another cluster or topic. A push, a mirror or a recovery copies them at identical
 * offsets, but may change their producer ID.
 */
record CopiedWrites(LeaderReader partition) {
    /** How many records other producers may have appended while a run's last write was on its way. */
    private static final int OTHERS_MAX = 100_000;

    /**
     * Returns the number of the write's records up to the last one that the partition has.
     *
     * @param next the position of the following write, or null
     */
    int count(Position position, Position next, List<Identity> records) {
        Map<Integer, Integer> lastIndexes = new HashMap<>();
        for (int i = 0; i < records.size(); i++) {
            lastIndexes.put(records.get(i).checksum(), i);
        }
        long end = Math.min(
                partition.highWatermark(),
                next != null && next.offset() > position.offset()
                        ? next.offset()
                        : position.offset() + records.size() + OTHERS_MAX);
        int[] count = new int[1];
        for (long offset = Math.max(partition.startOffset(), position.offset());
                offset < end && count[0] < records.size(); ) {
            for (BatchView batch : partition.batches(offset)) {
                batch.forEach(SalvagedRecords.INFLATED_BYTES_MAX, record -> {
                    int checksum = ProduceJournal.checksum(record);
                    Integer last = lastIndexes.get(checksum);
                    if (last != null && last >= count[0] && record.offset() >= position.offset()) {
                        int index = count[0];
                        while (records.get(index).checksum() != checksum) {
                            index++;
                        }
                        // A record at its original offset may be the original, which says nothing of the others.
                        count[0] = record.offset() == records.get(index).offset() ? count[0] : index + 1;
                    }
                });
                offset = batch.lastOffset() + 1;
            }
        }
        return count[0];
    }
}
