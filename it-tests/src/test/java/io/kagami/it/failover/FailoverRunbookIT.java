package io.kagami.it.failover;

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
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.MirrorHealth;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * A shell runs the commands of the failover runbook against three secured nodes, with the source dead and the disk of node 3 below its floor.
 * {@code LostMajorityIT} runs the section on a lost majority.
 */
@FullTier
class FailoverRunbookIT {
    private static final Guide RUNBOOK = new Guide("docs/mirror/failover-runbook.md");
    private static final Guide PROBLEMS = new Guide("docs/mirror/failover-problems.md");
    private static final List<String> TOPICS = List.of("orders", "logs");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String SCRAM = "SCRAM-SHA-512";
    private static final int PARTITIONS = 3;

    private final Path dir = TestDirs.fresh("runbook");

    @AutoClose
    private SecuredKafka prod;

    @AutoClose
    private KagamiCluster nodes;

    private SecuredCluster dr;

    @Test
    void anOperatorFailsOverWithAFullDiskAndUndoesIt() throws Exception {
        startSource();
        startStandby();
        prepareShell();
        fillDiskOfNode3();
        prod.process().kill(1);

        assertThat(follow("1. Connect")).contains("prod");
        assertThat(follow("2. Assess")).contains("SOURCE", "DISK");
        assertThat(run("kagami groups reset-offsets --group billing --all-topics --to-latest --dry-run"))
                .contains("Warning: orders-0: the mirror's offset sync");
        follow("4. Fail over");
        assertThat(follow("5. Read the receipt")).contains(TOPICS).contains("RECORDS-BEHIND");
        follow(PROBLEMS, "A client is denied");
        long gapEnd = Eventually.ends(nodes.bootstrap(), TOPICS).get(ORDERS.toString());
        assertThat(gapEnd).isGreaterThan(1_000);
        writeAsApplication();
        assertThat(committedOffset()).as("the group had read everything").isEqualTo(gapEnd);
        assertThat(follow("6. Move the applications")).contains("billing").doesNotContain("Warning:");
        assertThat(committedOffset()).isZero();
        assertThat(nodes.partitions("refunds")).hasSize(6);

        follow(PROBLEMS, "A disk is full");
        nodes.awaitInSync();

        prod.process().resume(1);
        Eventually.succeeds(SOON, () -> assertThat(health()).matches(MirrorHealth::isConnected));
        follow("False alarm");
        RawComparer.assertIdentical(prod.plaintext(), nodes.bootstrap(), ORDERS.topic());
        assertThatThrownBy(this::writeAsApplication).isInstanceOf(InvalidRequestException.class);

        prod.process().kill(1);
        setBrokerConfig("", "min.insync.replicas", "3");
        nodes.node(3).sigterm();
        follow(PROBLEMS, "A node is down");
        follow("4. Fail over");
        writeAsApplication();
    }

