package io.kagami.it.failover;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.PrivateApi;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A partition's leader halts at a failpoint of the stop and stays down; the other two nodes must finish the stop. At every second failpoint, and
 * at that of the receipt, the same node is also the mirror's coordinator.
 */
@ExtendWith(Sources.class)
@FullTier
class ClusterStopIT {
    private static final List<String> QUICK = List.of("stop:aborts-written", "stop:after-reset");
    private static final int VICTIM = 3;
    private static final short ABORT = 0;
    private static final short PRODUCER_RESET = 10100;

    @Test
    void anotherLeaderFinishesAStopThatWasWritingItsControlBatches(SourceKafka source) {
        haltAtEach(QUICK, "cluster-stop", source);
    }

    @Test
    void anotherLeaderFinishesAStopFromEveryOtherFailpoint(SourceKafka source) {
        List<String> others = new ArrayList<>(StopIT.FAILPOINTS);
        others.removeAll(QUICK);
        haltAtEach(others, "cluster-stop-full", source);
    }

    private static void haltAtEach(List<String> failpoints, String name, SourceKafka source) {
        try (MirroringCluster cluster = new MirroringCluster(name, KagamiCluster.SHORT_SESSIONS)) {
            cluster.node(VICTIM).sigterm();
            for (String failpoint : failpoints) {
                Announce.say("halting the leader at " + failpoint);
                cluster.node(VICTIM).failpoint(failpoint);
                cluster.heal();
                haltAt(failpoint, source, cluster);
            }
            cluster.node(VICTIM).failpoint(null);
            cluster.heal();
            cluster.nodes().assertReplicasIdentical();
        }
    }

    private static void haltAt(String failpoint, SourceKafka source, MirroringCluster cluster) {
        // The name of both the topic and its mirror.
        String name = failpoint.replace(':', '-').replace('_', '-');
        boolean coordinates = StopIT.FAILPOINTS.indexOf(failpoint) % 2 == 0 || failpoint.equals("stop:after-receipt");
        Fill.create(source.bootstrap(), name, 1, Map.of());
        try (KafkaProducer<byte[], byte[]> first = transactional(source, name + "-first");
                KafkaProducer<byte[], byte[]> second = transactional(source, name + "-second")) {
            beginAndSend(first, name, "committed");
            first.commitTransaction();
            beginAndSend(first, name, "open");
            beginAndSend(second, name, "open");

            cluster.mirror(name, source, List.of(name));
            cluster.makeLeader(new TopicPartition(name, 0), VICTIM);
            cluster.makeCoordinator(name, coordinates ? VICTIM : 1);
            cluster.assertIdenticalTo(source, List.of(name));
            cluster.awaitState(2, name, name, "MIRRORING");
            long end = Eventually.ends(source.bootstrap(), List.of(name)).get(name + "-0");

            stop(cluster, name, coordinates);
            cluster.node(VICTIM).awaitFailpoint();

            assertOneReceipt(cluster, name, end);
            assertOnePosition(cluster, name, end);
            assertWritableAfterOneReset(cluster, name, end);

            first.abortTransaction();
            second.abortTransaction();
        }
        // A new coordinator or leader passes some failpoints again for a stopped topic that is still in a mirror.
        try (Operator operator = new Operator(cluster.node(1))) {
            operator.delete(name);
        }
    }

    private static KafkaProducer<byte[], byte[]> transactional(SourceKafka source, String id) {
        KafkaProducer<byte[], byte[]> producer = Fill.producer(
                source.bootstrap(),
                Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id, ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 300_000));
        producer.initTransactions();
        return producer;
    }

    private static void beginAndSend(KafkaProducer<byte[], byte[]> producer, String topic, String value) {
        producer.beginTransaction();
        Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes(value))));
    }

    /** Sends the command once. If the coordinator halts, its outcome may be unknown, but the stop must finish all the same. */
    private static void stop(MirroringCluster cluster, String name, boolean coordinatorHalts) {
        MirrorTopicsRequest request = new MirrorTopicsRequest(name, List.of(name), List.of(), List.of());
        MirrorResponse response =
                cluster.ask(2, operator -> operator.ask(PrivateApi.STOP_MIRROR_TOPICS, request, MirrorResponse.class));
        if (coordinatorHalts && response.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()) {
            assertThat(response.errorMessage()).contains("may or may not have taken effect");
        } else {
            assertThat(response.errorCode()).as("%s", response).isZero();
            assertThat(response.topics()).as("%s", response).singleElement().matches(topic -> topic.errorCode() == 0);
        }
    }

    private static void assertOneReceipt(MirroringCluster cluster, String name, long end) {
        cluster.awaitState(1, name, name, "STOPPED");
        Eventually.succeeds(SOON, () -> assertThat(receipts(cluster, name)).isNotEmpty());
        List<Map<String, Object>> receipts = receipts(cluster, name);
        assertThat(receipts).hasSize(1);
        Map<?, ?> partition = (Map<?, ?>) ((List<?>) receipts.get(0).get("partitions")).get(0);
        assertThat(((Number) partition.get("lastMirroredOffset")).longValue()).isEqualTo(end);
        assertThat((List<?>) partition.get("aborted"))
                .as("aborted transactions in %s", partition)
                .hasSize(2);
    }

    private static List<Map<String, Object>> receipts(MirroringCluster cluster, String topic) {
        return cluster.ask(2, operator -> operator.receipts(topic));
    }

    private static void assertOnePosition(MirroringCluster cluster, String name, long end) {
        MirrorDescription mirror = cluster.ask(1, operator -> operator.describe(name));
        Uuid topicId = mirror.topics().get(0).topicId();
        List<MirroredPosition> reported =
                cluster.ask(2, operator -> operator.positions(mirror.sourceClusterId(), topicId));
        assertThat(reported).extracting(MirroredPosition::endOffset).containsExactly(end);

        StoreKey key = new StoreKey.OfPosition(mirror.sourceClusterId(), topicId, 0);
        assertThat(cluster.stateRecords(1, key::equals).stream()
                        .map(StoreRecords::position)
                        .distinct())
                .as("positions that were ever stored")
                .hasSize(1);
    }

    private static void assertWritableAfterOneReset(MirroringCluster cluster, String topic, long end) {
        String survivors = cluster.node(1).bootstrap() + "," + cluster.node(2).bootstrap();
        long written;
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(survivors, Map.of())) {
            written = Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("local"))))
                    .offset();
        }
        assertThat(controlTypes(survivors, topic, end)).containsExactly(ABORT, ABORT, PRODUCER_RESET);
        assertThat(written).isEqualTo(end + 3);
        assertThat(Reading.all(survivors, topic, "read_committed").stream()
                        .skip(1)
                        .map(line -> line.substring(line.lastIndexOf(' ') + 1)))
                .containsExactly("committed", "local");
    }

    /** The types of the control records from an offset on. Their key is {@code int16 version | int16 type}. */
    private static List<Short> controlTypes(String bootstrap, String topic, long from) {
        List<Short> types = new ArrayList<>();
        try (RawKafka kafka = new RawKafka(bootstrap)) {
            InetSocketAddress leader = kafka.leaders(topic).get(0);
            for (RecordBatch batch : MemoryRecords.readableRecords(kafka.fetch(leader, topic, 0, from, 1 << 20))
                    .batches()) {
                if (batch.isControlBatch()) {
                    batch.forEach(record -> types.add(record.key().getShort(Short.BYTES)));
                }
            }
        }
        return types;
    }
}
