package io.kagami.broker.mirror.verify;

import io.kagami.protocol.platform.Platform;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/** The threads {@code verify}, which read and compare batches so that no partition or mirror waits for that. They end when they are idle. */
final class VerifyLoop implements Executor, AutoCloseable {
    private static final int THREADS = 2;

    /** Holds one task for each step that {@link RecordVerifier} has admitted on any broker. */
    private final ExecutorService threads = Platform.current().newPool("verify", THREADS);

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
