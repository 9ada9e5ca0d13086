package io.kagami.broker.bucket.offload;

import io.kagami.broker.bucket.upload.Uploader;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What a broker with offloading logs asks of the others. Nothing is sent while all is well. */
interface OffloadCalls {
    /**
     * @param urgent what its disks need to evict, and the leaders have yet to offload
     * @param delayed the partitions whose mirrors must wait for that
     * @param lost what the bucket lacks of the logs that it leads, so that no replica evicts it
     * @param hurriedRound the round whose successor should begin at once, or 0
     */
    record Report(
            List<Uploader.Range> urgent, List<PartitionId> delayed, List<Uploader.Range> lost, long hurriedRound) {
        static final Report NONE = new Report(List.of(), List.of(), List.of(), 0);
    }

    /** Replaces the node's last report. It expires unless it is repeated. */
    CompletionStage<Void> report(int node, Report report);
}
