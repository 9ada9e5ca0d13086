package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.cluster.RackConsumer.Kind;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Java and librdkafka consumers with {@code client.rack} read from a follower. Each of the three nodes has a rack of its own. */
@FullTier
@ExtendWith(Sources.class)
class FollowerFetchingIT {
    private static final String MIRROR = "near";
    private static final Duration LIBRDKAFKA_LEASE = Duration.ofMinutes(5);
    private static final short FETCH_WITH_RACK = 11;

    private static KagamiCluster cluster;
    private static SourceKafka source;

    @BeforeAll
    static void start(SourceKafka shared) throws Exception {
        source = shared;
        // The nodes authenticate as a super user. The clients use PLAINTEXT, so the ACLs of User:ANONYMOUS apply.
        Map<String, String> config = Map.of(
                "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                "broker.session.timeout.ms", "6000",
                "allow.everyone.if.no.acl.found", "true",
                "default.replication.factor", "3",
                "min.insync.replicas", "2",
                "auto.leader.rebalance.enable", "false");
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("stores-follower-fetching"), "ca");
        cluster = SecuredCluster.stopped("follower-fetching", ca, config).nodes();
        cluster.ids().forEach(id -> cluster.node(id).configure("broker.rack", rack(id)));
        heal();
        Cli.kagami("acls --bootstrap-server %s --add --mirror %s --allow-principal User:ANONYMOUS --operation All"
                        .formatted(cluster.node(1).bootstrap(), MIRROR)
                        .split(" "))
                .ok();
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

    /** One kill serves both topics, so that a client's lease has to expire only once. */
    @ParameterizedTest
    @EnumSource
    void readsOrdinaryAndMirrorTopicsFromAFollowerAndOutlivesIt(Kind kind) throws IOException {
        kind.assumeInstalled();
        String ordinary = "ordinary-" + kind;
        String mirrored = "FollowerFetchingIT-" + kind;
        cluster.createTopic(ordinary, 1, 3);
        Fill.create(source.bootstrap(), mirrored, 1, Map.of());
        try (Operator operator = new Operator(cluster.node(1))) {
            operator.done(PrivateApi.START_MIRROR_TOPICS, MIRROR, mirrored);
        }
        int follower = followers(ordinary).stream()
                .filter(followers(mirrored)::contains)
                .findFirst()
                .orElseThrow();
        try (Application local = new Application(kind, ordinary, cluster.bootstrap(), follower);
                Application remote = new Application(kind, mirrored, source.bootstrap(), follower)) {
            local.readFromFollower();
            remote.readFromFollower();

            cluster.node(follower).kill9();
            Duration timeout = kind.waitsForItsLease() ? SOON.plus(LIBRDKAFKA_LEASE) : SOON;
            local.writeAndRead(timeout);
            remote.writeAndRead(timeout);
        }
    }

    /** A transactional producer, and a consumer in the follower's rack. */
    private static final class Application implements AutoCloseable {
        private final String topic;
        private final int follower;
        private final KafkaProducer<byte[], byte[]> producer;
        private final RackConsumer consumer;
        private final List<String> committed = new ArrayList<>();

        Application(Kind kind, String topic, String writeTo, int follower) throws IOException {
            this.topic = topic;
            this.follower = follower;
            producer = Fill.producer(writeTo, Map.of("transactional.id", topic));
            producer.initTransactions();
            consumer = RackConsumer.start(kind, cluster.bootstrap(), topic, rack(follower));
        }

        void readFromFollower() {
            // The first records may come from the leader, until the follower has reported that it serves.
            double before = followerBytes(follower);
            Eventually.within(SOON).pollInSameThread().until(() -> {
                writeAndRead(SOON);
                return followerBytes(follower) > before;
            });
            double redirected = followerBytes(follower);
            writeAndRead(SOON);
            assertThat(followerBytes(follower)).isGreaterThan(redirected);
        }

        void writeAndRead(Duration timeout) {
            String value = "committed-" + committed.size();
            transact(producer, topic, "aborted", false);
            transact(producer, topic, value, true);
            committed.add(value);
            awaitValues(consumer, committed, timeout);
        }

        @Override
        public void close() {
            try (producer) {
                consumer.close();
            }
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
            awaitValues(consumer, List.of("first"), SOON);
            assertThat(followerBytes(near) - before).isEqualTo((double) committedBytes);
            heal();
            awaitValues(consumer, List.of("first", "second"), SOON);
        }
    }

    @Test
    void aFollowerServesOnlyClientsThatMayReadTheTopic() {
        String topic = "guarded";
        int follower = createAndAwaitFollower(topic, "value");

        TestAcls.create(cluster.admin(), "ALLOW ANONYMOUS DESCRIBE TOPIC " + topic);
        Eventually.succeeds(SOON, () -> assertNoRecords(fetch(follower, topic), Errors.TOPIC_AUTHORIZATION_FAILED));

        TestAcls.create(cluster.admin(), "ALLOW ANONYMOUS READ TOPIC " + topic);
        awaitRecords(follower, topic);
    }

    @Test
    void aFollowerThrottlesAClientAboveItsQuota() {
        String topic = "throttled";
        int follower = createAndAwaitFollower(topic, "x".repeat(100_000));
        assertThat(fetch(follower, topic).throttleTimeMs()).isZero();

        setFetchQuota(100.0);
        try {
            Eventually.succeeds(SOON, () -> {
                FetchResponseData response = fetch(follower, topic);
                assertThat(response.throttleTimeMs()).isPositive();
                assertNoRecords(response, Errors.NONE);
            });
            // The debt is the follower's own: the leader still sends the first batch.
            assertThat(partition(fetch(cluster.leader(topic, 0), topic))
                            .records()
                            .sizeInBytes())
                    .isPositive();
        } finally {
            setFetchQuota(null);
        }
        awaitRecords(follower, topic);
    }

    private static void setFetchQuota(Double bytesPerSecond) {
        Fill.get(cluster.admin()
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, RawKafka.CLIENT_ID)),
                        List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", bytesPerSecond)))))
                .all());
    }

    /** Returns a follower that serves the new topic's only record. */
    private static int createAndAwaitFollower(String topic, String value) {
        cluster.createTopic(topic, 1, 3);
        write(topic, "all", value);
        int follower = followers(topic).get(0);
        awaitRecords(follower, topic);
        return follower;
    }

    private static void awaitRecords(int id, String topic) {
        Eventually.within(SOON)
                .until(() -> partition(fetch(id, topic)).records().sizeInBytes() > 0);
    }

    private static void assertNoRecords(FetchResponseData response, Errors error) {
        PartitionData partition = partition(response);
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(error);
        assertThat(partition.preferredReadReplica()).isEqualTo(-1);
        assertThat(partition.records().sizeInBytes()).isZero();
    }

    /** Asks one node from its own rack, on a new connection, because a throttled one is not read. */
    private static FetchResponseData fetch(int id, String topic) {
        String address = cluster.node(id).bootstrap();
        try (RawKafka kafka = new RawKafka(address)) {
            return (FetchResponseData) kafka.send(
                    RawKafka.address(address),
                    ApiKeys.FETCH,
                    FETCH_WITH_RACK,
                    RawKafka.fetchRequest(topic, 0, 0, 1 << 20).setRackId(rack(id)));
        }
    }

    private static PartitionData partition(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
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

    private static void awaitValues(RackConsumer consumer, List<String> expected, Duration timeout) {
        Eventually.within(timeout)
                .pollInSameThread()
                .until(() -> consumer.values().size() >= expected.size());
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
