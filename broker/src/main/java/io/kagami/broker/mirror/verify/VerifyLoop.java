package io.kagami.broker.mirror.verify;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads {@code verify}, which read and compare batches so that no partition or mirror waits for that. They end when they are idle. */
final class VerifyLoop implements Executor, AutoCloseable {
    private static final int THREADS = 2;
    private static final int IDLE_S = 30;

    /** Holds one task for each step that {@link RecordVerifier} has admitted on any broker. */
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS, THREADS, IDLE_S, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "verify");
                thread.setDaemon(true);
                return thread;
            });

    VerifyLoop() {
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(task);
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        threads.shutdown();
    }
}
