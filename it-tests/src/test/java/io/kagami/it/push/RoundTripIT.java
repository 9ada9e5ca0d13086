package io.kagami.it.push;

import static io.kagami.it.push.Applications.COMPARED;
import static io.kagami.it.push.Applications.PRODUCED;
import static io.kagami.it.push.Applications.TOPICS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.IrregularLogs;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Applications move from Kafka to Kagami and on to Kafka, and find every record and their own position at the same offset. */
@FullTier
class RoundTripIT {
    private static final long HIGH_START_OFFSET = 100_000_000;

    private final Applications applications = new Applications();

    @BeforeAll
    static void requireKcat() {
        if (!Cli.works("kcat", "-V")) {
            Announce.skipped("RoundTripIT", "kcat is not installed");
            Assumptions.abort("kcat is not installed");
        }
    }

    @Test
    void backToKafkaWithZooKeeper() {
        backToTheDrainedSource("2.8.2");
    }

    @Test
    void backToKafkaWithKRaft() {
        backToTheDrainedSource("3.9.1");
    }

    private void backToTheDrainedSource(String version) {
        try (SourceKafka kafka = SourceKafka.start("round-trip-" + version, SourceKafka.Spec.of(version));
                KagamiProcess kagami = KagamiProcess.start("round-trip-" + version, Pushes.KAGAMI_CONFIG);
                Pushes home = new Pushes("home", kagami.bootstrap(), kafka.bootstrap(), TOPICS)) {
            Applications.createTopics(kafka.bootstrap(), 1);
            migrate(home);
            returnToSource(
                    home,
                    () -> assertThat(home.push())
                            .contains(StatusCode.PUSH_BACKLOG, StatusCode.PUSH_HOLES, StatusCode.PUSH_CONFIGS));
            assertThat(home.ledger()).isEmpty();
        }
    }

    @Test
    void securedClustersNeedOnlyTheMinimalAcls() throws Exception {
        try (SecuredKafka kafka = new SecuredKafka("round-trip-secured", Sources.NEWEST)) {
            kafka.scramListener("SCRAM");
            kafka.configure(Map.of("default.replication.factor", "3", "min.insync.replicas", "2"));
            kafka.startCluster(3);
            ClientProperties connection = kafka.endpoint("SCRAM")
                    .with("ssl.truststore.type", "PEM")
                    .with("ssl.truststore.certificates", kafka.ca().root().certificatePem())
                    .with("acls.exclude", "*")
                    .with(kafka.setPassword("SCRAM-SHA-512", "kagami", "secret"));
            allow(kafka, "TOPIC", TOPICS, "READ", "DESCRIBE_CONFIGS");
            allow(kafka, "GROUP", Applications.GROUPS, "READ");
            Path key = Files.writeString(
                    Files.createTempFile(kafka.dir(), "secrets", ".key"),
                    Base64.getEncoder().encodeToString(new byte[32]));
            Map<String, String> config = new HashMap<>(Pushes.KAGAMI_CONFIG);
            config.put("mirror.secrets.key.file", key.toString());
            config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
            config.put("super.users", "User:ANONYMOUS");
            try (KagamiCluster kagami = KagamiCluster.start("round-trip-secured", 3, config);
                    Pushes home =
                            new Pushes("home", kagami.node(1).bootstrap(), kafka.plaintext(), TOPICS, connection)) {
                Applications.createTopics(kafka.plaintext(), 3);
                migrate(home);

                assertDenied(home, "WRITE", "ALTER_CONFIGS");
                allow(kafka, "TOPIC", TOPICS, "WRITE", "ALTER_CONFIGS");
                assertDenied(home);
                allow(kafka, "CLUSTER", List.of("kafka-cluster"), "ALTER");

                returnToSource(home, home::push);
                assertThat(home.ledger()).isEmpty();
                kagami.awaitInSync();
            }
        }
    }

    private static void allow(SecuredKafka kafka, String type, List<String> names, String... operations) {
        for (String operation : operations) {
            TestAcls.create(
                    kafka.admin(),
                    names.stream()
                            .map(name -> String.join(" ", "ALLOW kagami", operation, type, name))
                            .toArray(String[]::new));
        }
        kafka.awaitMetadata();
    }

    /** The markers are forbidden too, because they need a right on the cluster. */
    private static void assertDenied(Pushes home, String... operations) {
        assertThat(home.attempt(PrivateApi.PUSH_MIRROR_TOPICS, "dry-run"))
                .hasSameSizeAs(TOPICS)
                .allSatisfy(result -> {
                    assertThat(result.errorCode()).isNotZero();
                    assertThat(result.causes()).anyMatch(cause -> cause.is(StatusCode.PUSH_NEEDS_MARKERS));
                    assertThat(result.causes().stream()
                                    .filter(cause -> cause.is(StatusCode.PUSH_DENIED))
                                    .flatMap(cause -> Stream.of(
                                            cause.values().get("operations").split("\\W+"))))
                            .containsExactlyInAnyOrder(operations);
                });
    }

