package io.kagami.cli.view;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Measures the terminal on standard output with {@code stty size}, which takes 20 ms. JLine's {@code Terminal} takes 130 ms to open, and has no size if
 * standard input is a pipe. Thread-safe.
 */
final class SttySize implements Supplier<TerminalSize> {
    private static final long REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long TIMEOUT_SECONDS = 2;

    private TerminalSize size = TerminalSize.STANDARD;
    private long expiresNanos = System.nanoTime();

    /** Returns the last known size if the terminal cannot be measured. */
    @Override
    public synchronized TerminalSize get() {
        if (System.nanoTime() - expiresNanos >= 0) {
            size = measure().orElse(size);
            expiresNanos = System.nanoTime() + REUSE_NANOS;
        }
        return size;
    }

    private static Optional<TerminalSize> measure() {
        try {
            // stty measures its standard input, which may be a pipe in this process.
            Process stty = new ProcessBuilder("/bin/sh", "-c", "exec stty size <&1 >&2")
                    .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (InputStream output = stty.getErrorStream()) {
                return stty.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        ? TerminalSize.parse(new String(output.readAllBytes(), StandardCharsets.US_ASCII))
                        : Optional.empty();
            } finally {
                stty.destroyForcibly();
            }
        } catch (IOException cannotMeasure) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
