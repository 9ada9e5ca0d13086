package io.kagami.broker.partition.api.disk;

import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import java.util.concurrent.CompletableFuture;

/** One read on a thread of its log directory, and then its outcome. It holds no file open. Thread-safe. */
final class DiskRead {
    private final LogView view;
    private final long beganNanos;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile long endedNanos;
    private volatile Object value;
    private volatile Throwable failure;

    DiskRead(LogView view, long beganNanos) {
        this.view = view;
        this.beganNanos = beganNanos;
    }

    /** The one that it reads. */
    LogView view() {
        return view;
    }

    long beganNanos() {
        return beganNanos;
    }

    long endedNanos() {
        return endedNanos;
    }

    /** @param thrown an unchecked one, or null */
    void store(Object result, Throwable thrown, long nowNanos) {
        value = result;
        failure = thrown;
        endedNanos = nowNanos;
    }

    /** Completes normally, on any thread, also if the read was dropped and has no outcome. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    NotLocalException miss() {
        return NotLocalException.loading(ended);
    }

    /** Null if it has succeeded. */
    Throwable failure() {
        return failure;
    }

    /** Returns what the read has returned, or throws what it has thrown. */
    <T> T outcome(Class<T> type) {
        return switch (failure) {
            case null -> type.cast(value);
            case Error error -> throw error;
            default -> throw (RuntimeException) failure;
        };
    }
}
