package io.kagami.raft.runtime;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.kagami.raft.CrashDisk;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Collects the exceptions and failed assertions that MicroRaft only logs, except for injected power losses. */
final class SwallowedFailures extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.microraft");
    private final List<Throwable> failures = new ArrayList<>();

    SwallowedFailures() {
        setContext(logger.getLoggerContext());
        start();
        logger.addAppender(this);
    }

    void check() {
        if (!failures.isEmpty()) {
            throw new AssertionError("MicroRaft logged a failure", failures.get(0));
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
            Throwable root = proxy.getThrowable();
            while (root.getCause() != null) {
                root = root.getCause();
            }
            if (!(root instanceof CrashDisk.PowerLoss)) {
                failures.add(proxy.getThrowable());
            }
        }
    }

    @Override
    public void close() {
        logger.detachAppender(this);
    }
}
