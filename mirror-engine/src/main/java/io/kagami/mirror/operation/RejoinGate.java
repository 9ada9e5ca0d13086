package io.kagami.mirror.operation;

import java.util.concurrent.CompletableFuture;

/** Must be passed before an existing topic becomes a mirror topic, so that no failover goes back to the time before its last stop. */
public interface RejoinGate {
    /** For dry runs. */
    RejoinGate NONE = topic -> CompletableFuture.completedFuture(null);

    /** Completes when the deletion of the topic's covered offsets, and of its part of the cut, is stored. It can be repeated. */
    CompletableFuture<Void> pass(String topic);
}
