package io.kagami.it.security;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.MirrorHealth;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Follows the migration and disaster recovery guides from a secured Kafka to three secured nodes, dr, and on to three more, primary. Commands, mirrors and
 * the application use SASL_SSL, and the application has only the ACLs that the mirrors sync. The test compares logs through the PLAINTEXT listeners.
 */
@FullTier
class SecuredClusterGuidesIT {
    private static final String MIGRATION = "docs/mirror/migrate.md";
    private static final String DISASTER = "docs/mirror/failover-runbook.md";
    private static final String FAILBACK = "docs/mirror/failback.md";
    private static final String ORDERS = "orders";
    private static final String INVOICES = "invoices";
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 30;
    private static final int THROTTLE_BYTES_PER_SECOND = 300_000;
    private static final int BACKLOG_RECORD_BYTES = 20_000;
    private static final int BACKLOG_RECORDS = 600;

    private final Map<String, List<String>> produced = new HashMap<>();
    private final Map<String, List<String>> consumed = new HashMap<>();

    @AutoClose
    private SecuredKafka prod;

    private ClientProperties appOnProd;

    @Test
    void topicsMigrateFailOverAndFailBack() throws Exception {
        startSource();
        SecuredCluster dr = cluster("guides-dr");
        SecuredCluster primary = cluster("guides-primary");
        try (KagamiCluster drNodes = dr.nodes();
                KagamiCluster primaryNodes = primary.nodes()) {
            drNodes.start();
            drNodes.awaitBrokers();
            createMirrorOnceAllNodesHaveTheKey(dr);
            migrate(dr);

            primaryNodes.ids().forEach(id -> writeKey(primary, id, 3));
            primaryNodes.start();
            primaryNodes.awaitBrokers();
            chain(dr, primary);
            failOver(dr);
            failBack(dr, primary);
            makeStandbyAgain(dr, primary);

            for (KagamiCluster nodes : List.of(drNodes, primaryNodes)) {
                assertThat(nodes.partitions(ORDERS))
                        .allMatch(partition -> partition.replicas().size() == 3);
                nodes.assertReplicasIdentical();
                for (int id : nodes.ids()) {
                    assertThat(Canary.findIn(nodes.node(id).log())).isEmpty();
                }
            }
        }
    }

    private void startSource() throws Exception {
        prod = new SecuredKafka("cluster-guides", Sources.NEWEST);
        prod.scramListener("SASL_SSL");
        prod.start();
        for (String topic : List.of(ORDERS, INVOICES)) {
            Fill.create(prod.plaintext(), topic, PARTITIONS, Map.of());
            produced.put(topic, new ArrayList<>());
            consumed.put(topic, new ArrayList<>());
        }
        TestAcls.create(
                prod.admin(),
                "ALLOW mirror DESCRIBE CLUSTER kafka-cluster",
                "ALLOW mirror READ TOPIC *",
                "ALLOW mirror DESCRIBE_CONFIGS TOPIC *",
                "ALLOW mirror DESCRIBE GROUP *",
                "ALLOW app ALL TOPIC orders",
                "ALLOW app ALL TOPIC invoices",
                "ALLOW app READ GROUP billing");
        appOnProd = prod.scramClient("SASL_SSL", "app");
    }

    private SecuredCluster cluster(String name) throws Exception {
        SecuredCluster cluster = SecuredCluster.stopped(
                name,
                prod.ca(),
                Map.of(
                        "super.users", "User:node;User:admin;User:ANONYMOUS",
                        "default.replication.factor", "3",
                        "min.insync.replicas", "2",
                        "mirror.metadata.refresh.interval.ms", "5000",
                        // Six nodes share the machine, and a false alarm would move leaders during a step.
                        "broker.session.timeout.ms", "9000"));
        for (int id : cluster.nodes().ids()) {
            cluster.nodes()
                    .node(id)
                    .configure("mirror.secrets.key.file", keyFile(cluster, id).toString());
        }
        return cluster;
    }

    private static Path keyFile(SecuredCluster cluster, int node) {
        return cluster.nodes().node(node).dir().resolve("mirror-secrets.key");
    }

    private static void writeKey(SecuredCluster cluster, int node, long seed) {
        byte[] key = new byte[32];
        new Random(seed).nextBytes(key);
        try {
            Files.writeString(keyFile(cluster, node), Base64.getEncoder().encodeToString(key) + "\n");
        } catch (IOException e) {
            throw new AssertionError("cannot write the key of node " + node, e);
        }
    }

