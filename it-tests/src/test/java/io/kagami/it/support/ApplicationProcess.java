package io.kagami.it.support;

import io.kagami.cli.demo.KafkaJars;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** An application on Kafka's jars, in a small JVM that ends with this one. */
public final class ApplicationProcess implements AutoCloseable {
    private static final int STOP_SECONDS = 120;

    private final Process process;
    private final Path log;

    /**
     * @param dir an empty directory for the log
     * @param arguments the main class or source file, and its arguments
     */
    public ApplicationProcess(Path dir, List<String> classPath, String... arguments) throws IOException {
        log = dir.resolve("application.log");
        Path logging = dir.resolve("log4j2.properties");
        try (InputStream in = KafkaJars.class.getResourceAsStream("/kafka/log4j2.properties")) {
            Files.copy(in, logging);
        }
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dlog4j2.configurationFile=" + logging,
                "-cp",
                String.join(File.pathSeparator, classPath)));
        command.addAll(List.of(arguments));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-" + dir.getFileName()));
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** All that it has printed and logged so far. */
    public String output() {
        return Checkout.read(log);
    }

    public void requireAlive() {
        if (!process.isAlive()) {
            throw new AssertionError("the application has ended with " + process.exitValue() + ", see " + log);
        }
    }

    /** Sends SIGTERM and waits for the exit. */
    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new AssertionError("the application does not end, see " + log);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
