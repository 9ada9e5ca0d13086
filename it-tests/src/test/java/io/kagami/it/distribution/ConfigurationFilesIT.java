package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawComparer;
import io.kagami.protocol.MirrorError;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mirror and client files as operators write them, through the CLI. */
@FullTier
class ConfigurationFilesIT {
    @TempDir
    static Path dir;

    private static EmbeddedBroker source;
    private EmbeddedBroker destination;

    @BeforeAll
    static void startSource() throws IOException {
        source = new EmbeddedBroker("files-source");
        for (String topic : List.of("orders", "keep", "shard12", "pii-users", "pay-eu")) {
            Fill.create(source.bootstrap(), topic, 1, Map.of("retention.ms", "-1", "max.message.bytes", "5000"));
        }
        try (Admin admin = Fill.admin(source.bootstrap())) {
            Fill.get(admin.alterConsumerGroupOffsets(
                            "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                    .all());
        }
    }

    @AfterAll
    static void stopSource() {
        source.close();
    }

    @BeforeEach
    void startDestination() throws IOException {
        destination = new EmbeddedBroker("files-destination");
    }

    @AfterEach
    void stopDestination() {
        destination.close();
    }

    @ParameterizedTest
    @CsvSource({"UTF-8, true", "UTF-8, false", "UTF-16LE, true"})
    void encodingsAndAListenerSchemeAreRead(Charset charset, boolean bom) throws IOException {
        create(
                        (bom ? "\ufeff" : "") + "bootstrap.servers=PLAINTEXT://" + source.bootstrap()
                                + "\r\n# Z\u00fcrich\r\ntopics.include=orders",
                        charset)
                .ok();
        assertMirrors("orders");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "bootstrap.servers=127.0.0.1:1 127.0.0.1:2 | with commas",
                "topics.exclude=\"pii-.*\" | no topic name",
                "topics.exclude=pii-.* # personal data | no topic name",
                "topics.include=${env:KAGAMI_UNSET} | the environment variable is not set",
                "A->B.topics=orders | MirrorMaker 2 key; use topics.include"
            })
    void aRefusedFileStoresNothing(String line, String reason) throws IOException {
        Cli.Result result = create(line);
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains(reason).doesNotContain("please report");
        try (Operator operator = new Operator(destination.bootstrap())) {
            assertThat(operator.describe("m").errorCode()).isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
        }
    }

    @Test
    void filtersThatMissGiveWarnings() throws IOException {
        assertThat(create("topics.exclude=pii-*", "topics.include=shard\\d+", "groups.include=\"billing\"")
                        .ok()
                        .err())
                .contains(
                        "pii-* matches no source topic",
                        "did you mean pii-.*?",
                        "read as shardd+; write \\\\d",
                        "\"billing\" matches no source group");
    }

    @Test
    void aProviderIsResolvedAndARepeatIsNotSplit() throws IOException {
        create("topics.include=${env:TOPICS}", "topics.exclude=pii-[a-z]{1,9}").ok();
        assertMirrors("pay-eu");
    }

    @Test
    void theLastOfTwoLinesWinsAndClientKeysGiveOneWarning() throws IOException {
        String err = create(
                        "topics.include=orders",
                        "topics.include=keep",
                        "client.id=dr",
                        "client.dns.lookup=use_all_dns_ips",
                        "metadata.max.age.ms=20000")
                .ok()
                .err();
        assertThat(err).contains("mirror.properties:2", "mirror.properties:3");
        assertThat(err.lines().filter(line -> line.contains("no effect")))
                .singleElement()
                .asString()
                .contains("client.dns.lookup", "metadata.max.age.ms");
        assertMirrors("keep");
    }

    @Test
    void excludedTopicConfigsArePatterns() throws IOException {
        create("topics.include=keep", "topic.properties.exclude=retention.*").ok();
        assertMirrors("keep");
        try (Admin admin = Fill.admin(destination.bootstrap())) {
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "keep");
            var config = Fill.get(admin.describeConfigs(List.of(topic)).all()).get(topic);
            assertThat(config.get("max.message.bytes").value()).isEqualTo("5000");
            assertThat(config.get("retention.ms").isDefault()).isTrue();
        }
    }

