package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** The requests that one mirror has not responded to. They fail when it closes, because its loop then drops their tasks. Thread-safe. */
final class OpenRequests {
    /** Ordered, so that a seed determines a simulation. */
    private final Set<CompletableFuture<?>> open = new LinkedHashSet<>();

    private boolean closed;

    void add(CompletableFuture<?> response) {
        if (register(response)) {
            response.whenComplete((value, failure) -> remove(response));
        } else {
            fail(response);
        }
    }

    private synchronized boolean register(CompletableFuture<?> response) {
        if (!closed) {
            open.add(response);
        }
        return !closed;
    }

    private synchronized void remove(CompletableFuture<?> response) {
        open.remove(response);
    }

    void close() {
        List<CompletableFuture<?>> responses;
        synchronized (this) {
            closed = true;
            responses = new ArrayList<>(open);
        }
        responses.forEach(OpenRequests::fail);
    }

    private static void fail(CompletableFuture<?> response) {
        response.completeExceptionally(new Refused(
                Errors.COORDINATOR_NOT_AVAILABLE.code(),
                "the mirror was deleted, its coordinator has moved, or the broker is shutting down"));
    }
}