    @Test
    void disasterLeavesATailThatIsRefusedAndThenSalvaged() throws IOException {
        try (SourceKafka kafka = SourceKafka.start("push-disaster", SourceKafka.Spec.of(Sources.NEWEST));
                KagamiProcess kagami = KagamiProcess.start("push-disaster", Pushes.KAGAMI_CONFIG);
                Pushes home = new Pushes("home", kagami.bootstrap(), kafka.bootstrap(), TOPICS)) {
            Applications.createTopics(kafka.bootstrap(), 1);
            applications.run(kafka.bootstrap());
            home.mirror();
            Map<String, Long> committed = Applications.committedOffsets(kafka.bootstrap());
            Eventually.succeeds(
                    Pushes.PATIENCE,
                    () -> assertThat(Applications.committedOffsets(kagami.bootstrap()))
                            .isEqualTo(committed));
            Map<String, Long> mirrored = Eventually.ends(kagami.bootstrap(), PRODUCED);

            kagami.sigterm();
            applications.produce(kafka.bootstrap());
            List<VisibleRecord> withTail = VisibleRecord.read(kafka.bootstrap(), PRODUCED);
            kafka.kill(1);
            kagami.start();
            home.run(PrivateApi.STOP_MIRROR_TOPICS);
            kafka.resume(1);
            Eventually.succeeds(Pushes.PATIENCE, () -> Eventually.ends(kafka.bootstrap(), TOPICS));

            returnToSource(home, () -> {
                assertThat(home.attempt(PrivateApi.PUSH_MIRROR_TOPICS))
                        .filteredOn(result -> result.errorCode() != 0)
                        .allSatisfy(result -> assertThat(Pushes.codes(result)).contains(StatusCode.PUSH_TAIL))
                        .extracting(TopicResult::topic)
                        .containsExactlyInAnyOrderElementsOf(PRODUCED);
                assertThat(home.push("recreate", "accept-markers", "dry-run")).contains(StatusCode.PUSH_RECREATES);
                VisibleRecord.assertSame(VisibleRecord.read(kafka.bootstrap(), PRODUCED), withTail);
                assertThat(home.push("recreate", "accept-markers")).contains(StatusCode.PUSH_SALVAGED);
            });
            VisibleRecord.assertSame(
                    home.salvaged(),
                    withTail.stream()
                            .filter(record -> record.offset()
                                    >= mirrored.get(record.partition().toString()))
                            .toList());
        }
    }

    @Test
    void emptyKafkaIsAdvancedToAHighStartOffset() throws IOException {
        try (KagamiProcess kagami = KagamiProcess.start("push-empty", Pushes.KAGAMI_CONFIG)) {
            Map<String, Map<String, String>> configs;
            try (ForkedKafka old = ForkedKafka.start(
                            new ForkedKafka.Options("3.9.1", 1, TestDirs.fresh("source-push-old"), Map.of(), "512m"));
                    Pushes away = new Pushes("old", kagami.bootstrap(), old.bootstrap(), TOPICS)) {
                Applications.createTopics(old.bootstrap(), 1);
                old.stop(1);
                Path log = old.dataOf(1).resolve(Applications.TRANSACTIONS + "-0");
                Files.move(
                        log.resolve("%020d.log".formatted(0)), log.resolve("%020d.log".formatted(HIGH_START_OFFSET)));
                old.resume(1);
                Eventually.succeeds(Pushes.PATIENCE, () -> Eventually.ends(old.bootstrap(), PRODUCED));
                migrate(away);
                configs = TopicConfigs.read(old.bootstrap(), PRODUCED);
            }
            try (SourceKafka kafka = SourceKafka.start("push-empty", SourceKafka.Spec.of(Sources.NEWEST));
                    Pushes home = new Pushes("new", kagami.bootstrap(), kafka.bootstrap(), TOPICS)) {
                moveToKafka(
                        home,
                        () -> assertThat(home.push("accept-markers"))
                                .contains(StatusCode.PUSH_CREATES, StatusCode.PUSH_ADVANCES));
                assertThat(IrregularLogs.start(kafka.bootstrap(), Applications.TRANSACTIONS))
                        .isEqualTo(HIGH_START_OFFSET);
                assertThat(TopicConfigs.read(kafka.bootstrap(), PRODUCED))
                        .allSatisfy((topic, found) -> assertThat(found.entrySet())
                                .as(topic)
                                .containsAll(configs.get(topic).entrySet()));
                assertThat(home.ledger()).isEmpty();
            }
        }
    }

    private void migrate(Pushes from) {
        applications.run(from.kafka());
        from.mirror();
        from.drain();
    }

    /** The source must end with its own configs, and the one change that the applications made on Kagami. */
    private void returnToSource(Pushes home, Runnable push) {
        Map<String, Map<String, String>> configs = TopicConfigs.read(home.kafka(), TOPICS);
        moveToKafka(home, push);
        configs.get(Applications.COMPACTED).put("min.cleanable.dirty.ratio", "0.001");
        assertThat(TopicConfigs.read(home.kafka(), TOPICS)).isEqualTo(configs);
    }

    private void moveToKafka(Pushes home, Runnable push) {
        applications.runDuring(home.kagami(), () -> {
            push.run();
            home.awaitPushed();
        });
        home.awaitPushed();
        home.verify();
        Map<String, Long> committed = Applications.committedOffsets(home.kagami());

        home.handOver(COMPARED);

        assertThat(Applications.committedOffsets(home.kafka())).isEqualTo(committed);
        applications.run(home.kafka());
        applications.assertExactlyOnce(home.kafka());
        home.assertStandby(COMPARED);
    }
}
