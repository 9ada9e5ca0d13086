package io.kagami.cli.shell;

import io.kagami.cli.view.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/** Runs one command at a time on a thread of its own, which {@link #cancel} interrupts. */
public final class Foreground {
    /** @param abandoned whether the command ignored the interrupt and is still running, without its output */
    public record Result(int exitCode, boolean cancelled, boolean abandoned) {}

    private static final int FAILED = 1;

    private final Screen screen;
    private final Duration grace;
    private volatile CompletableFuture<Void> cancellation = new CompletableFuture<>();

    /** @param grace how long a cancelled command may take to end */
    public Foreground(Screen screen, Duration grace) {
        this.screen = screen;
        this.grace = grace;
    }

    public Result run(ToIntFunction<Screen> command) {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        cancellation = cancelled;
        Detachable out = new Detachable(screen.out());
        Detachable err = new Detachable(screen.err());
        Screen own = new Screen(
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                screen.live(),
                screen.size(),
                screen.unicode(),
                screen.colour());
        CompletableFuture<Integer> exitCode = new CompletableFuture<>();
        Thread thread = new Thread(
                () -> {
                    try {
                        exitCode.complete(command.applyAsInt(own));
                    } finally {
                        exitCode.complete(FAILED);
                    }
                },
                "command");
        thread.setDaemon(true);
        thread.start();
        CompletableFuture.anyOf(exitCode, cancelled).join();
        boolean interrupted = !exitCode.isDone();
        if (interrupted) {
            if (screen.live()) {
                // Erases the ^C that the terminal has echoed.
                screen.out().print("\r\u001b[K");
                screen.out().flush();
            }
            thread.interrupt();
            exitCode.completeOnTimeout(null, grace.toMillis(), TimeUnit.MILLISECONDS);
        }
        Integer code = exitCode.join();
        out.close();
        err.close();
        return new Result(code == null ? FAILED : code, interrupted, code == null);
    }

    /** Cancels the running command, if there is one. Any thread may call it. */
    public void cancel() {
        cancellation.complete(null);
    }

    /** Discards what is written after it was closed, so that a command's threads cannot write over the next prompt. */
    private static final class Detachable extends Writer {
        private volatile Writer target;

        Detachable(Writer target) {
            this.target = target;
        }

        @Override
        public void write(char[] text, int offset, int length) throws IOException {
            target.write(text, offset, length);
        }

        @Override
        public void flush() throws IOException {
            target.flush();
        }

        @Override
        public void close() {
            target = Writer.nullWriter();
        }
    }
}
