package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.Seeds;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.PageCache;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an acknowledged write survives if the server files say nothing about replicas or flushes. */
class DurableDefaultsTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final int DEFAULT = -1;
    private static final long WAIT_MS = 60_000;

    private World world;
    private Client client;
    private Records records;

    private void simulate(int nodes, Map<String, String> settings, Runnable scenario) {
        Seeds.forEach(
                1,
                seed -> World.run(seed, created -> {
                    world = created;
                    world.startCluster(nodes, Math.min(nodes, 3), settings);
                    client = new Client(world, "client", Duration.ofSeconds(7));
                    records = new Records(client);
                    scenario.run();
                }));
    }

    private void create(int replicas) {
        client.retry(WAIT_MS, () -> {
            new Admin(client).createTopic(PARTITION.topic(), 1, replicas, Map.of());
            return null;
        });
        world.sleep(1_000);
    }

    private long produce() {
        return records.produce(
                PARTITION, null, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[2_000])));
    }

    private PartitionImage partition() {
        return world.image().topics().get(PARTITION.topic()).partition(0);
    }

    private String describedMinIsr() {
        var resource = new DescribeConfigsRequestData.DescribeConfigsResource()
                .setResourceType((byte) 2)
                .setResourceName(PARTITION.topic())
                .setConfigurationKeys(List.of("min.insync.replicas"));
        return client.sendToAny(
                        new DescribeConfigsRequestData().setResources(List.of(resource)),
                        DescribeConfigsResponseData.class)
                .results()
                .get(0)
                .configs()
                .get(0)
                .value();
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 1", "2, 2, 1", "4, 3, 2"})
    void aTopicGetsUpToThreeReplicasAndAMinimumOfTwoWithThree(int nodes, int replicas, String minIsr) {
        simulate(nodes, Map.of(), () -> {
            create(DEFAULT);

            assertThat(partition().replicas()).hasSize(replicas);
            assertThat(describedMinIsr()).isEqualTo(minIsr);
        });
    }

    @Test
    void configuredValuesOutrankTheDefaults() {
        simulate(3, Map.of("default.replication.factor", "1", "min.insync.replicas", "1"), () -> {
            create(DEFAULT);

            assertThat(partition().replicas()).hasSize(1);
            assertThat(world.image().defaultMinIsr(3)).isEqualTo(1);
        });
    }

    @Test
    void aMirrorTopicGetsThreeReplicasAndAMinimumOfTwo() {
        MirrorWorld.simulate(1, 3, Map.of("default.replication.factor", ""), mirror -> {
            mirror.source.produce(mirror.source.create("t0", 1).partitions.get(0), 3);
            mirror.startMirror();
            mirror.awaitEqual();

            TopicImage topic = mirror.world.image().topics().get("t0");
            assertThat(topic.partition(0).replicas()).hasSize(3);
            assertThat(mirror.world.image().policy(topic).minIsr(topic.partition(0)))
                    .isEqualTo(2);
        });
    }

    @Test
    void aTopicThatIsCreatedWhileANodeIsDownGetsThreeReplicasAndIsWritable() {
        simulate(3, Map.of(), () -> {
            world.node(3).kill();
            world.await(WAIT_MS, () -> !world.image().brokers().isActive(3), () -> "Node 3 is not fenced");

            create(DEFAULT);

            assertThat(partition().replicas()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(client.retry(WAIT_MS, this::produce)).isZero();
        });
    }

    /** A voter that is unregistered before the cluster has any topic looks like a founder that is late. */
    @Test
    void aNewClusterCreatesNoTopicWithDefaultReplicasBeforeAllFoundersHaveRegistered() {
        simulate(3, Map.of(), () -> {
            world.node(3).kill();
            world.await(WAIT_MS, () -> !world.image().brokers().isActive(3), () -> "Node 3 is not fenced");
            client.retry(
                    WAIT_MS,
                    () -> client.sendToAny(
                            new UnregisterBrokerRequestData().setBrokerId(3), UnregisterBrokerResponseData.class));
            world.sleep(1_000);
            assertThat(world.image().brokers().all()).hasSize(2);

            assertThatThrownBy(() -> create(DEFAULT))
                    .cause()
                    .isInstanceOfSatisfying(RequestFailed.class, refused -> assertThat(refused.error())
                            .isEqualTo(Errors.NOT_CONTROLLER));

            world.node(3).start();
            create(DEFAULT);
            assertThat(partition().replicas()).hasSize(3);
        });
    }

    @Test
    void aSingleNodeKeepsAcknowledgedWritesInAPowerFailure() {
        simulate(1, Map.of(), () -> {
            create(DEFAULT);

            assertThat(acknowledgedWritesSurvivePowerLosses(world.node(1))).isTrue();
        });
    }

    @Test
    void aConfigTurnsTheFlushOff() {
        simulate(1, Map.of("log.flush.unreplicated.enable", "false"), () -> {
            create(DEFAULT);

            client.retry(WAIT_MS, this::produce);

            assertThat(isFlushed(world.node(1))).isFalse();
        });
    }

    @Test
    void aWriteWhoseFlushFailsIsNotAcknowledged() {
        simulate(1, Map.of(), () -> {
            create(DEFAULT);
            client.retry(WAIT_MS, this::produce);
            world.node(1).data().fail(call -> call == DiskCall.FORCE);

            assertThatThrownBy(this::produce)
                    .isInstanceOfSatisfying(RequestFailed.class, refused -> assertThat(refused.error())
                            .isEqualTo(Errors.KAFKA_STORAGE_ERROR));
        });
    }

    @Test
    void theLastReplicaOfTwoStaysWritableAndFlushes() {
        simulate(3, Map.of(), () -> {
            create(2);
            Health.awaitRecovery(world);
            Node leader = world.node(partition().leader());
            world.node(partition().replicas().get(1)).kill();

            client.retry(WAIT_MS, this::produce);

            assertThat(partition().isr()).containsExactly(leader.id());
            assertThat(isFlushed(leader)).isTrue();
        });
    }

    @Test
    void aReplicatedWriteIsNotFlushed() {
        simulate(3, Map.of(), () -> {
            create(DEFAULT);
            Health.awaitRecovery(world);

            client.retry(WAIT_MS, this::produce);

            assertThat(isFlushed(world.node(partition().leader()))).isFalse();
        });
    }

    private static boolean isFlushed(Node node) {
        try (SimFileSystem files = node.machine().files()) {
            return !PageCache.unflushed(files.getPath(Node.DATA, PARTITION.toString(), "00000000000000000000.log"))
                    .hasRemaining();
        }
    }

    private boolean acknowledgedWritesSurvivePowerLosses(Node node) {
        boolean survived = true;
        for (int round = 0; round < 5; round++) {
            long offset = client.retry(WAIT_MS, this::produce);
            node.machine().losePower();
            node.start();
            world.await(WAIT_MS, node::ready, () -> "The node does not start");
            long end = client.retry(
                    WAIT_MS, () -> records.offset(PARTITION, Records.LATEST, IsolationLevel.READ_UNCOMMITTED));
            survived &= end > offset;
        }
        return survived;
    }
}
