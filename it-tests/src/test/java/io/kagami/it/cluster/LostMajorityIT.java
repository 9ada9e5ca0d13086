package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Follows the guide to a lost majority on three secured nodes. The application has a SCRAM credential and only the ACLs that the mirror syncs. */
@FullTier
class LostMajorityIT {
    private static final List<String> GUIDES =
            List.of("docs/mirror/failover-runbook.md", "docs/mirror/failover-problems.md");
    private static final String RECOVER = "kagami storage recover --config kagami.properties";
    private static final String ORDERS = "orders";
    private static final String INVOICES = "invoices";
    private static final String SCRAM = "SCRAM-SHA-512";
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 30;
    private static final int KILLED = 128 + 9;

    @AutoClose
    private SecuredKafka prod;

    @AutoClose
    private KagamiCluster nodes;

    private SecuredCluster dr;

    @Test
    void theLastNodeFailsOverServesTheOldClientsAndGrowsBack() throws Exception {
        mirrorFromASecuredSource();
        prod.process().kill(1);
        nodes.node(1).kill9();
        assertThat(step(RECOVER + " --yes").exitCode())
                .as("while the quorum responds")
                .isEqualTo(1);
        nodes.wipe(2);
        nodes.node(3).kill9();

        step(RECOVER).ok();
        killTheRecoveryAtEachFsync();
        step(RECOVER + " --yes").ok();
        nodes.node(1).start();
        step("kagami mirrors failover prod --topics all").ok();

        assertRecoveredStateIsUsable();
        assertAnOldNodeExitsWithItsData();
        growBack();
    }

    private void mirrorFromASecuredSource() throws Exception {
        prod = new SecuredKafka("lost-majority", Sources.NEWEST);
        prod.scramListener("SASL_SSL");
        prod.start();
        Fill.create(prod.plaintext(), ORDERS, PARTITIONS, Map.of());
        Fill.create(prod.plaintext(), INVOICES, 1, Map.of());
        TestAcls.create(
                prod.admin(),
                "ALLOW mirror DESCRIBE CLUSTER kafka-cluster",
                "ALLOW mirror READ TOPIC *",
                "ALLOW mirror DESCRIBE_CONFIGS TOPIC *",
                "ALLOW mirror DESCRIBE GROUP *",
                "ALLOW app ALL TOPIC orders",
                "ALLOW app READ GROUP billing");
        ClientProperties app = prod.scramClient("SASL_SSL", "app");
        produce(app, ORDERS);
        consume(app, RECORDS);
        produce(app, ORDERS);

        startDestination();
        Path mirror = prod.scramClient("SASL_SSL", "mirror")
                .with("topics.include", ".*")
                .with("groups.sync.interval.ms", "1000")
                .write(prod.dir());
        asAdmin("mirrors create prod --mirror-config " + mirror).ok();
        Eventually.mirrored(SOON, prod.plaintext(), nodes.bootstrap(), List.of(ORDERS, INVOICES));
        Eventually.succeeds(SOON, () -> assertThat(Fill.get(
                        nodes.admin().listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata()))
                .hasSize(PARTITIONS));
        Eventually.succeeds(
                SOON, () -> assertThat(asAdmin("acls --list").ok().out()).contains("billing", ORDERS));
        asAdmin("mirrors failover prod --topics invoices").ok();
        Eventually.succeeds(SOON, () -> assertThat(receipts(INVOICES)).hasSize(1));
        nodes.awaitInSync();
        nodes.assertReplicasIdentical();
    }

