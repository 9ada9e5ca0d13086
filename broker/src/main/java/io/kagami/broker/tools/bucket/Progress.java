package io.kagami.broker.tools.bucket;

import io.kagami.protocol.command.Sizes;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;

/** Prints how far a transfer is: in one line on a terminal, and otherwise every few seconds. Thread-safe. */
final class Progress implements AutoCloseable {
    private final boolean terminal = Boolean.getBoolean("kagami.terminal");
    private final long startNanos = Platform.nanoTime();
    private final PrintStream err;
    private final String verb;
    private final long totalBytes;
    private long doneBytes;
    private long shownMs;

    Progress(PrintStream err, String verb, long totalBytes) {
        this.err = err;
        this.verb = verb;
        this.totalBytes = totalBytes;
    }

    synchronized void add(long bytes) {
        doneBytes += bytes;
        long elapsedMs = elapsedMs();
        if (doneBytes > 0 && elapsedMs - shownMs >= (terminal ? 250 : 5_000)) {
            shownMs = elapsedMs;
            long total = Math.max(totalBytes, doneBytes);
            print(
                    " of " + Sizes.format(total) + " (" + doneBytes * 100 / total + "%), "
                            + Sizes.format(doneBytes * 1_000 / elapsedMs)
                            + "/s, " + Times.duration(Math.round((double) elapsedMs * (total - doneBytes) / doneBytes))
                            + " left",
                    !terminal);
        }
    }

    @Override
    public synchronized void close() {
        print(" in " + Times.duration(elapsedMs()) + ".", true);
    }

    private long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - startNanos);
    }

    private void print(String rest, boolean endsLine) {
        err.print((terminal ? "\033[K" : "") + verb + " " + Sizes.format(doneBytes) + rest + (endsLine ? "\n" : "\r"));
        err.flush();
    }
}
