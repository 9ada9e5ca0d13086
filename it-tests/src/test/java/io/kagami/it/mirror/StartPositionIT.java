package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Mirrors of a real Kafka that begin at the latest offset or at a timestamp. */
@ExtendWith(Sources.class)
@FullTier
class StartPositionIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final long FIRST_MS = Instant.parse("2025-01-31T08:00:00Z").toEpochMilli();
    private static final Map<String, Object> WHOLE_BATCHES = Map.of(ProducerConfig.LINGER_MS_CONFIG, 60_000);

    /** Creates the topic with the offsets 0 to 29 in batches of ten. The record at offset N is N seconds newer than the first. */
    private static void fill(String bootstrap, String topic, String cleanupPolicy) {
        Fill.create(bootstrap, topic, 1, Map.of("retention.ms", "-1", "cleanup.policy", cleanupPolicy));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, WHOLE_BATCHES)) {
            for (int offset = 0; offset < 30; offset++) {
                byte[] text = Fill.bytes(Integer.toString(offset));
                producer.send(new ProducerRecord<>(topic, 0, FIRST_MS + offset * 1000L, text, text));
                if (offset % 10 == 9) {
                    producer.flush();
                }
            }
        }
    }

    private static List<Long> committedOffsets(String bootstrap, String topic, int records) {
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(bootstrap, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return Reading.poll(consumer, records).stream()
                    .map(ConsumerRecord::offset)
                    .toList();
        }
    }

    @Test
    void whatIsLeftOutIsReportedUpToTheFailover(SourceKafka source) {
        String latest = "start-latest";
        String timed = "start-timed";
        fill(source.bootstrap(), latest, "delete");
        fill(source.bootstrap(), timed, "compact");
        try (KagamiProcess kagami = KagamiProcess.start("start-position");
                Operator operator = new Operator(kagami);
                KafkaProducer<byte[], byte[]> open =
                        Fill.producer(source.bootstrap(), Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, latest))) {
            open.initTransactions();
            open.beginTransaction();
            Fill.get(open.send(new ProducerRecord<>(latest, Fill.bytes("before the start"))));
            operator.create("now", source.bootstrap(), "topics.start.position=latest");
            operator.create(
                    "then",
                    source.bootstrap(),
                    "topics.start.position=2025-01-31T08:00:15Z",
                    "topics.include=" + timed);
            assertThat(operator.done(PrivateApi.START_MIRROR_TOPICS, "now", latest)
                            .get(0)
                            .errorMessage())
                    .contains("latest leaves out 30 offsets in 1 partition");
            open.send(new ProducerRecord<>(latest, Fill.bytes("after the start")));
            open.commitTransaction();
            operator.becomes("now", latest, 0, partition -> partition.destinationOffset() == 33);
            operator.becomes("then", timed, 0, partition -> partition.lag() == 0);

            Cli.Result described = kagami.mirrors("--describe").ok();
            assertThat(described.out().replaceAll(" +", " "))
                    .contains("now start-latest 0 33 33 0 MIRRORING 0-29", "then start-timed 0 30 30 0 MIRRORING 0-9");
            assertThat(described.err()).contains("missing from 1 compacted topic: " + timed);

            kagami.restart();
            try (Operator restarted = new Operator(kagami)) {
                restarted.becomes("now", latest, 0, partition -> partition.lag() == 0);
                assertThat(restarted
                                .done(PrivateApi.STOP_MIRROR_TOPICS, "now", latest)
                                .get(0)
                                .errorMessage())
                        .contains("leaves out 30 offsets");
                assertLeftOutOfReceipt(restarted, latest, 30);
                assertThat(restarted.ledger(latest)).isEmpty();
            }
            assertThat(committedOffsets(kagami.bootstrap(), latest, 2)).containsExactly(30L, 31L);
            assertThat(committedOffsets(kagami.bootstrap(), timed, 20))
                    .startsWith(10L)
                    .endsWith(29L);
        }
    }

    private static void assertLeftOutOfReceipt(Operator operator, String topic, long endOffset) {
        Map<?, ?> partition =
                (Map<?, ?>) ((List<?>) operator.receipts(topic).get(0).get("partitions")).get(0);
        assertThat(partition.get("leftOut")).isEqualTo(Map.of("startOffset", 0L, "endOffset", endOffset));
    }

    @Test
    void aFailbackKeepsTheRecordsThatWereLeftOut() {
        String topic = "start-back";
        try (KagamiProcess old = KagamiProcess.start("start-old");
                KagamiProcess standby = KagamiProcess.start("start-standby");
                Operator onOld = new Operator(old);
                Operator onStandby = new Operator(standby)) {
            fill(old.bootstrap(), topic, "delete");
            onStandby.create("m", old.bootstrap(), "topics.start.position=latest");
            onStandby.done(PrivateApi.START_MIRROR_TOPICS, "m", topic);
            onStandby.becomes("m", topic, 0, partition -> partition.lag() == 0);
            onStandby.done(PrivateApi.STOP_MIRROR_TOPICS, "m", topic);
            Fill.one(standby.bootstrap(), topic);
            onOld.create("back", standby.bootstrap(), "topics.start.position=latest");
            onOld.done(PrivateApi.START_MIRROR_TOPICS, "back", topic);
            onOld.becomes("back", topic, 0, partition -> partition.lag() == 0);
            Fill.one(standby.bootstrap(), topic);
            assertThat(committedOffsets(old.bootstrap(), topic, 32))
                    .startsWith(0L)
                    .endsWith(31L, 32L);
            assertThat(onOld.partition("back", topic, 0)).satisfies(partition -> {
                assertThat(partition.destinationStartOffset()).isZero();
                assertThat(partition.leftOut()).isNull();
            });
        }
    }

    @Test
    void allReplicasBeginAtThePositionAndARecopyMovesThemBack(SourceKafka source) {
        String kept = "start-kept";
        String recopied = "start-recopied";
        fill(source.bootstrap(), kept, "delete");
        fill(source.bootstrap(), recopied, "delete");
        try (MirroringCluster cluster = new MirroringCluster("start-cluster", KagamiCluster.SHORT_SESSIONS)) {
            cluster.mirror("m", source, List.of(kept, recopied), "topics.start.position=" + (FIRST_MS + 15_000));
            // Until the first batch arrives, the log starts at the position, which is inside that batch.
            cluster.ask(
                    1, operator -> operator.becomes("m", kept, 0, partition -> partition.destinationOffset() == 30));
            assertThat(committedOffsets(cluster.bootstrap(), kept, 20)).startsWith(10L);
            cluster.nodes().assertReplicasIdentical();
            cluster.ask(1, operator -> operator.done(PrivateApi.RECOVER_MIRROR_TOPICS, "m", recopied, "recopy"));
            cluster.assertIdenticalTo(source, List.of(recopied));
            assertThat(cluster.describe(2, "m", recopied).get(0).leftOut()).isNull();

            int leader = cluster.leader(1, new TopicPartition(kept, 0));
            int survivor = cluster.others(leader).get(0);
            cluster.node(leader).sigterm();
            Fill.one(source.bootstrap(), kept);
            Eventually.succeeds(SOON, () -> assertThat(cluster.describe(survivor, "m", kept))
                    .singleElement()
                    .satisfies(partition -> {
                        assertThat(partition.destinationStartOffset()).isEqualTo(10);
                        assertThat(partition.destinationOffset()).isEqualTo(31);
                        assertThat(partition.leftOut().endOffset()).isEqualTo(10);
                    }));
            cluster.command(survivor, PrivateApi.STOP_MIRROR_TOPICS, "m", kept);
            try (Operator operator = new Operator(cluster.node(survivor))) {
                assertLeftOutOfReceipt(operator, kept, 10);
            }
        }
    }
}
