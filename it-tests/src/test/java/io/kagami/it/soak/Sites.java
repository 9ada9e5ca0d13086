package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Two Kafka clusters of one broker, three Kagami nodes and a bucket. Production and its mirror log in with SCRAM over TLS. */
final class Sites implements AutoCloseable {
    /** The settings that differ from the defaults, besides addresses and security. */
    static final Map<String, String> NODE_SETTINGS = Map.of(
            "remote.log.storage.system.enable", "true",
            "log.local.retention.ms", "10000",
            "bucket.history.ms", "600000");

    static final Map<String, String> MIRROR_SETTINGS = Map.of(
            "topics.include", ".*", "topics.exclude", "__.*," + Role.DEPOT.topic, "topics.offload", Role.TRACKER.topic);

    private static final String LISTENER = "SASL_SSL";
    private static final String APPLICATION_WRITES = "ALLOW app WRITE TOPIC *";

    final SecuredKafka kafka = new SecuredKafka("soak", Sources.NEWEST);
    final KagamiCluster nodes;
    /** The applications' client configs. */
    final ClientProperties onKafka;

    final ClientProperties onKagami;

    /** The login of the mirror and of moves on the first Kafka. */
    final ClientProperties asKagami;

    /** The second Kafka is the source of the prefixed mirror, and the target of moves. */
    final ClientProperties onSecond;

    final Admin secondAdmin;

    private final ForkedKafka second;
    private final S3Server s3 = S3Server.s3Proxy("bucket");
    /** A recovered node has these settings too. */
    private final Map<String, String> common = new HashMap<>(s3.newBucket("standby"));

    Sites() throws Exception {
        Path key = Files.writeString(
                Checkout.scratch().resolve("secrets.key"), Base64.getEncoder().encodeToString(new byte[32]));
        common.put("mirror.secrets.key.file", key.toString());
        common.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
        Map<String, String> config = new HashMap<>(common);
        config.putAll(NODE_SETTINGS);
        nodes = SecuredCluster.stopped("node", kafka.ca(), config).nodes();
        nodes.ids().forEach(id -> nodes.node(id).asShipped().spawn());

        kafka.scramListener(LISTENER);
        kafka.configure(Map.of("log.retention.check.interval.ms", "1000"));
        kafka.start();
        second = ForkedKafka.start(new ForkedKafka.Options(
                Sources.NEWEST, 1, TestDirs.fresh("source-second"), Sources.PROPERTIES, "384m"));
        onSecond = ClientProperties.of("bootstrap.servers", second.bootstrap());
        secondAdmin = Admin.create(onSecond.configs());
        TestAcls.create(
                kafka.admin(),
                APPLICATION_WRITES,
                "ALLOW app READ TOPIC *",
                "ALLOW app READ GROUP *",
                "ALLOW app WRITE TRANSACTIONAL_ID *",
                "ALLOW kagami ALL TOPIC *",
                "ALLOW kagami ALL GROUP *",
                "ALLOW kagami ALTER CLUSTER kafka-cluster",
                "ALLOW kagami DESCRIBE_CONFIGS CLUSTER kafka-cluster");
        configure(
                kafka.admin(),
                new ConfigResource(ConfigResource.Type.GROUP, Role.WORKERS.id()),
                "share.auto.offset.reset",
                "earliest");
        onKafka = kafka.scramClient(LISTENER, "app");
        asKagami = kafka.scramClient(LISTENER, "kagami");
        onKagami = onKafka.with("bootstrap.servers", nodes.client().address());
        nodes.ids().forEach(id -> nodes.node(id).awaitReady());
        nodes.awaitBrokers();
    }

    Path mirrorFile() throws Exception {
        return asKagami.with(MIRROR_SETTINGS).write(kafka.dir());
    }

    /** Configures a single node with empty directories. */
    KagamiProcess emptyNode(String name, String address) throws Exception {
        KagamiProcess node = KagamiProcess.stopped(name, SecuredCluster.nodeConfig(kafka.ca()))
                .asShipped();
        common.forEach(node::configure);
        node.configure("listeners", "PLAINTEXT://" + node.bootstrap() + ",SASL_SSL://" + address);
        return node;
    }

    void awaitPointAfter(long timeMs) {
        try (BucketView bucket = new BucketView(s3.settings("standby"))) {
            bucket.awaitPointAfter(timeMs);
        }
    }

    void allowWritesOnKafka(boolean allowed) {
        if (allowed) {
            TestAcls.create(kafka.admin(), APPLICATION_WRITES);
        } else {
            TestAcls.delete(kafka.admin(), APPLICATION_WRITES);
        }
        kafka.awaitMetadata();
    }

    static void configure(Admin admin, ConfigResource resource, String key, String value) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        Fill.get(
                admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
    }

    static Map<TopicPartition, Long> committed(Admin admin, String group) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
        return offsets;
    }

    /** Waits until the sessions and transactions of stopped applications have ended. */
    static void awaitUnused(Admin admin) {
        Eventually.within(Commands.PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .untilAsserted(() -> {
                    assertThat(Fill.get(admin.listGroups().all()))
                            .isNotEmpty()
                            .allMatch(group -> group.groupState().orElseThrow() == GroupState.EMPTY);
                    assertThat(Fill.get(admin.listTransactions().all()))
                            .noneMatch(transaction -> transaction.state() == TransactionState.ONGOING);
                });
    }

    /** Fails if a node has logged a leak or an uncaught exception. */
    @Override
    public void close() {
        try (s3;
                kafka;
                second;
                secondAdmin) {
            nodes.close();
        }
    }

    void deleteData() throws IOException {
        nodes.ids().forEach(nodes::wipe);
        TestDirs.remove(kafka.process().dataOf(1));
        TestDirs.remove(second.dataOf(1));
    }
}
