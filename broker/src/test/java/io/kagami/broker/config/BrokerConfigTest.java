package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerConfigTest {
    @TempDir
    Path dir;

    private static BrokerConfig parse(String... lines) {
        List<String> all = new ArrayList<>(List.of("log.dirs=/data"));
        all.addAll(Arrays.asList(lines));
        return BrokerConfigReader.parse(all, "test.properties");
    }

    @Test
    void defaultsListenOnLoopbackOnly() {
        BrokerConfig config = parse();
        assertThat(config.listeners()).hasToString("[PLAINTEXT://127.0.0.1:9092]");
        assertThat(config.metricsListener()).hasToString("127.0.0.1:9464");
        assertThat(config.clusterId()).isNull();
        assertThat(config.metadataDir()).isEqualTo(Path.of("/data/cluster_metadata"));
        assertThat(config.topicDefaults()).isEmpty();
        assertThat(parse("log.segment.bytes=1048576").topicDefaults()).isEqualTo(Map.of("segment.bytes", "1048576"));
        assertThat(config.warnings()).isEmpty();
    }

    @Test
    void theStatusPageIsLimitedToLoopbackUnlessConfigured() {
        assertThat(StatusPageAccess.of(parse())).isEqualTo(StatusPageAccess.LOOPBACK);
        assertThat(StatusPageAccess.of(parse("status.page.enable=true"))).isEqualTo(StatusPageAccess.ENABLED);
        assertThat(StatusPageAccess.of(parse("status.page.enable=false"))).isEqualTo(StatusPageAccess.DISABLED);
    }

    @Test
    void offsetsAreKeptForMinutesAndLookedThroughAfterMilliseconds() {
        BrokerConfig.Groups groups = parse("offsets.retention.minutes=3", "offsets.retention.check.interval.ms=50")
                .groups();
        assertThat(groups.offsetsRetentionMs()).isEqualTo(180_000);
        assertThat(groups.offsetsRetentionEveryMs()).isEqualTo(50);
    }

    @Test
    void compressionOfTheBrokerIsTheDefaultOfTopics() {
        assertThat(parse(
                                "compression.type=zstd",
                                "compression.gzip.level=6",
                                "compression.lz4.level=1",
                                "compression.zstd.level=-7")
                        .topicDefaults())
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "compression.type", "zstd",
                        "compression.gzip.level", "6",
                        "compression.lz4.level", "1",
                        "compression.zstd.level", "-7"));
    }

    /** What the file may say is what a topic may have: a broker that accepts its file starts. */
    @ParameterizedTest(name = "{0}={1} is accepted: {2}")
    @CsvSource({
        "log.segment.bytes, 1048576, segment.bytes",
        "log.index.size.max.bytes, 12, segment.index.bytes",
        "compression.gzip.level, -1, compression.gzip.level",
        "compression.gzip.level, 9, compression.gzip.level",
        "compression.lz4.level, 17, compression.lz4.level",
        "compression.zstd.level, -131072, compression.zstd.level",
        "compression.type, uncompressed, compression.type"
    })
    void theSmallestAndLargestValuesAreGoodForTopicsToo(String key, String value, String topicKey) {
        Map<String, String> defaults = parse(key + "=" + value).topicDefaults();
        assertThat(defaults).containsEntry(topicKey, value);
        assertThat(TopicConfigs.problem(Map.of(topicKey, value))).isEmpty();
        TopicConfigs.logOptions(Map.of(), defaults);
    }

    @Test
    void whatApacheKafkaTakesForNoLimitIsTaken() {
        BrokerConfig config = parse(
                "fetch.max.bytes=2147483647",
                "socket.request.max.bytes=2147483647",
                "message.max.bytes=2147483647",
                "group.initial.rebalance.delay.ms=2147483647");
        assertThat(config.fetchBytesMax()).isEqualTo(1 << 30);
        assertThat(config.requestBytesMax()).isEqualTo(1 << 30);
        assertThat(config.topicDefaults()).containsEntry("max.message.bytes", "2147483647");
    }

    @Test
    void booleansAndListsAreWrittenAsInApacheKafka() {
        BrokerConfig config =
                parse("auto.create.topics.enable=False", "log.preallocate=TRUE", "log.cleanup.policy=compact, delete");
        assertThat(config.autoCreateTopics()).isFalse();
        assertThat(config.topicDefaults())
                .containsEntry("preallocate", "true")
                .containsEntry("cleanup.policy", "compact,delete");
    }

    @ParameterizedTest(name = "{0} is refused: {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "no.such.key=1 | unknown key no.such.key",
                "max.decompressed.message.bytes=0 | must be",
                "node_id=1 | did you mean node.id?",
                "node.id=-1 | node.id must be between 0 and",
                "node.id=one | node.id must be an integer",
                "auto.create.topics.enable=yes | auto.create.topics.enable must be one of true; false",
                "log.segment.bytes=1048575 | log.segment.bytes must be between 1048576",
                "compression.type=brotli | compression.type must be one of uncompressed; zstd",
                "compression.gzip.level=0 | compression.gzip.level must be one of -1; 1",
                "compression.lz4.level=18 | compression.lz4.level must be between 1 and 17",
                "compression.zstd.level=23 | compression.zstd.level must be between -131072 and 22",
                "log.message.timestamp.type=Now | must be one of CreateTime; LogAppendTime",
                "listeners=9092 | is not NAME://host:port",
                "listeners=PLAINTEXT://127.0.0.1:99999 | is not NAME://host:port",
                "listeners=, | must name at least one listener",
                "listeners=PLAINTEXT://127.0.0.1:1,PLAINTEXT://127.0.0.1:2 | defined twice",
                "listeners=PLAINTEXT://192.168.1.7:9092 | allow.plaintext=true",
                "listeners=PLAINTEXT://:9092 | allow.plaintext=true",
                "listeners=TLS://127.0.0.1:9092 | has no known security protocol",
                "listeners=INSIDE://127.0.0.1:9092 | listener.security.protocol.map",
                "advertised.listeners=OTHER://example.org:9092 | listeners does not define OTHER",
                "advertised.listeners=PLAINTEXT://0.0.0.0:9092 | clients cannot connect",
                "metrics.listener=127.0.0.1:9464 | is not http://host:port",
                "status.page.enable=yes | must be one of loopback; true; false",
                "socket.send.buffer.bytes=0 | must be positive, or -1",
                "socket.receive.buffer.bytes=-2 | socket.receive.buffer.bytes",
                "connections.max.idle.ms=0 | must be at least 1000, or -1 for never",
                "log.retention.ms=0 | must be -1 for no limit, or at least 1, not 0",
                "group.min.session.timeout.ms=2000000 | must not exceed group.max.session.timeout.ms",
                "mirror.failed.retry.initial.backoff.ms=400000 | must not exceed mirror.failed.retry.max.backoff.ms",
                "mirror.unknown=1 | unknown key mirror.unknown"
            })
    void whatIsWrongIsNamedWithItsLine(String line, String violation) {
        assertThatThrownBy(() -> parse("# a comment", line))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining("test.properties:3: ")
                .hasMessageContaining(violation);
    }

    @Test
    void takesTheExtremesThatApacheKafkaTakes() {
        BrokerConfig config = parse("group.min.session.timeout.ms=0", "connections.max.idle.ms=-1");
        assertThat(config.groups().sessionTimeoutMinMs()).isZero();
        assertThat(config.idleMs()).isEqualTo(-1);
    }

    @Test
    void theDataDirectoryIsNeeded() {
        assertThatThrownBy(() -> BrokerConfigReader.parse(List.of("node.id=1"), "test.properties"))
                .hasMessageContaining("test.properties: log.dirs is required");
    }

    @Test
    void severalDataDirectoriesAreTakenInTheirOrderAndTheFirstHoldsTheMetadata() {
        BrokerConfig config = BrokerConfigReader.parse(List.of("log.dirs=/a, /b/c"), "test.properties");
        assertThat(config.logDirs()).containsExactly(Path.of("/a"), Path.of("/b/c"));
        assertThat(config.metadataDir()).isEqualTo(Path.of("/a/cluster_metadata"));
    }

    @Test
    void logDirStandsInForLogDirsThatAreNotSet() {
        assertThat(BrokerConfigReader.parse(List.of("log.dir=/a"), "test.properties")
                        .logDirs())
                .containsExactly(Path.of("/a"));
        assertThat(parse("log.dir=/a").logDirs()).as("log.dirs wins").containsExactly(Path.of("/data"));
    }

    @Test
    void aDataDirectoryNamedTwiceIsRefused() {
        assertThatThrownBy(() -> BrokerConfigReader.parse(List.of("log.dirs=/a,/b/../a"), "test.properties"))
                .hasMessageContaining("log.dirs: lists /b/../a twice");
    }

    @Test
    void aKeySetTwiceNamesBothLines() {
        BrokerConfig config = parse("node.id=1", "node.id=2");
        assertThat(config.nodeId()).isEqualTo(2);
        assertThat(config.warnings())
                .containsExactly("test.properties:3: node.id is also set at test.properties:2; the last value is used");
    }

    @Test
    void continuedLinesCountAsOne() {
        assertThatThrownBy(() -> parse("listeners=PLAINTEXT://127.0.0.1:1,\\", "  B://127.0.0.1:2", "bad=1"))
                .hasMessageStartingWith("test.properties:4: unknown key bad");
    }

    @Test
    void allThatIsWrongIsNamedAtOnce() {
        assertThatThrownBy(() -> parse("num.partition=1", "num.partitions=x", "retention.ms=8"))
                .hasMessage("""
                        test.properties:2: unknown key num.partition; did you mean num.partitions?
                        test.properties:3: num.partitions must be an integer between 1 and 100000, not "x"
                        test.properties:4: unknown key retention.ms; did you mean log.retention.ms?""");
    }

    @Test
    void aPlaintextListenerForOthersIsAllowedWithAWarning() {
        BrokerConfig config = parse("listeners=PLAINTEXT://192.168.1.7:9092", "allow.plaintext=true");
        assertThat(config.warnings()).singleElement().asString().contains("PLAINTEXT://192.168.1.7:9092 is plaintext");
    }

    @Test
    void batchesThatNoRequestCanCarryAreAllowedWithAWarning() {
        assertThat(parse("socket.request.max.bytes=2048", "message.max.bytes=3000")
                        .warnings())
                .containsExactly(
                        "socket.request.max.bytes=2048 is below message.max.bytes=3000: requests with the largest batches will be rejected");
    }

    @Test
    void listeningOnAllAddressesNeedsAnAdvertisedOne() {
        assertThatThrownBy(() -> parse("listeners=PLAINTEXT://0.0.0.0:9092", "allow.plaintext=true"))
                .hasMessageContaining("set advertised.listeners");
        BrokerConfig config = parse(
                "listeners=PLAINTEXT://0.0.0.0:9092",
                "allow.plaintext=true",
                "advertised.listeners=PLAINTEXT://example.org:19092");
        assertThat(config.advertised()).hasToString("{PLAINTEXT=example.org:19092}");
    }

    @Test
    void otherListenerNamesNeedAProtocol() {
        BrokerConfig config = parse(
                "listeners=PLAINTEXT://127.0.0.1:1,INSIDE://[::1]:2",
                "listener.security.protocol.map=INSIDE:PLAINTEXT");
        assertThat(config.listeners()).hasToString("[PLAINTEXT://127.0.0.1:1, INSIDE://[::1]:2]");
    }

    @Test
    void theCommandLineWinsOverTheFile() throws Exception {
        Path file = dir.resolve("broker.properties");
        Files.write(file, List.of("log.dirs=" + dir, "node.id=1"));
        BrokerConfig config = BrokerConfig.load(file, List.of("node.id=7"));
        assertThat(config.nodeId()).isEqualTo(7);
        assertThatThrownBy(() -> BrokerConfig.load(file, List.of("node.id=x")))
                .hasMessageContaining("--override: node.id must be an integer");
        assertThatThrownBy(() -> BrokerConfig.load(file, List.of("node.id")))
                .hasMessageContaining("--override needs key=value");
    }

    @Test
    void aMissingFileIsNamed() {
        assertThatThrownBy(() -> BrokerConfig.load(dir.resolve("none"), List.of()))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining("none does not exist");
    }

    @Test
    void everyDefaultPassesItsOwnCheck() {
        for (BrokerKey key : BrokerKey.values()) {
            assertThat(key.rule().violation(key.defaultValue())).as(key.key()).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "max.connections.per.ip=0,                    max.connections.per.ip=1",
        "max.connections.per.ip.overrides=:5,         max.connections.per.ip.overrides=h:5",
        "max.connections.per.ip.overrides=h:-1,       max.connections.per.ip.overrides=h:0",
        "log.retention.hours=0,                       log.retention.hours=1",
        "log.retention.minutes=9223372036854775807,   log.retention.minutes=-1",
        "group.consumer.heartbeat.interval.ms=15001,  group.consumer.heartbeat.interval.ms=15000",
        "group.consumer.max.heartbeat.interval.ms=45000 group.consumer.heartbeat.interval.ms=45000, "
                + "group.consumer.max.heartbeat.interval.ms=45000 group.consumer.heartbeat.interval.ms=44999"
    })
    void aValueThatWouldLockOutClientsOrDeleteEverythingIsRefused(String refused, String accepted) {
        assertThatThrownBy(() -> parse(refused.split(" "))).isInstanceOf(ConfigFault.class);
        assertThat(parse(accepted.split(" "))).isNotNull();
    }

    @Test
    void aDynamicValueFollowsTheRulesOfTheFile() {
        assertThatThrownBy(() -> BrokerConfigReader.withDynamic(parse(), Map.of("max.connections", "-1")))
                .isInstanceOf(ConfigFault.class);
    }
}
