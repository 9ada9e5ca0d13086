package io.kagami.mirror.ports;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The points of this cluster's backup. Any thread, nothing blocks. A stage fails with a {@link LocalCluster.Refused} that names the cause. */
public interface BackupPoints {
    /**
     * @param compactedOffset below it, the copy may lack records that compaction had removed
     * @param removedOffset below it, those may include tombstones and transaction markers
     */
    record Log(long startOffset, long endOffset, long compactedOffset, long removedOffset) {}

    record Topic(Uuid topicId, Map<String, String> overrides, List<Log> logs) {}

    /**
     * @param index the metadata index at which it began
     * @param cutRows and {@code coveredRows} are the mirror's rows in the {@link FailoverStore} at that time
     */
    record Point(
            String key,
            long index,
            long timeMs,
            Map<String, Topic> topics,
            Map<String, ByteBuffer> cutRows,
            Map<String, ByteBuffer> coveredRows) {}

    /** The last point at or before the time in which the mirror had a complete copy of all these topics. */
    CompletionStage<Point> find(String mirror, List<String> topics, long timeMs);

    CompletionStage<Point> load(String mirror, List<String> topics, String key);

    /** Keeps the point until {@link #unpin}. Both can be repeated. */
    CompletionStage<Void> pin(String name, String key);

    CompletionStage<Void> unpin(String name);

    /** The next verified batches, from the one that contains the offset or the first after it. The buffer is empty at the log's end. */
    CompletionStage<ByteBuffer> read(String key, Uuid topicId, int partition, long offset);
}
