package io.kagami.broker;

import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.LoggerFactory;

/** The thread {@code logging-setup}. It configures Logback, initializes the error codes, which are slow and need a logger, and ends. */
final class LoggingSetupLoop {
    private final CountDownLatch configured = new CountDownLatch(1);
    private final Thread thread = new Thread(this::run, "logging-setup");

    LoggingSetupLoop() {
        thread.start();
    }

    private void run() {
        try {
            LoggerFactory.getILoggerFactory();
        } finally {
            configured.countDown();
        }
        // This initializer has no cycle with those that the main thread runs meanwhile, so they cannot deadlock.
        Errors.values();
    }

    void await() throws InterruptedException {
        configured.await();
    }
}
