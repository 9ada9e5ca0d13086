package io.kagami.broker.bucket.download;

import io.kagami.broker.metadata.core.PartitionId;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** How a leader learns that no replica depends on the bucket any more. */
public interface DownloadCalls {
    /** Those of the partitions whose replicas on this broker have all offloaded records on disk, and evict none. */
    CompletionStage<List<PartitionId>> whole(List<PartitionId> partitions);
}
