package io.kagami.cli.salvage;

import io.kagami.cli.wire.LeaderReader;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * Finds the salvaged records that a partition has at their original offsets, because they were copied again or never removed. It holds the
 * checksums of one fetch at a time. Not thread-safe.
 */
final class PresentRecords {
    private final LeaderReader partition;
    private final Set<Long> ownProducers;
    private final Consumer<String> warnings;
    private final long startOffset;
    private final long stableOffset;
    private final Map<Long, Integer> checksums = new HashMap<>();
    private long endOffset;
    private long fetchedOffset;

    /** @param ownProducers those of earlier runs, whose records are at new offsets even if they equal the original ones there */
    PresentRecords(LeaderReader partition, Set<Long> ownProducers, Consumer<String> warnings) {
        this.partition = partition;
        this.ownProducers = ownProducers;
        this.warnings = warnings;
        this.startOffset = partition.startOffset();
        this.stableOffset = partition.lastStableOffset();
        this.endOffset = partition.highWatermark();
    }

    /** The records must be tested in offset order. */
    boolean contains(RecordView record) {
        if (record.offset() >= Math.max(startOffset, fetchedOffset) && record.offset() < endOffset) {
            fetch(record.offset());
        }
        Integer checksum = checksums.get(record.offset());
        return checksum != null && checksum == ProduceJournal.checksum(record);
    }

    private void fetch(long offset) {
        checksums.clear();
        IsolationLevel isolation =
                offset < stableOffset ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED;
        try {
            partition
                    .fetch(offset, -1, isolation)
                    .ifPresentOrElse(this::read, () -> fetchedOffset = partition.startOffset());
        } catch (LeaderReader.Denied e) {
            endOffset = 0;
            warnings.accept("Warning: records that the topic still has at their original offsets are not skipped. "
                    + e.getMessage());
        } catch (MalformedRecords e) {
            throw new Refused(
                    "The topic cannot be compared with the file at offset " + offset + ": " + e.getMessage(), e);
        }
    }

    private void read(PartitionData data) {
        CommitFilter filter = new CommitFilter(data.abortedTransactions());
        for (BatchView batch : RecordBatches.of(RecordBatches.bytes(data.records()))) {
            if (filter.isCommitted(batch) && !ownProducers.contains(batch.producerId())) {
                batch.forEach(
                        SalvagedRecords.INFLATED_BYTES_MAX,
                        record -> checksums.put(record.offset(), ProduceJournal.checksum(record)));
            }
            fetchedOffset = batch.lastOffset() + 1;
        }
    }
}
