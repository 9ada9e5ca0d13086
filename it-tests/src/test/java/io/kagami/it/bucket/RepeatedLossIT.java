package io.kagami.it.bucket;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.it.support.Announce;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.security.SecuredClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Three nodes that offload to SeaweedFS are lost three times in a row. Each time, the operator recovers, grows and cleans up as the guide says. */
@FullTier
class RepeatedLossIT {
    private static final Guide GUIDE = new Guide("docs/operate/backup.md");
    private static final String TOPIC = "clicks";
    private static final List<TopicPartition> PARTITIONS =
            List.of(new TopicPartition(TOPIC, 0), new TopicPartition(TOPIC, 1));
    private static final int LOSSES = 3;

    /** What each cluster adds to each partition, which fills two segments. */
    private static final int RECORDS = 2_500;

    private static final int VALUE_BYTES = 1_000;

    /** For so long, a lost cluster counts as still writing. */
    private static final long QUIET_MS = 61_000;

    private final Map<String, String> config = new HashMap<>(Map.of(
            "bucket.interval.ms", "1000",
            "bucket.history.ms", "8000",
            "remote.log.storage.system.enable", "true",
            "log.retention.check.interval.ms", "1000",
            "offsets.topic.num.partitions", "2",
            "transaction.state.log.num.partitions", "2",
            "mirror.state.topic.num.partitions", "2"));

    private KagamiCluster cluster;
    private int written;

    @Test
    @SuppressWarnings("try")
    void everyRecordOutlastsThreeRecoveriesAndTheirCleanUps() throws Exception {
        try (S3Server s3 = S3Server.seaweedFs("repeated-loss-s3");
                BucketView bucket = new BucketView(s3.newBucket("standby"));
                AutoCloseable nodes = this::closeCluster) {
            config.putAll(s3.settings("standby"));
            cluster = KagamiCluster.start("repeated-loss-0", 3, config);
            cluster.awaitBrokers();
            Fill.get(cluster.admin()
                    .createTopics(List.of(new NewTopic(TOPIC, PARTITIONS.size(), (short) 3)
                            .configs(Map.of(
                                    "remote.storage.enable", "true",
                                    "local.retention.ms", "1000",
                                    "segment.bytes", "1048576"))))
                    .all());
            writeAndOffload();
            for (int loss = 1; loss <= LOSSES; loss++) {
                bucket.awaitRecords(TOPIC, (long) written * PARTITIONS.size());
                String old = bucket.lastComplete().orElseThrow().prefix();
                cluster.ids().forEach(cluster::wipe);
                long lostMs = System.currentTimeMillis();
                cluster.close();

                recoverAndGrow("repeated-loss-" + loss);
                writeAndOffload();
                cleanUp(old, lostMs);

                assertThat(bucket.objects()).map(ObjectStore.Entry::key).noneMatch(key -> key.contains(old));
                PARTITIONS.forEach(this::assertAllAreRead);
                Announce.say("After loss " + loss + ", all " + written * PARTITIONS.size() + " records are read");
            }
            Cli.kagami("bucket", "verify", "--config", serverFile()).ok();
        }
    }

    private void closeCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private String serverFile() {
        return cluster.node(1).configFile().toString();
    }

    private void recoverAndGrow(String name) {
        cluster = KagamiCluster.around(name, KagamiProcess.stopped(name + "-1", Map.of()), config);
        Guide.run("kagami bucket recover --config " + serverFile(), cluster.bootstrap());
        cluster.start();
        Guide.run("kagami bucket take-over --yes", cluster.bootstrap());
        List<Integer> joining = List.of(2, 3);
        joining.forEach(id -> cluster.join(id, KagamiCluster.BROKER_AND_CONTROLLER));
        cluster.start();
        cluster.awaitBrokers();
        joining.forEach(id -> Eventually.succeeds(SOON, () -> {
            if (!cluster.voters().containsKey(id)) {
                cluster.addVoter(id);
            }
        }));
        Fill.get(cluster.admin()
                .alterPartitionReassignments(PARTITIONS.stream()
                        .collect(Collectors.toMap(
                                partition -> partition,
                                partition -> Optional.of(new NewPartitionReassignment(cluster.ids())))))
                .all());
        Eventually.succeeds(SOON, () -> assertThat(cluster.partitions(TOPIC))
                .allMatch(partition -> partition.isr().size() == 3));
    }

    /** Returns when the bucket has the only copy of some of the new records. */
    private void writeAndOffload() {
        try (var producer = Fill.producer(cluster.bootstrap(), Map.of())) {
            PARTITIONS.stream()
                    .flatMap(partition -> IntStream.range(written, written + RECORDS)
                            .mapToObj(offset -> producer.send(new ProducerRecord<>(
                                    TOPIC, partition.partition(), null, value(partition, offset)))))
                    .toList()
                    .forEach(Fill::get);
        }
        for (TopicPartition partition : PARTITIONS) {
            Eventually.succeeds(SOON, () -> assertThat(Fill.get(cluster.admin()
                                    .listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                                    .partitionResult(partition))
                            .offset())
                    .isGreaterThan(written));
        }
        written += RECORDS;
    }

    private static byte[] value(TopicPartition partition, long offset) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(offset * PARTITIONS.size() + partition.partition()).nextBytes(value);
        return value;
    }

    /** The guide says to try again later if the command refuses. */
    private void cleanUp(String old, long lostMs) {
        Eventually.within(SOON).until(() -> System.currentTimeMillis() > lostMs + QUIET_MS);
        for (String line : GUIDE.code("Delete the old backup", "sh")) {
            assertThat(line).doesNotContain("--accept-loss");
            String command = line.replace("recovered.properties", serverFile()).replace("OLD", old + " --yes");
            Eventually.within(SOON)
                    .pollInterval(Duration.ofSeconds(3))
                    .untilAsserted(() -> Guide.run(command, cluster.bootstrap()));
        }
    }

    private void assertAllAreRead(TopicPartition partition) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (var consumer = SecuredClients.consumer(cluster.client())) {
            consumer.assign(List.of(partition));
            Eventually.within(SOON).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return consumer.position(partition) >= written;
            });
        }
        assertThat(records).hasSize(written);
        for (int offset = 0; offset < written; offset++) {
            assertThat(records.get(offset).value())
                    .as("offset %d of %s", offset, partition)
                    .isEqualTo(value(partition, offset));
        }
    }
}
