package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterImage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Metadata for decisions that a lagging image must not make. Concurrent callers share a barrier, which costs a metadata record. Thread-safe. */
public final class CurrentImage {
    private final Cluster cluster;
    private final SharedCall<Void, ClusterImage> barriers;

    public CurrentImage(Cluster cluster) {
        this.cluster = cluster;
        this.barriers = new SharedCall<>(any -> cluster.barrier());
    }

    /** Completes with an image that has every change committed before the call. Fails without a quorum. */
    public CompletionStage<ClusterImage> get() {
        ClusterImage image = cluster.image();
        // A single node's image is current, and must be readable while its metadata disk is full.
        return image.brokers().singleNode() ? CompletableFuture.completedFuture(image) : barriers.request();
    }
}
