package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Reading;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Brokers in this JVM reach their floor because it is raised above any disk. {@link DiskFullIT} fills real file systems. */
class SpaceFloorIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final String ABOVE_ANY_DISK = Long.toString(1L << 60);

    private final List<EmbeddedBroker> nodes = new ArrayList<>();
    private EmbeddedBroker source;
    private String bootstrap;
    private Admin admin;
    private Operator operator;

    private void mirrorTo(int count) throws Exception {
        source = new EmbeddedBroker("floor-source");
        List<String> controllers = IntStream.range(0, count)
                .mapToObj(any -> "127.0.0.1:" + Ports.free())
                .toList();
        String voters = IntStream.range(0, count)
                .mapToObj(id -> id + "@" + controllers.get(id))
                .collect(Collectors.joining(","));
        ExecutorService starts = Executors.newFixedThreadPool(count);
        List<Future<EmbeddedBroker>> starting = new ArrayList<>();
        List<String> addresses = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            addresses.add("127.0.0.1:" + Ports.free());
            String name = "floor-" + id;
            String[] config = {
                "node.id=" + id,
                "listeners=PLAINTEXT://" + addresses.get(id) + ",CONTROLLER://" + controllers.get(id),
                "controller.listener.names=CONTROLLER",
                "controller.quorum.voters=" + voters,
                "default.replication.factor=" + count,
                "min.insync.replicas=" + Math.min(2, count),
                "replica.lag.time.max.ms=600000",
                "log.cleaner.enable=false"
            };
            starting.add(starts.submit(() -> new EmbeddedBroker(name, config)));
        }
        starts.shutdown();
        starting.forEach(node -> nodes.add(Fill.get(node)));
        bootstrap = String.join(",", addresses);
        admin = Fill.admin(bootstrap);
        operator = new Operator(addresses.get(0));
        Fill.create(source.bootstrap(), "t", 1, Map.of());
        send(source.bootstrap(), 10);
        operator.create("m", source.bootstrap());
        Eventually.succeeds(SOON, () -> operator.done(PrivateApi.START_MIRROR_TOPICS, "m", "t"));
        awaitEnd(10);
    }

    @AfterEach
    void close() {
        operator.close();
        admin.close();
        // One after the other, the last node would wait for a quorum.
        nodes.parallelStream().forEach(EmbeddedBroker::close);
        source.close();
    }

    private static void send(String to, int records) {
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(to, Map.of("retries", 0, "enable.idempotence", false))) {
            for (int i = 0; i < records; i++) {
                Fill.get(producer.send(new ProducerRecord<>("t", 0, null, new byte[100])));
            }
        }
    }

    /** @param node empty for all */
    private void floor(Object node, String bytes) {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, node.toString());
        AlterConfigOp set =
                new AlterConfigOp(new ConfigEntry("log.disk.min.free.bytes", bytes), AlterConfigOp.OpType.SET);
        Fill.get(admin.incrementalAlterConfigs(Map.of(broker, List.of(set))).all());
    }

    private void awaitEnd(long offset) {
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.partition("m", "t", 0).destinationOffset())
                        .isEqualTo(offset));
    }

    private void awaitFinding(Severity... severities) {
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.check("m", Duration.ofMinutes(1)))
                        .filteredOn(finding -> finding.kind().equals("DISK"))
                        .extracting(MirrorFinding::severity)
                        .containsExactly(severities));
    }

    private TopicPartitionInfo layout() {
        return Fill.get(admin.describeTopics(List.of("t")).allTopicNames())
                .get("t")
                .partitions()
                .get(0);
    }

    /** The first line is the range of offsets. */
    private int readable() {
        return Reading.all(bootstrap, "t", "read_committed").size() - 1;
    }

    private void deleteRecords(long offset) {
        Fill.get(admin.deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    @Test
    @FullTier
    void aFullNodeRestartsServesReadsDeletesMirroredRecordsAndResumes() throws Exception {
        mirrorTo(1);
        assertThatThrownBy(() -> deleteRecords(4)).isInstanceOf(InvalidRequestException.class);
        floor("", ABOVE_ANY_DISK);
        awaitFinding(Severity.ERROR);
        send(source.bootstrap(), 5);
        nodes.get(0).restart();
        awaitFinding(Severity.ERROR);

        assertThat(readable()).isEqualTo(10);
        deleteRecords(10);
        assertThat(readable()).isZero();
        operator.becomes(
                "m", "t", 0, partition -> partition.state().equals("MIRRORING") && partition.retryAttempt() == 0);

        floor("", "-1");
        awaitEnd(15);
        awaitFinding();
        assertThat(readable()).isEqualTo(5);
    }

    @Test
    @FullTier
    void aClusterWritesAroundOneFullNodeAndFailsOverWithThree() throws Exception {
        mirrorTo(3);
        int first = layout().leader().id();
        floor(first, ABOVE_ANY_DISK);
        awaitFinding(Severity.WARNING);
        send(source.bootstrap(), 5);
        awaitEnd(15);
        assertThat(layout().leader().id()).isNotEqualTo(first);
        assertThat(layout().isr()).extracting(Node::id).doesNotContain(first);

        floor("", ABOVE_ANY_DISK);
        awaitFinding(Severity.ERROR);
        send(source.bootstrap(), 5);
        operator.refused(PrivateApi.STOP_MIRROR_TOPICS, "m", "t", "drain", MirrorTopicsRequest.TIMEOUT_OPTION + 1_000);
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", "t");
        assertThat(readable()).isEqualTo(15);
        assertThatThrownBy(() -> send(bootstrap, 1)).isInstanceOf(KafkaStorageException.class);

        floor("", "-1");
        floor(first, "-1");
        Eventually.succeeds(SOON, () -> assertThat(layout().isr()).hasSize(3));
        Eventually.succeeds(SOON, () -> send(bootstrap, 1));
    }
}
