package io.kagami.broker.partition.replication;

import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import java.util.concurrent.CompletionStage;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Keeps an idle connection to one other node, and reports the end of its process: the connection has closed, and two reconnects in a row were
 * refused. Silence, a reset, and an address that has never accepted a connection prove nothing. Used on the timer's thread only.
 */
final class ProcessWatch implements AutoCloseable {
    private static final long RETRY_MS_MIN = 25;
    private static final long RETRY_MS_MAX = 1_000;
    private static final long CONFIRMATION_MS = 100;

    private final Supplier<CompletionStage<? extends Connection>> connector;
    private final Supplier<CompletionStage<?>> ownCheck;
    private final Runnable onDeath;
    private final ObjLongConsumer<Runnable> timer;
    private Connection connection;
    private long retryMs = RETRY_MS_MIN;

    /** Whether the node has accepted a connection since its last reported death. */
    private boolean alive;

    private boolean closed;

    /** @param ownCheck must succeed between the two refusals, to show that they are not a fault of this node's own network */
    ProcessWatch(
            Supplier<CompletionStage<? extends Connection>> connector,
            Supplier<CompletionStage<?>> ownCheck,
            Runnable onDeath,
            ObjLongConsumer<Runnable> timer) {
        this.connector = connector;
        this.ownCheck = ownCheck;
        this.onDeath = onDeath;
        this.timer = timer;
        after(0, () -> connect(false));
    }

    private void connect(boolean refusedBefore) {
        connector
                .get()
                .whenComplete((opened, failure) -> timer.accept(
                        () -> {
                            if (failure == null) {
                                onConnected(opened);
                            } else if (!closed) {
                                onFailure(failure, refusedBefore);
                            }
                        },
                        0));
    }

    private void onConnected(Connection opened) {
        if (closed) {
            opened.close();
            return;
        }
        connection = opened;
        alive = true;
        retryMs = RETRY_MS_MIN;
        opened.closed().thenRun(() -> after(RETRY_MS_MIN, () -> connect(false)));
    }

    private void onFailure(Throwable failure, boolean refusedBefore) {
        boolean evidence = alive && ConnectionClosed.isRefusal(failure);
        if (evidence && !refusedBefore) {
            after(CONFIRMATION_MS, () -> ownCheck.get()
                    .whenComplete((done, fault) -> after(0, () -> connect(fault == null))));
            return;
        }
        if (evidence) {
            alive = false;
            onDeath.run();
        }
        after(retryMs, () -> connect(false));
        retryMs = Math.min(RETRY_MS_MAX, 2 * retryMs);
    }

    private void after(long delayMs, Runnable step) {
        timer.accept(
                () -> {
                    if (!closed) {
                        step.run();
                    }
                },
                delayMs);
    }

    @Override
    public void close() {
        closed = true;
        if (connection != null) {
            connection.close();
        }
    }
}
