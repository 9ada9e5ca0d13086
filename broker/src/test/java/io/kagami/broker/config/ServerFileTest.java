package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.Broker;
import io.kagami.protocol.config.PropertiesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerFileTest {
    @TempDir
    Path dir;

    private static BrokerConfig parse(String... lines) {
        return BrokerConfigReader.parse(List.of("log.dir=/data", String.join("\n", lines)), "f");
    }

    private BrokerConfig load(String... lines) throws IOException {
        return BrokerConfig.load(
                Files.write(dir.resolve("server.properties"), List.of(lines)), List.of("metrics.listener="));
    }

    private static Broker start(BrokerConfig config) throws IOException {
        return Broker.start(config, InstantSource.system(), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
    }

    @Test
    void synonymsApplyAndKeysWithoutEffectGiveOneWarning() {
        BrokerConfig config = parse(
                "broker.id=7",
                "log.roll.hours=1",
                "file.delete.delay.ms=1000",
                "num.io.threads=4",
                "ssl.truststore.password=canary",
                "transaction.state.log.min.isr=1",
                "zookeeper.connect=localhost:2181");
        assertThat(config.nodeId()).isEqualTo(7);
        assertThat(config.topicDefaults()).containsEntry("segment.ms", "3600000");
        assertThat(BrokerConfigReader.withDynamic(config, Map.of("log.retention.ms", "5"))
                        .topicDefaults())
                .containsEntry("segment.ms", "3600000");
        assertThat(config.warnings())
                .singleElement()
                .asString()
                .endsWith(
                        "file.delete.delay.ms, num.io.threads, ssl.truststore.password, transaction.state.log.min.isr, zookeeper.connect");
    }

    @Test
    void theMainKeyTakesPrecedenceOverItsSynonym() {
        assertThat(parse("log.roll.ms=5", "log.roll.hours=1").topicDefaults()).containsEntry("segment.ms", "5");
        assertThat(parse("broker.id=-1", "node.id=2").nodeId()).isEqualTo(2);
        assertThatThrownBy(() -> parse("broker.id=1", "node.id=2"))
                .hasMessageContainingAll("f:2", "f:3", "set only one");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "authorizer.class.name=a.B | weaken security",
                "ssl.keystore.password=canary | weaken security",
                "listener.name.a.plain.sasl.jaas.config=M required password=canary; | weaken security",
                "transaction.state.log.min.isr=3 | weaken durability",
                "process.roles=observer | must be one of broker",
                "group.coordinator.rebalance.protocols=consumer | must include classic",
                "port=9093 | use listeners",
                "log.roll.hours=0 | sets log.roll.ms",
                "log.roll.hours=9223372036854775807 | must be an integer",
                "mirror.allowed.paths=a\\u0000b | must be a valid path",
                "KAFKA_NUM_PARTITIONS=3 | did you mean num.partitions?"
            })
    void refusalsNameTheLineAndTheReason(String line, String reason) {
        assertThatThrownBy(() -> parse(line))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll("f:2: ", reason)
                .hasMessageNotContaining("canary");
    }

    @Test
    void aSingleNodeKraftFileStartsOnLoopback() throws IOException {
        BrokerConfig config = load(
                "\ufefflog.dirs=" + dir.resolve("data"),
                "process.roles=broker,controller",
                "controller.quorum.voters=1@localhost:9093",
                "controller.listener.names=CONTROLLER",
                "listeners=PLAINTEXT://:0,CONTROLLER://:0",
                "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://:9093",
                "inter.broker.listener.name=PLAINTEXT",
                "transaction.state.log.min.isr=1");
        try (Broker broker = start(config)) {
            assertThat(broker.addresses()).containsOnlyKeys("PLAINTEXT");
            assertThat(broker.addresses().get("PLAINTEXT").getAddress().isLoopbackAddress())
                    .isTrue();
        }
    }

    @Test
    void kafkasOwnMetadataDirectoryIsRefused() throws IOException {
        Files.createDirectory(dir.resolve("__cluster_metadata-0"));
        BrokerConfig config = load("log.dirs=" + dir, "metadata.log.dir=" + dir, "listeners=PLAINTEXT://127.0.0.1:0");
        assertThatThrownBy(() -> start(config)).hasMessageContaining("kagami storage adopt");
    }

    @Test
    void listenerNamesAndProtocolsIgnoreCase() {
        assertThat(parse(
                                "listeners=plaintext://127.0.0.1:1,in://127.0.0.1:2",
                                "listener.security.protocol.map=IN:plaintext",
                                "advertised.listeners=IN://localhost:3")
                        .advertised())
                .hasToString("{in=localhost:3}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"data\"", "'/data'", "~/data", "$HOME/data", "data # fast disk"})
    void shellSyntaxInAPathIsKeptWithAWarning(String path) {
        BrokerConfig config = parse("log.dirs=" + path);
        assertThat(config.logDirs()).containsExactly(Path.of(path));
        assertThat(config.warnings())
                .singleElement()
                .asString()
                .contains("f:2", Path.of(path).toAbsolutePath().toString());
    }

    @Test
    void aReferenceIsResolvedUnlessItsLiteralDirectoryExists() throws IOException {
        Path values = Files.writeString(dir.resolve("values"), "name=data");
        Path literal = dir.resolve("${file:" + values + ":name}");
        assertThat(load("log.dirs=" + literal).logDirs()).containsExactly(dir.resolve("data"));
        Files.delete(values);
        assertThatThrownBy(() -> load("log.dirs=" + literal))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining("cannot resolve");
        Files.createDirectories(literal);
        BrokerConfig config = load("log.dirs=" + literal);
        assertThat(config.logDirs()).containsExactly(literal);
        assertThat(config.warnings()).anyMatch(warning -> warning.contains("literal name"));
    }

    @Test
    void variablesOfKafkasImagesAreReportedAsUnread() {
        Set<String> variables = Set.of("KAFKA_LOG_RETENTION_MS", "KAFKA_CFG_NODE_ID", "KAFKA_HOME", "PATH");
        assertThat(new ServerFile(PropertiesFile.parse("", "f"), variables).warnings())
                .singleElement()
                .asString()
                .contains("not read: KAFKA_CFG_NODE_ID, KAFKA_LOG_RETENTION_MS. ");
    }

    @Test
    void mirrorSecurityAllowsNothingByDefaultAndIsStatic() {
        assertThat(BrokerConfigReader.withDynamic(parse(), Map.of("mirror.allowed.paths", "/"))
                        .mirrorSecurity())
                .isEqualTo(new MirrorSecurityConfig(
                        Path.of("/data/cluster_metadata/mirror-secrets.key"),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of()));
        assertThat(parse(
                                "mirror.secrets.key.file=/k",
                                "mirror.allowed.paths=/a, /b",
                                "mirror.sasl.allowed.urls=u",
                                "mirror.sasl.allowed.classes=c",
                                "mirror.sasl.allowed.jaas.options=o",
                                "mirror.sasl.plugin.path=/p")
                        .mirrorSecurity())
                .isEqualTo(new MirrorSecurityConfig(
                        Path.of("/k"),
                        List.of(Path.of("/a"), Path.of("/b")),
                        List.of("u"),
                        List.of("c"),
                        List.of("o"),
                        List.of(Path.of("/p"))));
    }

    @Test
    void keyFilesInTheMetadataDirectorySurviveStarts() throws IOException {
        BrokerConfig config = load("log.dirs=" + dir.resolve("data"), "listeners=PLAINTEXT://127.0.0.1:0");
        Files.createDirectories(config.metadataDir());
        Path key = Files.writeString(config.mirrorSecurity().keyFile(), "key");
        Files.writeString(key.resolveSibling("mirror-secrets.key123.tmp"), "torn");
        start(config).close();
        start(config).close();
        assertThat(key).hasContent("key");
    }

    @Test
    void anUnresolvedReferenceIsReportedWithTheOtherErrors() {
        assertThatThrownBy(() -> load("node.id=${env:KAGAMI_TEST_UNSET}", "num.partition=1", "num.partitions=x"))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll(":1: node.id: cannot resolve", ":2: unknown key", ":3: num.partitions must be")
                .hasMessageNotContaining("node.id must be");
    }
}
