package io.kagami.broker.mirror.retain;

import io.kagami.mirror.ports.SavedRanges;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The salvage files of all nodes, as the mirror engine sees them. Thread-safe. */
public final class ClusterSavedRanges implements SavedRanges {
    @Override
    public CompletionStage<Inventory> list() {
        return CompletableFuture.completedFuture(new Inventory(List.of(), List.of()));
    }

    @Override
    public CompletionStage<ByteBuffer> read(int node, String path, long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> remove(int node, String path) {
        throw new UnsupportedOperationException();
    }
}
