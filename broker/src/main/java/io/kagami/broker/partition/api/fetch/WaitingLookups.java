package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.network.Session;
import io.kagami.log.NotLocalException;
import io.netty.util.Timeout;
import io.netty.util.Timer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The lookups of one ListOffsets request. Each is repeated after the reads from a disk or the bucket that it needs. Runs on the connection's thread, which never waits. */
final class WaitingLookups {
    private final Session session;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private int waiting;

    WaitingLookups(Session session) {
        this.session = session;
    }

    /** @param lookup may throw a {@link NotLocalException} only if that is downloading */
    void run(Runnable lookup) {
        try {
            lookup.run();
        } catch (NotLocalException miss) {
            waiting++;
            miss.ended().thenRun(() -> onConnection(() -> repeat(lookup)));
        }
    }

    private void repeat(Runnable lookup) {
        waiting--;
        if (!done.isDone() && !session.closed()) {
            run(lookup);
        }
        if (waiting == 0) {
            done.complete(null);
        }
    }

    /** Completes when all lookups have ended, or after the timeout. None runs afterwards. */
    CompletableFuture<Void> ended(Timer timer, long timeoutMs) {
        if (waiting == 0) {
            return CompletableFuture.completedFuture(null);
        }
        Timeout timeout =
                timer.newTimeout(due -> onConnection(() -> done.complete(null)), timeoutMs, TimeUnit.MILLISECONDS);
        return done.whenComplete((nothing, failure) -> timeout.cancel());
    }

    private void onConnection(Runnable step) {
        CompletableFuture.completedFuture(null)
                .thenRunAsync(step, session.executor())
                .exceptionally(failure -> {
                    done.completeExceptionally(failure);
                    return null;
                });
    }
}
