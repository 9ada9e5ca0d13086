package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.BucketView;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FormatFixtures;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens data directories of each format version. The README beside the fixtures describes their content. */
class FormatVersionsIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @Test
    @FullTier
    void aHealthyDirectoryOpensWholeAndItsMirrorContinues() throws IOException {
        try (KagamiProcess source = FormatFixtures.open("source");
                KagamiProcess kagami = FormatFixtures.open("healthy");
                Admin admin = Fill.admin(kagami.bootstrap());
                Operator operator = new Operator(kagami)) {
            for (String topic : List.of("local", "running", "paused", "stopped")) {
                assertThat(Reading.values(kagami, topic, "read_committed")).containsExactly("a", "b", "c");
                ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                var config =
                        Fill.get(admin.describeConfigs(List.of(resource)).all()).get(resource);
                assertThat(config.get("max.message.bytes").value()).isEqualTo("500000");
                assertThat(config.get("segment.ms").value())
                        .as("dynamic broker default")
                        .isEqualTo("7200000");
            }
            Map.of("readers", "local", "billing", "running")
                    .forEach((group, topic) -> assertThat(Fill.get(admin.listConsumerGroupOffsets(group)
                                            .partitionsToOffsetAndMetadata())
                                    .get(new TopicPartition(topic, 0))
                                    .offset())
                            .isEqualTo(2));

            // Fencing aborts the open transaction only if the coordinator has loaded it.
            try (var producer = Fill.producer(kagami.bootstrap(), Map.of("transactional.id", "payer"))) {
                producer.initTransactions();
            }
            Fill.one(kagami.bootstrap(), "payments", "stopped");
            assertThat(Reading.values(kagami, "payments", "read_uncommitted"))
                    .containsExactly("a", "b", "c", "committed", "aborted", "open", "served");
            assertThat(Reading.values(kagami, "payments", "read_committed"))
                    .containsExactly("a", "b", "c", "committed", "served");

            assertThat(operator.receipts("stopped"))
                    .singleElement()
                    .satisfies(receipt -> assertThat(receipt).containsEntry("mirror", "dr"));
            FormatFixtures.assertContinues(source, kagami, "dr", "running");
            assertThat(kagami.states("dr"))
                    .isEqualTo(Map.of("running-0", "MIRRORING", "paused-0", "PAUSED", "stopped-0", "STOPPED"));
        }
    }

    @Test
    @FullTier
    void storedMirrorsThatCannotStartFailAloneAndCanBeAlteredOrDeleted() throws IOException {
        try (KagamiProcess source = FormatFixtures.open("source");
                KagamiProcess kagami = FormatFixtures.open("unstartable")) {
            try (Operator operator = new Operator(kagami)) {
                Eventually.succeeds(
                        SOON,
                        () -> assertThat(operator.describe("spaces").sourceStatus())
                                .contains("bootstrap.servers", "commas"));
                assertThat(Reading.values(kagami, "paused", "read_committed")).containsExactly("a", "b", "c");
                for (String usable : List.of("scheme", "quoted")) {
                    Eventually.succeeds(
                            SOON,
                            () -> assertThat(operator.describe(usable).sourceStatus())
                                    .containsIgnoringCase("refused"));
                }
                operator.delete("spaces-empty");
                operator.delete("scheme");
            }
            FormatFixtures.assertContinues(source, kagami, "spaces", "paused");
            FormatFixtures.assertContinues(source, kagami, "quoted", "running");
            kagami.restart();
            assertThat(kagami.mirrors("--list").ok().out())
                    .contains("spaces", "quoted")
                    .doesNotContain("spaces-empty", "scheme");
        }
    }

    @Test
    @FullTier
    void version4KeepsItsVotersAndReplicasAtOtherAddresses() throws Exception {
        try (KagamiCluster cluster = KagamiCluster.stopped("format-4", 3, Map.of())) {
            for (int id : cluster.ids()) {
                FormatFixtures.unzip(4, "node" + id, cluster.node(id));
            }
            cluster.start();
            cluster.awaitInSync();
            assertThat(cluster.voters()).containsOnlyKeys(1, 2, 3);
            assertThat(Reading.values(cluster.node(3), "orders", "read_committed"))
                    .containsExactly("a", "b", "c");
            cluster.assertReplicasIdentical();
        }
    }

    @Test
    @FullTier
    void version5KeepsItsMirrorAndAppliesAPendingTruncation() throws Exception {
        try (KagamiCluster cluster = KagamiCluster.stopped("format-5", 3, Map.of())) {
            for (int id : cluster.ids()) {
                FormatFixtures.unzip(5, "node" + id, cluster.node(id));
            }
            cluster.start();
            cluster.awaitInSync();
            cluster.assertReplicasIdentical();
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(cluster.node(3).states("dr"))
                            .isEqualTo(Map.of("restarted-0", "MIRRORING", "stopped-0", "STOPPED")));
            Fill.one(cluster.bootstrap(), "stopped");
            assertThat(Reading.values(cluster.node(3), "restarted", "read_committed"))
                    .containsExactly("a", "b", "c");
            assertThat(Reading.values(cluster.node(3), "stopped", "read_committed"))
                    .containsExactly("a", "b", "c", "served");
        }
    }

    @Test
    @FullTier
    void aClusterOfVersion5IsRecoveredWithoutHavingBeenOpened() throws IOException {
        try (KagamiCluster cluster = KagamiCluster.stopped("format-5-recovered", 3, Map.of())) {
            FormatFixtures.unzip(5, "node1", cluster.node(1));
            FormatFixtures.unzip(5, "node3", cluster.node(3));
            Cli.kagami(
                            "storage",
                            "recover",
                            "--config",
                            cluster.node(1).configFile().toString(),
                            "--survivors",
                            "3",
                            "--yes")
                    .ok();
            cluster.node(1).start();
            cluster.node(3).start();
            cluster.awaitInSync();
            cluster.assertReplicasIdentical();
            cluster.node(1)
                    .mirrors("--stop", "--mirror", "dr", "--topics", "restarted", "--force")
                    .ok();
            Fill.one(cluster.node(1).bootstrap(), "restarted");
            assertThat(Reading.values(cluster.node(3), "restarted", "read_committed"))
                    .containsExactly("a", "b", "c", "served");
        }
    }

    @Test
    @FullTier
    void version6KeepsWhatTheStartPositionLeftOut() throws IOException {
        try (KagamiProcess kagami = FormatFixtures.open(6, "latest");
                Operator operator = new Operator(kagami)) {
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(operator.partition("dr", "running", 0).leftOut())
                            .isEqualTo(new MirrorLeftOut("latest", 0, 3, false)));
            assertThat(operator.receipts("stopped")).singleElement().asString().contains("leftOut", "endOffset=3");
            Fill.one(kagami.bootstrap(), "stopped");
            assertThat(Reading.values(kagami, "stopped", "read_committed")).containsExactly("served");
        }
    }

    @Test
    @FullTier
    void version7ContinuesToForwardAndToPush() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(7, "source");
                KagamiProcess kagami = FormatFixtures.open(7, "moving");
                Admin admin = Fill.admin(kagami.bootstrap());
                Operator operator = new Operator(kagami)) {
            assertThat(Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata())
                            .get(new TopicPartition("forwarded", 0))
                            .offset())
                    .isEqualTo(2);
            assertThat(operator.receipts("pushed")).hasSize(1);
            FormatFixtures.assertContinues(source, kagami, "dr", "forwarded");
            Fill.one(kagami.bootstrap(), "forwarded", "pushed");
            for (KagamiProcess side : List.of(source, kagami)) {
                Eventually.succeeds(SOON, () -> {
                    assertThat(Reading.values(side, "forwarded", "read_committed"))
                            .containsExactly("a", "b", "c", "served", "served");
                    assertThat(Reading.values(side, "pushed", "read_committed"))
                            .containsExactly("a", "b", "c", "served");
                });
            }
            kagami.mirrors("verify", "dr", "--topics", "forwarded,pushed").ok();
        }
    }

    @Test
    @FullTier
    void version8KeepsItsHeldAndRetainedRecordsAndItsCut() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(8, "source");
                KagamiProcess kagami = FormatFixtures.open(8, "standby");
                Admin admin = Fill.admin(kagami.bootstrap());
                Operator operator = new Operator(kagami)) {
            assertThat(Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata())
                            .get(new TopicPartition("running", 0))
                            .offset())
                    .isEqualTo(2);
            FormatFixtures.assertContinues(source, kagami, "dr", "running");
            assertThat(Eventually.ends(kagami.bootstrap(), List.of("skipped")).values())
                    .singleElement()
                    .matches(end -> end > 1000);
            assertThat(operator.receipts("skipped")).hasSize(1);

            kagami.mirrors("failover", "back", "--topics", "returned", "--force")
                    .ok();
            assertThat(Reading.values(kagami, "returned", "read_committed")).hasSize(10);

            kagami.mirrors("failover", "cut", "--topics", "all", "--consistent").ok();
            assertThat(Reading.values(kagami, "exact", "read_committed")).containsExactly("a", "b", "c");

            Fill.one(source.bootstrap(), "held");
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(Reading.values(kagami, "held", "read_committed"))
                            .containsExactly("a", "b", "served"));
        }
    }

    @Test
    @FullTier
    void version9ReadsItsOffloadedRecordsAndKeepsItsSalvagedTail() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(9, "source");
                KagamiProcess kagami = FormatFixtures.emptyNode("format-9-standby")) {
            FormatFixtures.unzip(9, "standby", kagami);
            FormatFixtures.attachBucket(9, kagami);
            assertThat(kagami.data().resolve("payments-0/evicted-range-checkpoint"))
                    .exists();
            kagami.start();
            assertContentOfVersion9(kagami, "a", "b", "c", "d");
            FormatFixtures.assertContinues(source, kagami, "dr", "running");

            Eventually.succeeds(
                    Duration.ofMinutes(1),
                    () -> assertThat(kagami.data().resolve("salvage/stopped-0")).doesNotExist());
            List<?> ranges = (List<?>) JsonText.read(
                    Cli.kagami("salvage", "list", "--topic=stopped", "--json", "--bootstrap-server", kagami.bootstrap())
                            .ok()
                            .out());
            String id = (String) ((Map<?, ?>) ranges.getFirst()).get("id");
            Cli.kagami("salvage", "produce", id, "--topic=stopped", "--yes", "--bootstrap-server", kagami.bootstrap())
                    .ok();
            assertThat(Reading.values(kagami, "stopped", "read_committed")).containsExactly("a", "b", "c", "tail");
        }
    }

    @Test
    void theLastPointOfVersion9IsRecovered() throws IOException {
        assertRecovers("latest", "a", "b", "c", "d");
    }

    @Test
    @FullTier
    void aPinOfVersion9IsRecovered() throws IOException {
        assertRecovers("before", "a", "b", "c");
    }

    private static void assertRecovers(String point, String... localValues) throws IOException {
        try (KagamiProcess kagami = FormatFixtures.emptyNode("format-9-" + point)) {
            Path bucket = kagami.dir().resolve("bucket");
            Path original = kagami.dir().resolve("original");
            FormatFixtures.unzip(9, "bucket", bucket);
            FormatFixtures.unzip(9, "standby", original);
            try (BucketView view = new BucketView(Map.of("bucket.url", "file:" + bucket))) {
                assertThat(view.read(view.lastComplete().orElseThrow()).heads().values())
                        .anyMatch(head -> head.tail().isPresent())
                        .anyMatch(head -> head.offloadedEnd() > 0
                                && !head.chunks().pages().isEmpty());
            }
            kagami.configure("bucket.url", "file:" + bucket);
            String config = "--config=" + kagami.configFile();
            Path key = original.resolve("cluster_metadata/mirror-secrets.key");
            Cli.kagami("bucket", "verify", config).ok();
            Cli.kagami("bucket", "recover", config, "--at=" + point, "--key-file=" + key)
                    .ok();
            kagami.start();
            assertContentOfVersion9(kagami, localValues);
        }
    }

    private static void assertContentOfVersion9(KagamiProcess kagami, String... localValues) {
        try (Admin admin = Fill.admin(kagami.bootstrap());
                Operator operator = new Operator(kagami)) {
            assertThat(Reading.values(kagami, "local", "read_committed")).containsExactly(localValues);
            assertThat(Reading.values(kagami, "running", "read_committed")).containsExactly("a", "b", "c");
            assertThat(String.join(" ", Reading.values(kagami, "payments", "read_committed")))
                    .isEqualTo("a b c committed 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16");
            assertThat(Reading.values(kagami, "payments", "read_uncommitted")).contains("aborted", "open");
            assertThat(Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata())
                            .get(new TopicPartition("running", 0))
                            .offset())
                    .isEqualTo(2);
            assertThat(Fill.get(admin.describeUserScramCredentials().users())).containsExactly("app");
            assertThat(operator.ledger("stopped")).anyMatch(entry -> entry.containsValue("TAIL_SALVAGED"));

            kagami.mirrors("failover", "cut", "--topics", "all").ok();
            assertThat(operator.receipts("exact"))
                    .singleElement()
                    .satisfies(receipt -> assertThat(receipt).containsKey("cut"));
            assertThat(Reading.values(kagami, "exact", "read_committed")).containsExactly("a");
            assertThat(Eventually.ends(kagami.bootstrap(), List.of("exact")).values())
                    .singleElement()
                    .matches(end -> end > 1000);
        }
    }

    @Test
    @FullTier
    void version3KeepsItsCredentialsAclsAndQuotas() throws Exception {
        try (SecuredKagami kagami = new SecuredKagami("format-3").scramListener()) {
            FormatFixtures.unzip(3, "secured", kagami.process());
            kagami.start();
            SecuredClients.write(
                    kagami.client("SASL_SSL").sasl("SCRAM-SHA-512", Jaas.password(Jaas.SCRAM, "app", "dummy")),
                    "orders",
                    Fill.bytes("a"));
            assertThat(Cli.kagami(
                                    "acls",
                                    "--list",
                                    "--bootstrap-server",
                                    kagami.process().bootstrap())
                            .ok()
                            .out())
                    .contains("CLUSTER_MIRROR  prod");
            assertThat(Fill.get(kagami.admin()
                                    .describeClientQuotas(ClientQuotaFilter.all())
                                    .entities())
                            .values())
                    .containsExactly(Map.of("producer_byte_rate", 1e6));
        }
    }

    @Test
    @FullTier
    void version2KeepsItsSecretsAndItsRecoveredMirror() throws IOException {
        try (KagamiProcess source = FormatFixtures.open("source");
                KagamiProcess kagami = FormatFixtures.open(2, "upgraded");
                Operator operator = new Operator(kagami)) {
            assertThat(Reading.values(kagami, "running", "read_committed")).containsExactly("a", "b", "c");
            // A mirror connects only after it has decrypted its secrets.
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(operator.describe("secured").sourceStatus())
                            .contains("connection refused"));
            FormatFixtures.assertContinues(source, kagami, "dr", "running");
            assertThat(kagami.states("dr"))
                    .isEqualTo(Map.of("running-0", "MIRRORING", "paused-0", "PAUSED", "stopped-0", "STOPPED"));
        }
    }

    /** The other tests show that a start without a crash finds the right content. */
    @ParameterizedTest
    @FullTier
    @CsvSource({
        "1, healthy",
        "2, upgraded",
        "3, secured",
        "4, node1 node2 node3",
        "5, node1 node2 node3",
        "6, latest",
        "7, moving",
        "8, standby",
        "9, standby",
        "10, standby"
    })
    void noCrashAroundTheUpgradeChangesTheContent(int version, String fixtures) throws IOException {
        Map<String, Object> content;
        try (UpgradedNodes nodes = new UpgradedNodes(version, fixtures, "after-start")) {
            nodes.start();
            content = nodes.content();
            assertThat(content).isNotEmpty();
            nodes.kill();
            nodes.startAndExpect(content);
        }
        try (UpgradedNodes nodes = new UpgradedNodes(version, fixtures, "during-start")) {
            nodes.killDuringStart();
            nodes.startAndExpect(content);
        }
        try (UpgradedNodes nodes = new UpgradedNodes(version, fixtures, "old-release")) {
            nodes.forgetCleanShutdown();
            nodes.startAndExpect(content);
        }
    }
}
