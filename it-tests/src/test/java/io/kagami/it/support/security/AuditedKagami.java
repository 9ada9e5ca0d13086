package io.kagami.it.support.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.RawKafka;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A Kagami process that mirrors a {@link SecuredKafka} and is operated through the command line. It logs at TRACE. The output of every
 * command is searched for {@link Canary} secrets; on close, so are the describe responses, the metrics, the log and the data files.
 * Each mirror copies the topic that has the mirror's name, and accepts that the copy is open.
 */
public final class AuditedKagami implements AutoCloseable {
    public static final Duration PATIENCE = Duration.ofMinutes(2);

    private final SecuredKafka source;
    private final KagamiProcess process;

    public AuditedKagami(String name, SecuredKafka source, Map<String, String> config, String... jvmOptions)
            throws IOException {
        this.source = source;
        List<String> options = new ArrayList<>(List.of(jvmOptions));
        options.add("-Dlogback.configurationFile=" + traceLogging(source.dir()));
        process = KagamiProcess.stopped(name, config).jvmOptions(options);
        process.start();
    }

    /** The distribution's logging configuration with every logger that is not OFF raised to TRACE. */
    static Path traceLogging(Path dir) throws IOException {
        String shipped = Checkout.read(Checkout.distribution().resolve("conf/logback.xml"));
        // Strimzi's debug lines have the stack trace of each refused login, which would be taken for a bug.
        return Files.writeString(
                dir.resolve("logback.xml"),
                shipped.replaceAll("level=\"(INFO|WARN)\"", "level=\"TRACE\"")
                        .replace("<root", "<logger name=\"io.strimzi\" level=\"INFO\"/><root"));
    }

    public KagamiProcess process() {
        return process;
    }

    /** Runs {@code bin/kagami} with exactly these arguments. */
    public static Cli.Result cli(Map<String, String> environment, List<String> args) {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(), args, environment, 2 * PATIENCE.toSeconds());
        assertThat(Canary.findIn(result.out() + result.err()))
                .as("secrets in the output of %s", args)
                .isEmpty();
        return result;
    }

    /** Runs a command against this broker. {@code words} is split at spaces, {@code more} is not. */
    public Cli.Result run(String words, String... more) {
        List<String> args = new ArrayList<>(List.of(words.split(" ")));
        args.addAll(List.of(more));
        args.addAll(List.of("--bootstrap-server", process.bootstrap()));
        return cli(Map.of(), args);
    }

    public Cli.Result create(String mirror, ClientProperties config, String... flags) throws IOException {
        Path file =
                config.with("topics.include", mirror).with("acls.exclude", "*").write(source.dir());
        return run(
                "mirrors --create --mirror " + mirror + " " + String.join(" ", flags),
                "--mirror-config",
                file.toString());
    }

    public Cli.Result alter(String mirror, Map<String, String> changes) throws IOException {
        Path file = new ClientProperties(changes).write(source.dir());
        return run(
                "configs --alter --entity-type cluster-mirrors --entity-name " + mirror,
                "--add-config-file",
                file.toString());
    }

    /** Creates a topic that only this user may read, mirrors it and compares both sides. */
    public void mirrorAs(String user, String mirror, ClientProperties config, String... flags) throws IOException {
        source.topicFor(user, mirror);
        create(mirror, config, flags).ok();
        assertMirrors(mirror);
    }

    public MirrorHealth health(String mirror) {
        try (Operator operator = new Operator(process)) {
            return operator.describe(mirror).health();
        }
    }

    public void awaitStatus(String mirror, String part) {
        Eventually.succeeds(PATIENCE, () -> assertThat(health(mirror).text()).containsIgnoringCase(part));
    }

    /** Produces a new record at the source and waits until the mirror's topic is identical on both sides. */
    public void assertMirrors(String mirror) {
        Fill.one(source.plaintext(), mirror);
        try {
            Eventually.mirrored(PATIENCE, source.plaintext(), process.bootstrap(), List.of(mirror));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "Mirror " + mirror + " is behind. Source status: "
                            + health(mirror).text(),
                    e);
        }
        RawComparer.assertIdentical(source.plaintext(), process.bootstrap(), mirror);
    }

    private void assertNoSecretInConfigs() {
        try (Operator operator = new Operator(process);
                RawKafka client = new RawKafka(process.bootstrap())) {
            DescribeConfigsRequestData request = new DescribeConfigsRequestData().setIncludeSynonyms(true);
            operator.ask(
                            PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                            new DescribeClusterMirrorsRequest(List.of()),
                            DescribeClusterMirrorsResponse.class)
                    .mirrors()
                    .forEach(mirror -> request.resources()
                            .add(new DescribeConfigsResource()
                                    .setResourceType(MirrorResource.TYPE)
                                    .setResourceName(mirror.mirror())
                                    .setConfigurationKeys(null)));
            String response = client.send(
                            RawKafka.address(process.bootstrap()), ApiKeys.DESCRIBE_CONFIGS, (short) 4, request)
                    .toString();
            assertThat(response).contains("isSensitive=true");
            assertThat(Canary.findIn(response)).as("secrets in DescribeConfigs").isEmpty();
        }
    }

    @Override
    public void close() throws IOException {
        try (process) {
            run("mirrors --describe --json").ok();
            assertNoSecretInConfigs();
            String metrics = process.http("/metrics").body();
            assertThat(metrics).contains("mirror");
            assertThat(Canary.findIn(metrics)).as("secrets in the metrics").isEmpty();
        }
        assertThat(process.logText().contains(" DEBUG "))
                .as("verbose logging was enabled")
                .isTrue();
        try (Stream<Path> files = Files.walk(process.dir())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Canary.findIn(file)).as("secrets in %s", file).isEmpty();
            }
        }
    }
}