    @Test
    void anOrdinaryClientFileListsTopics() throws IOException {
        Path file = Files.write(
                dir.resolve("client.properties"),
                List.of(
                        "bootstrap.servers=" + source.bootstrap(),
                        "default.api.timeout.ms=20000",
                        "security.protocol=PLAINTEXT "));
        assertThat(Cli.kagami("topics", "--command-config", file.toString(), "--bootstrap-server", source.bootstrap())
                        .ok()
                        .out())
                .contains("orders", "pay-eu");
    }

    @Test
    void aLibrdkafkaFileIsStoredInTheKeysOfTheJavaClient() throws IOException {
        String text = """
                bootstrap.servers=127.0.0.1:%d
                security.protocol=SASL_SSL
                sasl.mechanisms=PLAIN
                sasl.username=reader
                sasl.password=example-1
                """.formatted(Ports.free());
        assertThat(create(text, StandardCharsets.UTF_8).ok().err()).doesNotContain("example-1");
        String describe = "configs --describe --entity-type cluster-mirrors --entity-name m --bootstrap-server ";
        assertThat(Cli.kagami((describe + destination.bootstrap()).split(" "))
                        .ok()
                        .out())
                .containsPattern("sasl.jaas.config +\\(hidden\\)")
                .containsPattern("sasl.mechanism +PLAIN");
    }

    @Test
    void theFilePrintedForMirrorMakerMirrorsItsTopics() throws IOException {
        String text = """
                clusters=east,west
                east.bootstrap.servers=%s
                west.bootstrap.servers=%s
                east->west.enabled=true
                east->west.topics=orders.*
                replication.factor=3
                """.formatted(source.bootstrap(), destination.bootstrap());
        Cli.Result refused = create(text, StandardCharsets.UTF_8);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(errorLines(refused))
                .hasSize(6)
                .last()
                .asString()
                .contains(":6: replication.factor", "default.replication.factor");
        create(refused.out(), StandardCharsets.UTF_8).ok();
        Eventually.succeeds(
                Duration.ofSeconds(60),
                () -> RawComparer.assertIdentical(
                        source.bootstrap(), "orders", destination.bootstrap(), "east.orders"));
    }

    @Test
    void anMskIamFileGetsAllItsBrokerSettingsAtOnce() throws IOException {
        Cli.Result refused = create(
                "security.protocol=SASL_SSL",
                "sasl.mechanism=AWS_MSK_IAM",
                "sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;",
                "sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler");
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(errorLines(refused))
                .singleElement()
                .asString()
                .contains(
                        "mirror.properties:5: ",
                        "iam.IAMLoginModule",
                        "iam.IAMClientCallbackHandler",
                        "mirror.sasl.allowed.classes",
                        "mirror.sasl.plugin.path");
    }

    @Test
    void theErrorsOfTheBrokerComeInTheOrderOfTheirLines() throws IOException {
        assertThat(errorLines(create("topic.include=a", "fetch.min.bytes=x", "bad.batch.policy=y")))
                .satisfiesExactly(
                        line -> assertThat(line).contains("mirror.properties:2: topic.include "),
                        line -> assertThat(line).contains("mirror.properties:3: fetch.min.bytes "),
                        line -> assertThat(line).contains("mirror.properties:4: bad.batch.policy "));
    }

    private static List<String> errorLines(Cli.Result result) {
        return result.err()
                .lines()
                .filter(line -> line.startsWith(dir.toString()))
                .toList();
    }

    private Cli.Result create(String... lines) throws IOException {
        return create(
                "bootstrap.servers=" + source.bootstrap() + "\n" + String.join("\n", lines), StandardCharsets.UTF_8);
    }

    private Cli.Result create(String text, Charset charset) throws IOException {
        Path file = Files.writeString(dir.resolve("mirror.properties"), text, charset);
        return Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of(
                        "mirrors",
                        "--create",
                        "--mirror",
                        "m",
                        "--mirror-config",
                        file.toString(),
                        "--bootstrap-server",
                        destination.bootstrap()),
                Map.of("TOPICS", "p.*"),
                120);
    }

    private void assertMirrors(String topic) {
        try (Operator operator = new Operator(destination.bootstrap())) {
            operator.becomes("m", topic, 0, partition -> partition.state().equals("MIRRORING"));
            assertThat(operator.describe("m").topics())
                    .extracting(each -> each.topic())
                    .containsExactly(topic);
        }
    }
}
