package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source dies before the upgrade, so the failover has only the cut that the earlier release has stored. Run it with {@code it-tests/upgrade}. */
class UpgradeOfCut {
    private static final String MIRROR = "dr";
    private static final List<String> TOPICS = List.of("debits", "credits");
    private static final TopicPartition INPUT = new TopicPartition("transfers", 0);
    private static final int KEPT = 3;

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private MirroringCluster cluster;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theStoredCutStaysUsable(int upgradedNodes) {
        tearATransaction();
        kafka.close();
        kafka = null;
        for (int id = 1; id <= upgradedNodes; id++) {
            cluster.node(id).sigterm();
            cluster.node(id).distribution(Checkout.distribution());
            cluster.heal();
        }
        cluster.makeCoordinator(MIRROR, 1);
        cluster.makeLeader(new TopicPartition("debits", 0), 2);

        cluster.ask(1, operator -> operator.done(PrivateApi.STOP_MIRROR_TOPICS, MIRROR, "all", "consistent"));

        for (String topic : TOPICS) {
            // The first line has the partition's offsets.
            assertThat(Reading.all(cluster.bootstrap(), topic, "read_committed"))
                    .hasSize(1 + KEPT);
            List<Map<String, Object>> receipts = cluster.ask(1, operator -> operator.receipts(topic));
            assertThat(receipts).singleElement().matches(receipt -> receipt.get("cut") != null);
        }
        assertThat(Fill.get(cluster.nodes()
                                .admin()
                                .listConsumerGroupOffsets("booking")
                                .partitionsToOffsetAndMetadata())
                        .get(INPUT)
                        .offset())
                .isEqualTo(KEPT);
    }

    private void tearATransaction() {
        kafka = SourceKafka.start("upgrade-cut", SourceKafka.Spec.of(Sources.NEWEST));
        List<String> all = List.of("debits", "credits", INPUT.topic());
        all.forEach(topic -> Fill.create(kafka.bootstrap(), topic, 1, Map.of()));
        Fill.batches(kafka.bootstrap(), INPUT.topic(), 1, KEPT + 1);
        try (var producer = Fill.producer(kafka.bootstrap(), Map.of("transactional.id", "booking"));
                var consumer = Reading.consumer(kafka.bootstrap(), Map.of("group.id", "booking"))) {
            producer.initTransactions();
            IntConsumer book = offset -> {
                producer.beginTransaction();
                TOPICS.forEach(topic -> Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("entry")))));
                producer.sendOffsetsToTransaction(
                        Map.of(INPUT, new OffsetAndMetadata(offset)), consumer.groupMetadata());
                producer.commitTransaction();
            };
            IntStream.rangeClosed(1, KEPT).forEach(book);
            cluster = new MirroringCluster("upgrade-cut", Map.of(), previous);
            cluster.mirror(MIRROR, kafka, all, "failover.consistent=true");
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(cluster.ask(1, operator -> operator.describe(MIRROR))
                                    .health()
                                    .cut())
                            .matches(cut -> cut.isProven() && cut.notes().isEmpty()));
            cluster.command(1, PrivateApi.PAUSE_MIRROR_TOPICS, MIRROR, "credits");
            cluster.awaitState(1, MIRROR, "credits", "PAUSED");
            book.accept(KEPT + 1);
        }
        Eventually.succeeds(
                SOON,
                () -> assertThat(Reading.all(cluster.bootstrap(), "debits", "read_committed"))
                        .hasSize(1 + KEPT + 1));
    }
}