    private void createMirrorOnceAllNodesHaveTheKey(SecuredCluster dr) throws Exception {
        ClientProperties config = prod.scramClient("SASL_SSL", "mirror")
                .with("groups.sync.interval.ms", "1000")
                .with("throttle.rate", Integer.toString(THROTTLE_BYTES_PER_SECOND));
        Cli.Result refused = create(dr, "prod", config);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).contains("mirror.secrets.key.file", "openssl rand -base64 32", "every node");
        dr.nodes().ids().forEach(id -> assertThat(keyFile(dr, id)).doesNotExist());

        writeKey(dr, 1, 1);
        writeKey(dr, 2, 1);
        writeKey(dr, 3, 2);
        create(dr, "prod", config).ok();
        try (Operator operator = new Operator(dr.client("admin", 1))) {
            // The mirror has no topics yet, so node 3 leads none of its partitions.
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(operator.describe("prod").sourceStatus())
                            .contains("of node 3 does not have the key")
                            .doesNotContain("of node 1", "of node 2"));
            writeKey(dr, 3, 1);
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(operator.describe("prod").health())
                            .matches(MirrorHealth::isConnected)
                            .asString()
                            .doesNotContain("key file"));
        }
        Announce.say("the key file is the same on all nodes");
    }

    private void migrate(SecuredCluster dr) throws IOException {
        produce(appOnProd, INVOICES, BACKLOG_RECORDS, BACKLOG_RECORD_BYTES);
        consumeAll(appOnProd, INVOICES);
        long began = System.nanoTime();
        step(MIGRATION, "kagami mirrors start prod --topics orders", dr, ORDERS, INVOICES)
                .ok();
        Eventually.mirrored(SOON.multipliedBy(2), prod.plaintext(), dr.nodes().bootstrap(), List.of(INVOICES));
        double bytesPerSecond = 1e9 * BACKLOG_RECORDS * BACKLOG_RECORD_BYTES / (System.nanoTime() - began);
        Announce.say("throttled copy: " + Math.round(bytesPerSecond) + " bytes per second");
        assertThat(dr.nodes().partitions(INVOICES))
                .extracting(partition -> partition.leader().id())
                .containsExactlyInAnyOrder(1, 2, 3);
        assertThat(bytesPerSecond).as("the rate of all three leaders").isLessThan(1.3 * THROTTLE_BYTES_PER_SECOND);
        assertThat(step(MIGRATION, "kagami mirrors describe prod", dr)
                        .ok()
                        .out()
                        .lines()
                        .filter(line -> line.matches("prod +invoices .* 0 +MIRRORING")))
                .hasSize(PARTITIONS);

        produce(appOnProd, INVOICES, RECORDS, 10);
        String stop = "kagami mirrors drain prod --topics orders";
        step(MIGRATION, stop + " --dry-run", dr, ORDERS, INVOICES).ok();
        assertThat(step(MIGRATION, stop + " --timeout 5m", dr, ORDERS, INVOICES)
                        .ok()
                        .out())
                .contains("drained");
        produce(dr.client("app"), INVOICES, RECORDS, 10);
        consumeAll(dr.client("app"), INVOICES);
        Announce.say("migrated");
    }

    /** Records and group offsets flow from prod through dr to primary. */
    private void chain(SecuredCluster dr, SecuredCluster primary) throws IOException {
        produce(appOnProd, ORDERS, RECORDS, 10);
        step(MIGRATION, "kagami mirrors start prod --topics orders", dr).ok();
        create(primary, "dr", dr.client("admin").with("groups.sync.interval.ms", "1000"))
                .ok();
        step(FAILBACK, "kagami mirrors start dr --topics orders", primary).ok();
        consumeAll(appOnProd, ORDERS);
        produce(appOnProd, ORDERS, RECORDS, 10);
        assertMirrored(prod.plaintext(), primary);
        Map<TopicPartition, Long> committed = committed(prod.admin());
        assertThat(committed).hasSize(PARTITIONS);
        Eventually.succeeds(
                SOON, () -> assertThat(committed(primary.nodes().admin())).isEqualTo(committed));
        Announce.say("the chain works");
    }

    /** The source and one node of dr are lost at the same time. */
    private void failOver(SecuredCluster dr) throws IOException {
        prod.process().kill(1);
        dr.nodes().node(3).kill9();
        assertThat(step(DISASTER, "kagami mirrors failover prod --topics all", dr, "all", ORDERS)
                        .ok()
                        .out())
                .contains("Stopped 1 topic");
        assertThat(step(DISASTER, "kagami mirrors receipt prod", dr).ok().out()).contains(ORDERS, INVOICES);
        produce(dr.client("app"), ORDERS, RECORDS, 10);
        consumeAll(dr.client("app"), ORDERS);
        dr.nodes().start();
        dr.nodes().awaitInSync();
        Announce.say("failed over");
    }

    private void failBack(SecuredCluster dr, SecuredCluster primary) throws IOException {
        produce(dr.client("app"), ORDERS, RECORDS, 10);
        assertMirrored(dr.nodes().bootstrap(), primary);
        step(FAILBACK, "kagami mirrors drain dr --topics orders", primary).ok();
        produce(primary.client("app"), ORDERS, RECORDS, 10);
        consumeAll(primary.client("app"), ORDERS);
        Announce.say("failed back");
    }

    /** A producer has missed the failback, so all three replicas at dr have records that must be truncated. */
    private void makeStandbyAgain(SecuredCluster dr, SecuredCluster primary) throws IOException {
        send(dr.client("app"), ORDERS, List.of("stray-0", "stray-1", "stray-2"), 10);
        create(dr, "back", primary.client("admin")).ok();
        String start = "kagami mirrors start back --topics orders";
        Cli.Result refused = step(FAILBACK, start, dr);
        assertThat(refused.exitCode()).as("%s", refused).isEqualTo(1);
        assertThat(refused.err()).contains("destination records would be truncated");
        step(FAILBACK, start + " --truncate-local", dr).ok();
        assertMirrored(primary.nodes().bootstrap(), dr);
        assertThat(step(FAILBACK, "kagami ledger --mirror back", dr).ok().out()).contains("FAILBACK_CUT");
        step(MIGRATION, "kagami mirrors delete prod", dr).ok();
        try (Operator operator = new Operator(dr.client("admin", 2))) {
            assertThat(operator.receipts(INVOICES)).hasSize(1);
        }
        assertThatThrownBy(() -> send(dr.client("app"), ORDERS, List.of("late"), 10))
                .hasMessageContaining("back");
    }

    private static void assertMirrored(String source, SecuredCluster destination) {
        Eventually.mirrored(SOON, source, destination.nodes().bootstrap(), List.of(ORDERS));
        RawComparer.assertIdentical(source, destination.nodes().bootstrap(), ORDERS);
    }

    private Cli.Result create(SecuredCluster at, String mirror, ClientProperties source) throws IOException {
        String line = "kagami mirrors create prod --mirror-config prod.properties";
        String file = source.write(prod.dir()).toString();
        return step("docs/mirror/set-up.md", line, at, "prod", mirror, "prod.properties", file);
    }

    /** Runs a line of a guide through node 1 as an administrator. The replacements are pairs of a word and its substitute. */
    private Cli.Result step(String guide, String line, SecuredCluster at, String... replacements) throws IOException {
        assertThat(new Guide(guide).commands()).as(guide).contains(line);
        List<String> words = new ArrayList<>(List.of(line.split(" ")));
        words.remove(0);
        for (int i = 0; i < replacements.length; i += 2) {
            words.set(words.indexOf(replacements[i]), replacements[i + 1]);
        }
        words.add("--command-config");
        words.add(at.client("admin", 1).write(prod.dir()).toString());
        return Cli.kagami(words.toArray(String[]::new));
    }

    private void produce(ClientProperties app, String topic, int records, int valueBytes) {
        List<String> all = produced.get(topic);
        List<String> keys = IntStream.range(all.size(), all.size() + records)
                .mapToObj(i -> "key-" + i)
                .toList();
        send(app, topic, keys, valueBytes);
        all.addAll(keys);
    }

    private static void send(ClientProperties app, String topic, List<String> keys, int valueBytes) {
        try (var producer = Fill.producer(app.address(), app.configs())) {
            IntStream.range(0, keys.size())
                    .mapToObj(i -> producer.send(
                            new ProducerRecord<>(topic, i % PARTITIONS, Fill.bytes(keys.get(i)), new byte[valueBytes])))
                    .toList()
                    .forEach(Fill::get);
        }
    }

    /** Over all clusters, the group must read each record exactly once. */
    private void consumeAll(ClientProperties app, String topic) {
        List<String> keys = consumed.get(topic);
        try (var consumer =
                Reading.consumer(app.address(), app.with("group.id", "billing").configs())) {
            consumer.subscribe(List.of(topic));
            Eventually.within(SOON).until(() -> {
                consumer.poll(Duration.ofMillis(200))
                        .forEach(record -> keys.add(new String(record.key(), StandardCharsets.UTF_8)));
                return keys.size() >= produced.get(topic).size();
            });
            consumer.commitSync();
        }
        assertThat(keys).containsExactlyInAnyOrderElementsOf(produced.get(topic));
    }

    private static Map<TopicPartition, Long> committed(Admin admin) {
        Map<TopicPartition, OffsetAndMetadata> all =
                Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata());
        Map<TopicPartition, Long> offsets = new HashMap<>();
        all.forEach((partition, commit) -> {
            if (partition.topic().equals(ORDERS)) {
                offsets.put(partition, commit.offset());
            }
        });
        return offsets;
    }
}
