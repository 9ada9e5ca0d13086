package io.kagami.protocol.client.admin;

import java.util.Collection;
import java.util.Iterator;
import java.util.function.BiConsumer;

/** Keeps a bounded number of asynchronous tasks in flight, and starts the next as soon as one ends. Used on one thread. */
final class Pacer<T> {
    private final Iterator<T> waiting;
    private final int limit;
    private final BiConsumer<T, Runnable> task;
    private final Runnable done;
    private int inFlight;

    /** Keeps tasks that end immediately from recursing. */
    private boolean starting;

    private Pacer(Iterator<T> waiting, int limit, BiConsumer<T, Runnable> task, Runnable done) {
        this.waiting = waiting;
        this.limit = limit;
        this.task = task;
        this.done = done;
    }

    /** Each task calls its callback once. */
    static <T> void run(Collection<T> items, int limit, BiConsumer<T, Runnable> task, Runnable done) {
        new Pacer<>(items.iterator(), limit, task, done).start();
    }

    private void start() {
        starting = true;
        while (inFlight < limit && waiting.hasNext()) {
            inFlight++;
            task.accept(waiting.next(), this::onEnd);
        }
        starting = false;
        if (inFlight == 0) {
            done.run();
        }
    }

    private void onEnd() {
        inFlight--;
        if (!starting) {
            start();
        }
    }
}
