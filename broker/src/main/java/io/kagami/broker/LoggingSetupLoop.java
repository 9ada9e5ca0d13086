package io.kagami.broker;

import org.slf4j.LoggerFactory;

/** The thread {@code logging-setup}, which configures Logback once and then ends. */
final class LoggingSetupLoop {
    private final Thread thread = new Thread(LoggerFactory::getILoggerFactory, "logging-setup");

    LoggingSetupLoop() {
        thread.start();
    }

    void await() throws InterruptedException {
        thread.join();
    }
}