    private void startDestination() throws Exception {
        Path key = Files.writeString(
                prod.dir().resolve("mirror-secrets.key"), Base64.getEncoder().encodeToString(new byte[32]));
        dr = SecuredCluster.stopped(
                "lost-majority-dr",
                prod.ca(),
                Map.of(
                        "process.roles", KagamiCluster.BROKER_AND_CONTROLLER,
                        "super.users", "User:node;User:admin;User:ANONYMOUS",
                        "sasl.enabled.mechanisms", "PLAIN," + SCRAM,
                        "default.replication.factor", "3",
                        "min.insync.replicas", "2",
                        "offsets.topic.num.partitions", "3",
                        "mirror.secrets.key.file", key.toString(),
                        "mirror.metadata.refresh.interval.ms", "5000",
                        "broker.session.timeout.ms", "18000"));
        nodes = dr.nodes();
        nodes.ids().forEach(id -> nodes.node(id)
                .configure("metadata.log.dir", nodes.metadataDirectory(id).toString()));
        nodes.start();
        nodes.awaitBrokers();
        Fill.get(nodes.admin()
                .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        "app", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), Canary.password("app"))))
                .all());
    }

    /** Each attempt continues from what the last one left, and gets one fsync further. */
    private void killTheRecoveryAtEachFsync() {
        if (!Cli.works("strace", "-V")) {
            Announce.skipped("kills during a recovery", "strace is not installed");
            return;
        }
        int kills = 0;
        while (recoverUntilFsync(kills + 1).exitCode() == KILLED) {
            kills++;
        }
        assertThat(kills).as("killed recoveries").isGreaterThan(1);
    }

    private Cli.Result recoverUntilFsync(int fsync) {
        List<String> arguments =
                new ArrayList<>(List.of("-f", "-qq", "-o", "/dev/null", "-e", "trace=fsync,fdatasync"));
        arguments.addAll(List.of("-e", "inject=fsync,fdatasync:signal=KILL:when=" + fsync));
        arguments.add(Checkout.distribution().resolve("bin/kagami").toString());
        arguments.addAll(List.of(
                "storage", "recover", "--config", nodes.node(1).configFile().toString(), "--yes"));
        return Cli.run("strace", arguments, Map.of("KAGAMI_CDS", "off"), SOON.toSeconds());
    }

    private void assertRecoveredStateIsUsable() throws IOException {
        produce(app(), ORDERS);
        consume(app(), 2 * RECORDS);
        assertThatThrownBy(() -> produce(app(), INVOICES)).isInstanceOf(TopicAuthorizationException.class);
        assertThat(receipts(INVOICES)).hasSize(1);
        assertThat(receipts(ORDERS)).hasSize(1);
        assertThat(step("kagami ledger --mirror prod").ok().out()).contains("QUORUM_RECOVERED");
        assertThat(nodes.node(1).http("/metrics").body()).contains("kind=\"QUORUM_RECOVERED\"");
    }

    private void assertAnOldNodeExitsWithItsData() throws IOException {
        Path log = nodes.node(3).data().resolve(ORDERS + "-0");
        String before = KagamiCluster.content(log);
        nodes.node(3).spawn();
        assertThat(nodes.node(3).awaitExit()).isEqualTo(1);
        assertThat(KagamiCluster.content(log)).isEqualTo(before);
        nodes.wipe(3);
    }

    private void growBack() throws Exception {
        nodes.start();
        try (KafkaTools tools = new KafkaTools(Sources.NEWEST)) {
            for (int id : List.of(2, 3)) {
                Path copy = Files.writeString(
                        nodes.node(id).dir().resolve("add-controller.properties"),
                        Checkout.read(nodes.node(id).configFile())
                                + "\nsecurity.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n");
                List<String> arguments = List.of(
                        "--bootstrap-server",
                        dr.addresses().get(1),
                        "--command-config",
                        copy.toString(),
                        "add-controller");
                KafkaTools.Result added = tools.run("org.apache.kafka.tools.MetadataQuorumCommand", arguments, "");
                assertThat(added.exitCode()).as("%s", added).isZero();
            }
        }
        for (TopicPartition partition : List.of(
                new TopicPartition(ORDERS, 0),
                new TopicPartition(ORDERS, 1),
                new TopicPartition(ORDERS, 2),
                new TopicPartition(INVOICES, 0))) {
            Fill.get(nodes.admin()
                    .alterPartitionReassignments(
                            Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(1, 2, 3)))))
                    .all());
        }
        Eventually.succeeds(
                SOON,
                () -> assertThat(nodes.node(1).http("/health/ready").body()).doesNotContain("one replica"));
        nodes.awaitInSync();
        nodes.assertReplicasIdentical();
        assertThat(nodes.voters()).containsOnlyKeys(1, 2, 3);

        nodes.node(1).sigterm();
        produce(app(), ORDERS);
        consume(app(), RECORDS);
        try (Operator operator = new Operator(dr.client("admin", 2))) {
            assertThat(operator.receipts(ORDERS)).hasSize(1);
        }
    }

    private ClientProperties app() {
        return dr.tls().sasl(SCRAM, Jaas.password(Jaas.SCRAM, "app", Canary.password("app")));
    }

    private List<Map<String, Object>> receipts(String topic) {
        try (Operator operator = new Operator(dr.client("admin", 1))) {
            return operator.receipts(topic);
        }
    }

    /** Runs a line of the guide on node 1. */
    private Cli.Result step(String line) throws IOException {
        assertThat(GUIDES).flatMap(page -> new Guide(page).commands()).contains(line);
        String command = line.substring("kagami ".length());
        return line.startsWith(RECOVER)
                ? Cli.kagami(command.replace(
                                "kagami.properties", nodes.node(1).configFile().toString())
                        .split(" "))
                : asAdmin(command);
    }

    private Cli.Result asAdmin(String command) throws IOException {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.add("--command-config");
        words.add(dr.client("admin", 1).write(prod.dir()).toString());
        return Cli.kagami(words.toArray(String[]::new));
    }

    private static void produce(ClientProperties app, String topic) {
        try (var producer = Fill.producer(app.address(), app.configs())) {
            IntStream.range(0, RECORDS)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, Fill.bytes("v"))))
                    .toList()
                    .forEach(Fill::get);
        }
    }

    /** The group must find exactly this many records after its committed offsets. */
    private static void consume(ClientProperties app, int expected) {
        List<Long> offsets = new ArrayList<>();
        try (var consumer =
                Reading.consumer(app.address(), app.with("group.id", "billing").configs())) {
            consumer.subscribe(List.of(ORDERS));
            Eventually.within(SOON).until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= expected;
            });
            consumer.commitSync();
            assertThat(offsets).hasSize(expected);
            consumer.endOffsets(consumer.assignment())
                    .forEach((partition, end) ->
                            assertThat(consumer.position(partition)).isBetween(end - 1, end));
        }
    }
}
