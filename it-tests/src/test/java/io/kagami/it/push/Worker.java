package io.kagami.it.push;

import io.kagami.it.support.Eventually;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Repeats an application's step on a thread of its own. The first failure ends it, and fails the test. */
final class Worker implements AutoCloseable {
    private final AtomicLong steps = new AtomicLong();
    private final CompletableFuture<Void> run;
    private volatile boolean closing;

    /** @param end closes the application's clients */
    Worker(String name, Runnable step, Runnable end) {
        run = CompletableFuture.runAsync(
                () -> {
                    try {
                        while (!closing) {
                            step.run();
                            steps.incrementAndGet();
                        }
                    } finally {
                        end.run();
                    }
                },
                task -> new Thread(task, name).start());
    }

    void awaitSteps(int count) {
        long goal = steps.get() + count;
        Eventually.within(Pushes.PATIENCE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> run.isDone() || steps.get() >= goal);
        run.getNow(null);
    }

    /** Lets the step end. */
    @Override
    public void close() {
        closing = true;
        run.join();
    }
}
