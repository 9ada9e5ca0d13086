package io.kagami.sim.world;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.runtime.SimProcess;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.NoSuchElementException;
import org.slf4j.LoggerFactory;

/** Puts the log lines of simulated processes into the trace. The broker survives many programming errors by logging them, so those fail the run. */
final class LogCapture extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final List<Class<? extends Throwable>> BUGS = List.of(
            NullPointerException.class,
            ClassCastException.class,
            IndexOutOfBoundsException.class,
            ArithmeticException.class,
            NoSuchElementException.class,
            ConcurrentModificationException.class,
            UnsupportedOperationException.class,
            IllegalArgumentException.class,
            IllegalStateException.class,
            Error.class);

    private static final String NAME = "simulation";

    static void install() {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        if (root.getAppender(NAME) == null) {
            LogCapture capture = new LogCapture();
            capture.setName(NAME);
            capture.start();
            root.detachAndStopAllAppenders();
            root.addAppender(capture);
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        Scheduler scheduler = Scheduler.current();
        SimProcess process = scheduler == null ? null : scheduler.process();
        if (process == null || !process.alive()) {
            return;
        }
        Throwable thrown = event.getThrowableProxy() instanceof ThrowableProxy proxy ? proxy.getThrowable() : null;
        scheduler.trace().note(process, () -> describe(event, thrown));
        if (event.getLevel().isGreaterOrEqual(Level.WARN) && isBug(thrown)) {
            scheduler.fail(
                    new Violation(Invariant.NO_CRASH, process + " logged: " + event.getFormattedMessage(), thrown));
        }
    }

    private static String describe(ILoggingEvent event, Throwable thrown) {
        String logger = event.getLoggerName().substring(event.getLoggerName().lastIndexOf('.') + 1);
        return event.getLevel() + " " + logger + " " + event.getFormattedMessage()
                + (event.getKeyValuePairs() == null ? "" : " " + event.getKeyValuePairs())
                + (thrown == null ? "" : " (" + thrown + ")");
    }

    /** Judges the root cause. */
    private static boolean isBug(Throwable thrown) {
        return (thrown != null && thrown.getCause() != null)
                ? isBug(thrown.getCause())
                : BUGS.stream().anyMatch(type -> type.isInstance(thrown));
    }
}
