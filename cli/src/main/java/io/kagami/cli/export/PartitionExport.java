package io.kagami.cli.export;

import io.kagami.cli.wire.LeaderReader;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PortableBatch;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Copies what a {@code read_committed} consumer sees of one partition, up to the last stable offset at the start of the copy. */
public final class PartitionExport {
    /** Kafka's default, for which its default index size suffices. */
    private static final int SEGMENT_BYTES_MAX = 1 << 30;

    private static final int INFLATED_BYTES_MAX = 128 << 20;
    private static final int ATTEMPTS = 5;

    private final TopicPartition id;
    private final LeaderReader leader;
    private final long segmentBytes;
    private long nextOffset;
    private int lastEpoch;

    public record Result(int partition, long startOffset, long endOffset, long records, long bytes) {}

    /** @param onWait receives a message when a request keeps failing */
    public PartitionExport(
            Wire wire,
            ClusterMetadata.Topic topic,
            PartitionInfo partition,
            Map<String, String> configs,
            Consumer<String> onWait) {
        String configured = configs.get("segment.bytes");
        this.segmentBytes =
                configured == null ? SEGMENT_BYTES_MAX : Math.min(SEGMENT_BYTES_MAX, Long.parseLong(configured));
        this.id = new TopicPartition(topic.name(), partition.partition());
        this.leader = new LeaderReader(wire, topic, partition, onWait);
    }

    /** @param progress receives the bytes written so far */
    public Result writeTo(ExportDirectory output, LongConsumer progress) throws IOException {
        try {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                Optional<Result> result = copy(output.staged(id), progress);
                if (result.isPresent()) {
                    return result.get();
                }
                output.discard(id);
            }
        } catch (MalformedRecords e) {
            throw new Refused(
                    "Cannot export " + id + " from offset " + nextOffset + ": " + e.getMessage()
                            + ". Make an intact replica the leader, or leave the topic out with --exclude.",
                    e);
        } catch (Refused e) {
            throw new Refused("Cannot export " + id + ": " + e.getMessage(), e);
        }
        throw new Refused("Cannot export " + id + ": its records were deleted during each of " + ATTEMPTS
                + " attempts. Raise the topic's retention, and repeat the export.");
    }

    /** Empty if retention overtook the copy, or if the log was truncated. */
    private Optional<Result> copy(Path directory, LongConsumer progress) throws IOException {
        long startOffset = leader.startOffset();
        long endOffset = Math.max(startOffset, leader.lastStableOffset());
        nextOffset = startOffset;
        lastEpoch = -1;
        try (SegmentWriter segments = new SegmentWriter(directory, startOffset, segmentBytes)) {
            while (nextOffset < endOffset) {
                progress.accept(segments.bytes());
                Optional<PartitionData> fetched = leader.fetch(nextOffset, lastEpoch, IsolationLevel.READ_COMMITTED);
                if (fetched.isEmpty() || !append(fetched.get(), endOffset, segments)) {
                    return Optional.empty();
                }
            }
            segments.finish(endOffset);
            return Optional.of(
                    new Result(id.partition(), startOffset, endOffset, segments.records(), segments.bytes()));
        }
    }

    /** False if a batch spans the end offset, which is possible only after a truncation. */
    private boolean append(PartitionData data, long endOffset, SegmentWriter segments) throws IOException {
        List<BatchView> batches = RecordBatches.of(RecordBatches.bytes(data.records()));
        if (batches.isEmpty()) {
            throw new MalformedRecords("the batch is incomplete");
        }
        CommitFilter filter = new CommitFilter(data.abortedTransactions());
        for (BatchView batch : batches) {
            // Skipped batches are verified too, because the damage could be in the flags that hide them.
            if (!batch.valid()) {
                throw new MalformedRecords(batch + " has a wrong CRC");
            }
            // The CRC does not cover the base offset.
            if (batch.lastOffset() < nextOffset
                    || (lastEpoch >= 0 && batch.baseOffset() < nextOffset)
                    || batch.lastOffset() >= data.highWatermark()) {
                throw new MalformedRecords(batch + " is out of order");
            }
            if (batch.baseOffset() < endOffset && batch.lastOffset() >= endOffset) {
                return false;
            }
            Optional<BatchView> copy = filter.isCommitted(batch) && batch.lastOffset() < endOffset
                    ? PortableBatch.of(batch, nextOffset, INFLATED_BYTES_MAX)
                    : Optional.empty();
            if (copy.isPresent()) {
                segments.append(copy.get());
            }
            nextOffset = batch.lastOffset() + 1;
            lastEpoch = batch.leaderEpoch();
        }
        return true;
    }
}
