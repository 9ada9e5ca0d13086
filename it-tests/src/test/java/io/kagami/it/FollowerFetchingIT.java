package io.kagami.it;

import static io.kagami.it.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.RackConsumer.Kind;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Java and librdkafka consumers with {@code client.rack} read from a follower. Each of the three nodes has a rack of its own. */
@FullTier
@ExtendWith(Sources.class)
class FollowerFetchingIT {
    private static final String MIRROR = "near";

    private static KagamiCluster cluster;
    private static SourceKafka source;

    @BeforeAll
    static void start(SourceKafka shared) {
        source = shared;
        cluster = KagamiCluster.stopped(
                "follower-fetching",
                3,
                Map.of(
                        "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                        "default.replication.factor", "3",
                        "min.insync.replicas", "2",
                        "auto.leader.rebalance.enable", "false"));
        cluster.ids().forEach(id -> cluster.node(id).configure("broker.rack", rack(id)));
        heal();
        cluster.node(1).createMirror(MIRROR, source.bootstrap());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void recover() {
        heal();
    }

    private static void heal() {
        cluster.start();
        cluster.awaitBrokers();
        cluster.awaitInSync();
    }

    @ParameterizedTest
    @EnumSource
    void readsAnOrdinaryTopicFromAFollowerAndOutlivesIt(Kind kind) throws IOException {
        kind.assumeInstalled();
        String topic = "ordinary-" + kind;
        cluster.createTopic(topic, 1, 3);
        readAndKill(kind, topic, cluster.bootstrap());
    }

    @ParameterizedTest
    @EnumSource
    void readsAMirrorTopicFromAFollowerAndOutlivesIt(Kind kind) throws IOException {
        kind.assumeInstalled();
        String topic = "FollowerFetchingIT-" + kind;
        Fill.create(source.bootstrap(), topic, 1, Map.of());
        try (Operator operator = new Operator(cluster.node(1))) {
            operator.done(PrivateApi.START_MIRROR_TOPICS, MIRROR, topic);
        }
        readAndKill(kind, topic, source.bootstrap());
    }

    private static void readAndKill(Kind kind, String topic, String writeTo) throws IOException {
        int follower = followers(topic).get(0);
        List<String> committed = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(writeTo, Map.of("transactional.id", topic));
                RackConsumer consumer = RackConsumer.start(kind, cluster.bootstrap(), topic, rack(follower))) {
            producer.initTransactions();
            Runnable round = () -> {
                transact(producer, topic, "aborted", false);
                committed.add("committed-" + committed.size());
                transact(producer, topic, committed.get(committed.size() - 1), true);
                awaitValues(consumer, committed);
            };
            // The first rounds may come from the leader, until the follower has reported that it serves.
            double before = followerBytes(follower);
            Eventually.within(SOON).pollInSameThread().until(() -> {
                round.run();
                return followerBytes(follower) > before;
            });
            double redirected = followerBytes(follower);
            round.run();
            assertThat(followerBytes(follower)).isGreaterThan(redirected);

            cluster.node(follower).kill9();
            if (kind.waitsForADeadFollower()) {
                heal();
            }
            round.run();
        }
    }

    /** Without the third replica, the high watermark stands still, while the follower still copies what the leader appends. */
    @ParameterizedTest
    @EnumSource
    void aFollowerHidesItsRecordsAboveTheHighWatermark(Kind kind) throws IOException {
        kind.assumeInstalled();
        String topic = "uncommitted-" + kind;
        Fill.create(
                cluster.bootstrap(),
                List.of(new NewTopic(topic, 1, (short) 3).configs(Map.of("min.insync.replicas", "3"))));
        List<Integer> followers = followers(topic);
        int near = followers.get(0);
        Path segment = cluster.node(near).data().resolve(topic + "-0/00000000000000000000.log");
        write(topic, "all", "first");
        cluster.node(followers.get(1)).sigterm();
        cluster.node(followers.get(1)).awaitExit();
        long committedBytes = Files.size(segment);
        write(topic, "1", "second");
        Eventually.within(SOON).until(() -> Files.size(segment) > committedBytes);

        double before = followerBytes(near);
        try (RackConsumer consumer = RackConsumer.start(kind, cluster.bootstrap(), topic, rack(near))) {
            awaitValues(consumer, List.of("first"));
            assertThat(followerBytes(near) - before).isEqualTo((double) committedBytes);
            heal();
            awaitValues(consumer, List.of("first", "second"));
        }
    }

    private static void write(String topic, String acks, String value) {
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(cluster.bootstrap(), Map.of("acks", acks, "enable.idempotence", false))) {
            Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes(value))));
        }
    }

    private static void transact(KafkaProducer<byte[], byte[]> producer, String topic, String value, boolean commit) {
        producer.beginTransaction();
        Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes(value))));
        if (commit) {
            producer.commitTransaction();
        } else {
            producer.abortTransaction();
        }
    }

    private static void awaitValues(RackConsumer consumer, List<String> expected) {
        Eventually.within(SOON).pollInSameThread().until(() -> consumer.values().size() >= expected.size());
        assertThat(consumer.values()).isEqualTo(expected);
    }

    private static List<Integer> followers(String topic) {
        Eventually.succeeds(
                SOON, () -> assertThat(cluster.partitions(topic).get(0).isr()).hasSize(3));
        int leader = cluster.leader(topic, 0);
        return cluster.ids().stream().filter(id -> id != leader).toList();
    }

    private static double followerBytes(int id) {
        return cluster.metric(id, "kagami_follower_read_bytes_total");
    }

    private static String rack(int id) {
        return "zone-" + id;
    }
}
