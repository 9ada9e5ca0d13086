package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A container of the image that {@code it-tests/build-image} has built, on the host's loopback interface. */
final class ImageContainer implements AutoCloseable {
    static final Path IMAGES = Checkout.root().resolve("it-tests/target/images");
    private static final String BUILDAH = IMAGES.resolve("buildah").toString();

    final String address = "127.0.0.1:" + Ports.free();

    private final String name;
    private final List<String> run = new ArrayList<>(List.of("run", "--network", "host"));
    private final Path log;
    private final Process process;

    /**
     * Starts the image's own entry point and command.
     *
     * @param options of {@code buildah run}
     */
    ImageContainer(String... options) throws IOException {
        name = buildah("from", "--pull-never", "localhost/kagami");
        run.add("--env=KAFKA_LISTENERS=HOST://" + address);
        run.add("--env=KAFKA_METRICS_LISTENER=http://127.0.0.1:" + Ports.free());
        run.addAll(List.of(options));
        run.addAll(List.of(name, "--"));
        String words = "{{range .OCIv1.Config.Entrypoint}}{{.}} {{end}}{{range .OCIv1.Config.Cmd}}{{.}} {{end}}";
        List<String> command =
                arguments(buildah("inspect", "--format", words, name).split(" "));
        command.add(0, BUILDAH);
        log = TestDirs.fresh("container-" + address.replace(':', '-')).resolve("server.log");
        process = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    private static String buildah(String... args) {
        return Cli.run(BUILDAH, List.of(args)).ok().out().strip();
    }

    private List<String> arguments(String... command) {
        List<String> all = new ArrayList<>(run);
        all.addAll(List.of(command));
        return all;
    }

    /** Runs a command with the server's files, user and variables. Spaces separate its words. */
    Cli.Result exec(String command) {
        return Cli.run(BUILDAH, arguments(command.split(" ")));
    }

    void awaitHealthy() {
        Eventually.within(Duration.ofMinutes(2)).until(() -> {
            assertThat(process.isAlive())
                    .as("the server runs; its log:%n%s", log())
                    .isTrue();
            return exec("/healthcheck.sh").exitCode() == 0;
        });
    }

    String log() {
        return Checkout.read(log);
    }

    /** Sends SIGTERM to the server, and returns the container's exit code. */
    int stop() throws InterruptedException {
        servers().forEach(ProcessHandle::destroy);
        return awaitExit();
    }

    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(60, TimeUnit.SECONDS))
                .as("the server ends; its log:%n%s", log())
                .isTrue();
        return process.exitValue();
    }

    private List<ProcessHandle> servers() {
        return process.descendants()
                .filter(each -> each.info().command().orElse("").endsWith("/java"))
                .toList();
    }

    @Override
    public void close() {
        Eventually.within(Duration.ofMinutes(1)).until(() -> {
            servers().forEach(ProcessHandle::destroyForcibly);
            return !process.isAlive();
        });
        buildah("rm", name);
    }
}
