package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.TestDirs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The files that the Dockerfile copies, laid out in a directory, so that the image's scripts run without a container engine. */
final class ImageFiles implements AutoCloseable {
    private static final Pattern COPY = Pattern.compile("(?m)^COPY (docker/\\S+) /(\\S+)$");

    private final Path root;
    private Map<String, String> environment;
    private Process server;

    ImageFiles(String name) throws IOException {
        root = TestDirs.fresh("image-" + name);
        Matcher copy = COPY.matcher(Checkout.read(Checkout.root().resolve("docker/Dockerfile")));
        while (copy.find()) {
            Files.copy(Checkout.root().resolve(copy.group(1)), path(copy.group(2)), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    /** A path of the image, whose parent exists. */
    Path path(String inImage) throws IOException {
        Path path = root.resolve(inImage);
        Files.createDirectories(path.getParent());
        return path;
    }

    /** Runs the entry point with a launcher that prints its arguments and JVM options, one on each line. */
    Cli.Result dryRun(Map<String, String> variables, String... args) throws IOException {
        Path launcher = Files.writeString(
                path("opt/kagami/bin/kagami"),
                "#!/bin/sh\nprintf '%s\\n' \"$@\" \"heap=$KAGAMI_HEAP_OPTS\" \"jvm=$(echo $KAGAMI_JVM_OPTS)\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        List<String> command = new ArrayList<>(List.of("-i", "PATH=" + System.getenv("PATH")));
        variables.forEach((name, value) -> command.add(name + "=" + value));
        command.add(path("entrypoint.sh").toString());
        command.addAll(List.of(args));
        return Cli.run("env", command).ok();
    }

    /** Starts a real server through the entry point. */
    void spawn(Map<String, String> variables) throws IOException {
        Files.deleteIfExists(path("opt/kagami"));
        Files.createSymbolicLink(path("opt/kagami"), Checkout.distribution());
        environment = variables;
        ProcessBuilder builder = new ProcessBuilder(path("entrypoint.sh").toString(), "server")
                .redirectErrorStream(true)
                .redirectOutput(path("server.log").toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("KAFKA_"));
        builder.environment().putAll(variables);
        builder.environment().put("KAGAMI_HEAP_OPTS", "-Xmx160m");
        builder.environment().put("KAGAMI_JVM_OPTS", "-XX:TieredStopAtLevel=1");
        server = builder.start();
    }

    Cli.Result healthCheck() {
        return Cli.run(root.resolve("healthcheck.sh").toString(), List.of(), environment, 30);
    }

    void awaitHealthy() {
        Eventually.within(Duration.ofMinutes(2)).until(() -> {
            assertThat(server.isAlive())
                    .as("the server runs; its log:%n%s", log())
                    .isTrue();
            return healthCheck().exitCode() == 0;
        });
    }

    private int awaitExit() throws InterruptedException {
        assertThat(server.waitFor(60, TimeUnit.SECONDS))
                .as("the server ends; its log:%n%s", log())
                .isTrue();
        return server.exitValue();
    }

    String commandLine() {
        return Checkout.read(Path.of("/proc", Long.toString(server.pid()), "cmdline"));
    }

    String log() {
        return Checkout.read(root.resolve("server.log"));
    }

    /** Sends SIGTERM to the process that the entry point has become, and returns its exit code. */
    int stop() throws InterruptedException {
        server.destroy();
        return awaitExit();
    }

    @Override
    public void close() {
        if (server != null) {
            server.destroyForcibly().onExit().join();
        }
    }
}
