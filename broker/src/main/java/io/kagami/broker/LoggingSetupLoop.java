package io.kagami.broker;

import java.text.DecimalFormatSymbols;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.LoggerFactory;

/** The thread {@code logging-setup}. It configures Logback, initializes slow classes that the start needs later, and ends. */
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
        // These initializers have no cycle with those that the main thread runs meanwhile, so they cannot deadlock.
        Uuid.randomUuid();
        Errors.values();
        DecimalFormatSymbols.getInstance(Locale.ROOT);
    }

    void await() throws InterruptedException {
        configured.await();
    }
}