    private void startSource() throws Exception {
        prod = new SecuredKafka("runbook-prod", Sources.NEWEST);
        prod.scramListener("SASL_SSL");
        prod.start();
        TOPICS.forEach(topic -> Fill.create(prod.plaintext(), topic, PARTITIONS, Map.of()));
        write(ClientProperties.of("bootstrap.servers", prod.plaintext()));
        TestAcls.create(prod.admin(), "ALLOW app WRITE TOPIC orders");
        Fill.get(prod.admin()
                .alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(1)))
                .all());
    }

    private void startStandby() throws Exception {
        dr = SecuredCluster.stopped(
                "runbook-dr",
                prod.ca(),
                Map.of(
                        "super.users", "User:node;User:admin;User:ANONYMOUS",
                        "sasl.enabled.mechanisms", "PLAIN," + SCRAM,
                        "default.replication.factor", "3",
                        "min.insync.replicas", "2",
                        "offsets.topic.num.partitions", "3",
                        "mirror.state.topic.num.partitions", "3",
                        "mirror.metadata.refresh.interval.ms", "5000",
                        "broker.session.timeout.ms", "18000"));
        nodes = dr.nodes();
        nodes.start();
        nodes.awaitBrokers();
        Fill.get(nodes.admin()
                .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        "admin",
                        new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
                        Canary.password("admin"))))
                .all());
        nodes.node(1).createMirror("prod", prod.plaintext());
        nodes.node(1).startTopics("prod", "all");
        Eventually.mirrored(SOON, prod.plaintext(), nodes.bootstrap(), TOPICS);
        Eventually.succeeds(SOON, () -> assertThat(committedOffset()).isEqualTo(1));
        nodes.awaitInSync();
    }

    private void prepareShell() throws Exception {
        Files.writeString(dir.resolve("ca.pem"), prod.ca().root().certificatePem());
        Files.write(
                dir.resolve("dr.properties"),
                RUNBOOK.code("1. Connect", "properties").stream()
                        .map(line -> line.replace("PASSWORD", Canary.password("admin")))
                        .toList());
        Files.writeString(dir.resolve("app.password"), Canary.password("app"));
    }

    /** Raises the floor above the size of any disk. */
    private void fillDiskOfNode3() {
        setBrokerConfig("3", "log.disk.min.free.bytes", Long.toString(1L << 60));
        Eventually.succeeds(SOON, () -> assertThat(nodes.partitions(ORDERS.topic()))
                .noneMatch(partition -> partition.leader().id() == 3));
    }

    /** @param node empty for all */
    private void setBrokerConfig(String node, String key, String value) {
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        Fill.get(nodes.admin()
                .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, node), List.of(set)))
                .all());
    }

    /** Runs the commands of a section, each in a new shell with the variables that step 1 exports, and returns what they printed. */
    private String follow(String section) {
        return follow(RUNBOOK, section);
    }

    private String follow(Guide page, String section) {
        return run(page.code(section, "sh").toArray(String[]::new));
    }

    private String run(String... commands) {
        Map<String, String> environment =
                Map.of("PATH", Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH"));
        List<String> exports = RUNBOOK.code("1. Connect", "sh").stream()
                .filter(line -> line.startsWith("export "))
                .toList();
        StringBuilder printed = new StringBuilder();
        for (String command : commands) {
            String script = "cd \"$0\"\n" + String.join("\n", exports) + "\n" + command;
            List<String> arguments = List.of("-ec", withAddresses(script), dir.toString());
            Cli.Result result = Cli.run("sh", arguments, environment, 240);
            Announce.say(command + "\n" + result.out() + result.err());
            assertThat(result.exitCode())
                    .as("%s: %s", command, result)
                    .isEqualTo(command.endsWith("# exits with 1") ? 1 : 0);
            printed.append(result.out()).append(result.err());
        }
        return printed.toString();
    }

    private String withAddresses(String line) {
        String replaced = line;
        for (int id : nodes.ids()) {
            replaced = replaced.replace("dr-" + id + ":9092", dr.addresses().get(id));
        }
        return replaced;
    }

    private MirrorHealth health() {
        try (Operator operator = new Operator(dr.client("admin", 1))) {
            return operator.describe("prod").health();
        }
    }

    private long committedOffset() {
        Map<TopicPartition, OffsetAndMetadata> offsets =
                Fill.get(nodes.admin().listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata());
        assertThat(offsets).containsKey(ORDERS);
        return offsets.get(ORDERS).offset();
    }

    private void writeAsApplication() {
        write(dr.tls().sasl(SCRAM, Jaas.password(Jaas.SCRAM, "app", Canary.password("app"))));
    }

    private static void write(ClientProperties client) {
        try (var producer = Fill.producer(client.address(), client.configs())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                Fill.get(producer.send(new ProducerRecord<>(ORDERS.topic(), partition, null, Fill.bytes("order"))));
            }
        }
    }
}
