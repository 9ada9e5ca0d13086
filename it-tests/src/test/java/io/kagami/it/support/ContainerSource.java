package io.kagami.it.support;

import io.kagami.cli.demo.KafkaJars;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.kafka.KafkaContainer;

/** The second kind of source: Apache Kafka's own image. One broker; versions from 3.7 on, older ones have no such image. */
public final class ContainerSource implements SourceKafka {
    private static final Path LOGGING = Checkout.root().resolve("cli/src/main/resources/kafka");
    private static final int KAFKA_PORT = 9092;

    private final Spec spec;
    private final KafkaContainer container;

    public ContainerSource(Spec spec) {
        this.spec = spec;
        this.container = new KafkaContainer("apache/kafka:" + spec.version());
        // The engine would map another port after each restart.
        container.setPortBindings(List.of(Ports.free() + ":" + KAFKA_PORT));
        container.withEnv("KAFKA_HEAP_OPTS", "-Xmx" + spec.heap());
        spec.props()
                .forEach((key, value) ->
                        container.withEnv("KAFKA_" + key.replace('.', '_').toUpperCase(java.util.Locale.ROOT), value));
        container.start();
    }

    /** Null when this kind can run that source here, else the reason as a sentence. */
    public static String whyNot(Spec spec) {
        if (spec.version().startsWith("2.")) {
            return "Kafka " + spec.version() + " has no official image";
        }
        if (spec.brokers() > 1) {
            return "container sources have one broker";
        }
        return DockerClientFactory.instance().isDockerAvailable()
                ? null
                : "there is no container engine on this machine";
    }

    @Override
    public String version() {
        return spec.version();
    }

    @Override
    public String bootstrap() {
        return container.getBootstrapServers();
    }

    @Override
    public int brokers() {
        return 1;
    }

    @Override
    public void stop(int node) {
        container.getDockerClient().stopContainerCmd(container.getContainerId()).exec();
    }

    @Override
    public void kill(int node) {
        container.getDockerClient().killContainerCmd(container.getContainerId()).exec();
    }

    @Override
    public void resume(int node) {
        container
                .getDockerClient()
                .startContainerCmd(container.getContainerId())
                .exec();
    }

    /** Runs on the host, because the arguments name the host's files and ports. */
    @Override
    public int runTool(String mainClass, List<String> args, Path stdout) {
        List<String> command = new ArrayList<>(List.of(
                "-Xmx512m",
                "-Dlog4j.configuration="
                        + LOGGING.resolve("log4j-tool.properties").toUri(),
                "-Dlog4j2.configurationFile=" + LOGGING.resolve("log4j2-tool.properties"),
                "-cp",
                String.join(File.pathSeparator, KafkaJars.classPath(spec.version(), Announce::say)),
                mainClass));
        command.addAll(args);
        Cli.Result result =
                Cli.run(Path.of(System.getProperty("java.home"), "bin/java").toString(), command);
        try {
            Files.writeString(stdout, result.out());
            Files.writeString(stdout.resolveSibling(stdout.getFileName() + ".err"), result.err());
            return result.exitCode();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the output of " + mainClass, e);
        }
    }

    @Override
    public void close() {
        container.close();
    }
}
