package io.kagami.broker.server;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The running parts of a broker, which stop in the reverse order of their start. */
public final class StartedParts {
    private static final Logger LOG = LoggerFactory.getLogger(StartedParts.class);

    private record Part(String name, AutoCloseable closing) {}

    private final Deque<Part> started = new ArrayDeque<>();
    private boolean stoppedCleanly = true;

    public <T extends AutoCloseable> T add(String name, T part) {
        started.push(new Part(name, part));
        return part;
    }

    /** Stops every part, even if some fail, and returns {@link #stoppedCleanly}. */
    public boolean stop() {
        while (!started.isEmpty()) {
            Part part = started.pop();
            try {
                part.closing().close();
            } catch (Exception | Error e) {
                stoppedCleanly = false;
                LOG.error("stopping the {} failed", part.name(), e);
            }
        }
        return stoppedCleanly;
    }

    /** Whether no part has failed to stop so far. */
    public boolean stoppedCleanly() {
        return stoppedCleanly;
    }
}
