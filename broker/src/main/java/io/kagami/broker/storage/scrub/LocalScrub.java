package io.kagami.broker.storage.scrub;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.protocol.status.NodeScrub;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Serves the calls to this node's scrub. */
public record LocalScrub(int nodeId, ScrubLoop passes, InternalScrub internal) implements ScrubCalls {
    @Override
    public CompletionStage<NodeScrub> start(long bytesPerSecond) {
        return CompletableFuture.completedFuture(
                passes.startPass(bytesPerSecond).describe(nodeId));
    }

    @Override
    public CompletionStage<NodeScrub> describe() {
        return CompletableFuture.completedFuture(passes.status().describe(nodeId, passes.backupFindings()));
    }

    @Override
    public CompletionStage<List<NodeFinding>> scrubInternalTopics() {
        return internal.run();
    }
}
