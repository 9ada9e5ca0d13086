package io.kagami.mirror.peer;

import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** The requests that one mirror has not responded to. They fail when it closes, because its loop then drops their tasks. Thread-safe. */
public final class OpenRequests {
    /** Ordered, so that a seed determines a simulation. */
    private final Map<Object, CompletableFuture<?>> open = new LinkedHashMap<>();

    private boolean closed;

    public void add(CompletableFuture<?> response) {
        Object key = new Object();
        if (register(key, response)) {
            response.whenComplete((value, failure) -> remove(key));
        } else {
            fail(response);
        }
    }

    private synchronized boolean register(Object key, CompletableFuture<?> response) {
        if (!closed) {
            open.put(key, response);
        }
        return !closed;
    }

    private synchronized void remove(Object key) {
        open.remove(key);
    }

    public void close() {
        List<CompletableFuture<?>> responses;
        synchronized (this) {
            closed = true;
            responses = new ArrayList<>(open.values());
        }
        responses.forEach(OpenRequests::fail);
    }

    private static void fail(CompletableFuture<?> response) {
        response.completeExceptionally(new Refused(
                Errors.COORDINATOR_NOT_AVAILABLE.code(),
                "the mirror was deleted, its coordinator has moved, or the broker is shutting down"));
    }
}
