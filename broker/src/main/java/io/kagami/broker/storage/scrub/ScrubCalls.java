package io.kagami.broker.storage.scrub;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.protocol.status.NodeScrub;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What brokers ask of each other's scrub. */
public interface ScrubCalls {
    /** @param bytesPerSecond 0 for the configured rate */
    CompletionStage<NodeScrub> start(long bytesPerSecond);

    CompletionStage<NodeScrub> describe();

    /** Completes with what was skipped or repaired. Remaining damage is among the node's own findings. */
    CompletionStage<List<NodeFinding>> scrubInternalTopics();
}
