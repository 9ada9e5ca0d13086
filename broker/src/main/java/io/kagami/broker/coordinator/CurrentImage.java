package io.kagami.broker.coordinator;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Metadata for decisions that a lagging image must not make. Concurrent callers share a barrier, which costs a metadata record. Thread-safe. */
public final class CurrentImage {
    private final Cluster cluster;
    private boolean running;
    /** For those who came after the running barrier was proposed; null if nobody did. */
    private CompletableFuture<ClusterImage> next;

    public CurrentImage(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Completes with an image that has every change committed before the call. Fails without a quorum. */
    public CompletionStage<ClusterImage> get() {
        ClusterImage image = cluster.image();
        // A single node's image is current, and must be readable while its metadata disk is full.
        if (image.brokers().singleNode()) {
            return CompletableFuture.completedFuture(image);
        }
        CompletableFuture<ClusterImage> result;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            result = next;
        }
        propose();
        return result;
    }

    private void propose() {
        CompletableFuture<ClusterImage> result;
        synchronized (this) {
            if (running || next == null) {
                return;
            }
            running = true;
            result = next;
            next = null;
        }
        cluster.barrier().whenComplete((image, failure) -> {
            synchronized (this) {
                running = false;
            }
            if (failure == null) {
                result.complete(image);
            } else {
                result.completeExceptionally(failure);
            }
            propose();
        });
    }
}
