package io.kagami.broker.bucket.upload;

import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The steps of a round on one broker. The coordinator finishes each on all brokers before it begins the next. */
public interface UploadCalls {
    /**
     * Each partition that the broker has led throughout the round is in one of the lists. Any other is behind.
     *
     * @param reached the partitions whose heads, after the updates, are as marked
     * @param updates also the progress of partitions that are behind
     * @param oldestRound the lowest round of an object that this broker may still propose
     */
    record Uploaded(List<PartitionId> reached, List<Behind> behind, List<HeadUpdate> updates, long oldestRound) {}

    /** @param code the name of a status code, with its values */
    record Behind(List<PartitionId> partitions, String code, Map<String, String> values) {}

    /** Step 1: marks the log start offsets and the finished chunks, and holds the logs. It replaces all earlier marks. */
    CompletionStage<Void> markStarts(long round);

    /** Steps 2 and 3: marks the high watermarks of the internal topics, or of the others. */
    CompletionStage<Void> markEnds(long round, boolean internal);

    /** Step 4: uploads the marked batches in packs, and releases the holds. What is unfinished at the timeout is behind. */
    CompletionStage<Uploaded> upload(long round, long timeoutMs);

    /** Schedules the replacement of a range whose object is missing or damaged, unless the head has changed its generation. */
    CompletionStage<Void> uploadAgain(PartitionId partition, long generation, long startOffset, long endOffset);
}
