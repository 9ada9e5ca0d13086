package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Kafka's command-line tools, one after another in one JVM ({@link KafkaToolsHost}): the start of a JVM costs more than most of them.
 * One thread at a time.
 */
public final class KafkaTools implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 60;

    /** How a tool ended; {@code out} and {@code err} are all that it printed. */
    public record Result(int exitCode, String out, String err) {}

    private final Process process;
    private final DataOutputStream to;
    private final DataInputStream from;

    public KafkaTools(String version) {
        try {
            Path ours = Path.of(KafkaTools.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            List<String> jars = new ArrayList<>(KafkaJars.classPath(version, Announce::say));
            jars.add(ours.toString());
            Path logging = Checkout.root().resolve("cli/src/main/resources/kafka/log4j2-tool.properties");
            List<String> command = List.of(
                    Path.of(System.getProperty("java.home"), "bin/java").toString(),
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-Dlog4j2.configurationFile=" + logging,
                    "-cp",
                    String.join(File.pathSeparator, jars),
                    KafkaToolsHost.class.getName());
            process = new ProcessBuilder(command)
                    .redirectError(Checkout.scratch().resolve("kafka-tools.err").toFile())
                    .start();
            Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-kafka-tools"));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start Kafka's tools", e);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
        to = new DataOutputStream(process.getOutputStream());
        from = new DataInputStream(process.getInputStream());
    }

    /** Runs the main method of a tool. */
    public Result run(String mainClass, List<String> args, String stdin) {
        try {
            write(mainClass);
            to.writeInt(args.size());
            for (String arg : args) {
                write(arg);
            }
            write(stdin);
            to.flush();
            return CompletableFuture.supplyAsync(this::read).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (IOException | ExecutionException e) {
            throw new IllegalStateException(mainClass + " " + args + " ended its JVM", e);
        } catch (TimeoutException e) {
            process.destroyForcibly();
            throw new AssertionError(mainClass + " " + args + " did not end within " + TIMEOUT_SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private void write(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        to.writeInt(bytes.length);
        to.write(bytes);
    }

    private Result read() {
        try {
            return new Result(from.readInt(), KafkaToolsHost.text(from), KafkaToolsHost.text(from));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /** Writes an executable script that runs one of Kafka's tools. */
    public static void install(Path script, List<String> classPath, String mainClass) throws IOException {
        Files.write(
                script,
                List.of(
                        "#!/bin/sh",
                        "exec '%s/bin/java' -XX:TieredStopAtLevel=1 -cp '%s' %s \"$@\""
                                .formatted(System.getProperty("java.home"), String.join(":", classPath), mainClass)));
        assertThat(script.toFile().setExecutable(true)).isTrue();
    }
}
