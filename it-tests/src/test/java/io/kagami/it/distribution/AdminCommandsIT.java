package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The administrative commands against real brokers, with the connection in environment variables. */
class AdminCommandsIT {
    private final Map<String, String> environment = new HashMap<>();

    private Cli.Result kagami(String line, String... more) {
        return Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toList(),
                environment,
                60);
    }

    @Test
    @FullTier
    void aCreatedUserLogsInUntilItIsDeleted(@TempDir Path dir) throws IOException {
        String plain = "127.0.0.1:" + Ports.free();
        String sasl = "127.0.0.1:" + Ports.free();
        Path password = Files.writeString(dir.resolve("password"), "hunter 2\r\n");
        Path login = Files.writeString(
                dir.resolve("app.properties"),
                """
                bootstrap.servers=%s
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=SCRAM-SHA-512
                sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="hunter 2";
                """
                        .formatted(sasl));
        EmbeddedBroker broker = new EmbeddedBroker(
                "users",
                "listeners=PLAINTEXT://" + plain + ",SASL_PLAINTEXT://" + sasl,
                "sasl.enabled.mechanisms=SCRAM-SHA-512");
        try (broker) {
            kagami("users create app --bootstrap-server " + plain, "--password-file", password.toString())
                    .ok();
            environment.put("KAGAMI_COMMAND_CONFIG", login.toString());
            assertThat(kagami("users list").ok().out()).containsPattern("app +SCRAM-SHA-512");
            kagami("users delete app").ok();
            assertThat(kagami("users list").exitCode()).isEqualTo(1);
        }
    }

    @Test
    void aTopicIsCreatedOnceAndOnlyGrows() throws IOException {
        try (EmbeddedBroker broker = new EmbeddedBroker("create-topic");
                Admin admin = Fill.admin(broker.bootstrap())) {
            environment.put("KAGAMI_BOOTSTRAP_SERVER", broker.bootstrap());
            String create = "topics create --topic t --partitions 2 --config cleanup.policy=compact,delete";
            assertThat(kagami(create + " --replication-factor 2").err()).contains("INVALID_REPLICATION_FACTOR");
            kagami(create).ok();
            assertThat(kagami(create).err()).contains("TOPIC_ALREADY_EXISTS");
            assertThat(kagami("configs describe --topic t").ok().out()).contains("compact,delete");
            assertThat(kagami("topics alter --topic t --partitions 1").exitCode())
                    .isEqualTo(1);
            assertThat(kagami("topics alter --topic t --partitions 3 --json")
                            .ok()
                            .out())
                    .containsPattern("\"partitions\": ?3");
            assertThat(Fill.get(admin.describeTopics(List.of("t")).allTopicNames())
                            .get("t")
                            .partitions())
                    .hasSize(3);
        }
    }

    @Test
    @FullTier
    void aTerminalHidesInternalTopicsAndAPipeDoesNot() throws IOException {
        try (EmbeddedBroker broker = new EmbeddedBroker("internal-topics");
                Admin admin = Fill.admin(broker.bootstrap())) {
            Fill.create(broker.bootstrap(), "orders", 1, Map.of());
            Fill.get(admin.alterConsumerGroupOffsets(
                            "g", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                    .all());
            environment.put("KAGAMI_BOOTSTRAP_SERVER", broker.bootstrap());
            assertThat(kagami("topics describe").ok().out()).contains("orders", "__consumer_offsets", "END-OFFSET");
            environment.put("KAGAMI_JVM_OPTS", "-Dkagami.terminal=true");
            Cli.Result terminal = kagami("topics --describe").ok();
            assertThat(terminal.out()).contains("orders").doesNotContain("__");
            assertThat(terminal.err()).containsOnlyOnce("internal topics");
        }
    }

    @Test
    @FullTier
    void anUncleanElectionEndsAnOutageAndAPreferredOneRestoresTheLeader() throws Exception {
        try (KagamiCluster cluster = KagamiCluster.stopped("elect", 1, KagamiCluster.SHORT_SESSIONS)) {
            cluster.join(2, KagamiCluster.BROKER);
            cluster.join(3, KagamiCluster.BROKER);
            cluster.start();
            cluster.awaitBrokers();
            environment.put("KAGAMI_BOOTSTRAP_SERVER", cluster.node(1).bootstrap());
            Fill.get(cluster.admin()
                    .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(2, 3)))
                            .configs(Map.of("min.insync.replicas", "1"))))
                    .all());
            cluster.node(3).kill9();
            Eventually.succeeds(
                    KagamiCluster.SOON,
                    () -> assertThat(cluster.partitions("orders").get(0).isr()).hasSize(1));
            cluster.node(2).kill9();
            cluster.node(3).start();
            cluster.awaitBrokers();

            assertThat(kagami("topics elect --type unclean --dry-run").ok().out())
                    .contains("orders");
            assertThat(kagami("topics elect --type unclean").ok().out()).contains("Elected a leader");
            Eventually.succeeds(KagamiCluster.SOON, () -> assertThat(cluster.leader("orders", 0))
                    .isEqualTo(3));

            cluster.start();
            cluster.awaitInSync();
            kagami("topics elect --type preferred --topic orders --partition 0").ok();
            Eventually.succeeds(KagamiCluster.SOON, () -> assertThat(cluster.leader("orders", 0))
                    .isEqualTo(2));
        }
    }
}
