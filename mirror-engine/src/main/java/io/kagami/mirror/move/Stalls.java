package io.kagami.mirror.move;

import io.kagami.protocol.platform.Tasks;

/** Tells the operator what holds a command up. A request to a cluster that hangs fails only after its timeout, and so does the turn of another command. */
final class Stalls implements AutoCloseable {
    private static final long EVERY_MS = 1_000;

    /** A shorter wait is ordinary. */
    static final long AFTER_MS = 2_000;

    private final MoveContext move;
    private final long beganMs = Pauses.nowMs();
    private boolean closed;

    Stalls(MoveContext move) {
        this.move = move;
    }

    /** Until it is closed. */
    void watch() {
        Tasks.delayed(EVERY_MS, Tasks.blocking("move-stalls")).execute(this::look);
    }

    private synchronized void look() {
        if (closed) {
            return;
        }
        move.process().silentCluster().ifPresentOrElse(cluster -> move.view().waitingFor(cluster), () -> {
            if (move.turn().isQueued() && Pauses.nowMs() - beganMs >= AFTER_MS) {
                move.view().waitingFor(null);
            }
        });
        watch();
    }

    /** The view is told nothing afterwards. */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
