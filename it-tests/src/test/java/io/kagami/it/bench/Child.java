package io.kagami.it.bench;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A process of ours with its output in a file. It ends with this program, whatever ends it. */
final class Child implements AutoCloseable {
    private static final long STOP_SECONDS = 30;

    private final String name;
    private final Path log;
    private final Process process;
    private final Thread hook;

    private Child(String name, Path log, Process process) {
        this.name = name;
        this.log = log;
        this.process = process;
        this.hook = new Thread(process::destroyForcibly, "end-" + name);
        Runtime.getRuntime().addShutdownHook(hook);
    }

    static Child start(String name, List<String> command, Map<String, String> environment, Path log)
            throws IOException {
        Files.createDirectories(log.getParent());
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        return new Child(name, log, builder.start());
    }

    /** Copies one class into a directory for another JVM's class path, and returns that directory. */
    static Path copyClass(Class<?> type, Path classes) throws IOException {
        String resource = type.getName().replace('.', '/') + ".class";
        Path copy = classes.resolve(resource);
        Files.createDirectories(copy.getParent());
        try (InputStream in = type.getResourceAsStream("/" + resource)) {
            Files.copy(in, copy);
        }
        return classes;
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** @throws IllegalStateException with the end of its log when it has ended */
    void requireAlive() {
        if (!process.isAlive()) {
            throw failure();
        }
    }

    /** Waits for the exit code 0, and returns the peak RSS in MiB. */
    double awaitSuccess(Duration most) {
        return awaitExit(0, most);
    }

    double awaitExit(int exitCode, Duration most) {
        DoubleSummaryStatistics peakMiB = new DoubleSummaryStatistics();
        Wait.until(name + " has ended", most, Duration.ofMillis(50), () -> {
            peakMiB.accept(ProcessUse.peakMiBIfRunning(pid()));
            return !process.isAlive();
        });
        if (process.exitValue() != exitCode) {
            throw failure();
        }
        return peakMiB.getMax();
    }

    int exitCode(Duration most) {
        Wait.until(name + " has ended", most, Duration.ofMillis(10), () -> !process.isAlive());
        return process.exitValue();
    }

    private IllegalStateException failure() {
        return new IllegalStateException(name + " ended with " + process.exitValue() + "; its log:\n" + tail());
    }

    String tail() {
        try {
            List<String> lines = Files.readAllLines(log);
            return String.join("\n", lines.subList(Math.max(0, lines.size() - 30), lines.size()));
        } catch (IOException e) {
            return "(cannot be read: " + e.getMessage() + ")";
        }
    }

    /** SIGKILL, and waits until the process is gone. */
    void kill() {
        process.destroyForcibly();
        ended();
        forget();
    }

    /** SIGTERM; after a while SIGKILL. */
    @Override
    public void close() {
        process.destroy();
        if (!ended()) {
            process.destroyForcibly();
            ended();
        }
        forget();
    }

    private boolean ended() {
        try {
            return process.waitFor(STOP_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while " + name + " ended", e);
        }
    }

    private void forget() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException ending) {
            // the hook is at work
        }
    }
}
