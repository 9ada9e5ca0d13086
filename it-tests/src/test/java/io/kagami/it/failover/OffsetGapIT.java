package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A consumer that stores its own offset, as Flink does, has read more on the source than was mirrored. */
@FullTier
class OffsetGapIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);

    /** More than one index can hold. */
    private static final long GAP = 3_000_000_000L;

    @TempDir
    Path exported;

    @Test
    void itReadsEveryNewRecordOnceAlsoFromAMirrorOfTheLog() throws IOException {
        try (SourceKafka source = SourceKafka.start("gap", SourceKafka.Spec.of(Sources.NEWEST));
                KagamiProcess kagami = KagamiProcess.start("gap")) {
            Fill.create(source.bootstrap(), TOPIC, 1, Map.of());
            produce(source.bootstrap(), values("old", 100), Map.of("transactional.id", "writer"));
            try (Admin admin = Fill.admin(source.bootstrap())) {
                Fill.get(admin.alterConsumerGroupOffsets(GROUP, Map.of(PARTITION, new OffsetAndMetadata(101)))
                        .all());
            }
            mirrorToCutAndPause(source, kagami);
            produce(source.bootstrap(), values("lost", 50), Map.of());
            long stored = read(source.bootstrap(), 0, 150).nextOffset();
            source.kill(1);

            failOverWithKills(kagami);
            produce(kagami.bootstrap(), values("new", 80), Map.of());

            Read resumed = read(kagami.bootstrap(), stored, 80);
            assertThat(resumed.values()).isEqualTo(values("new", 80));
            // The mirror may have seen the source's end offset during the pause.
            long gapEnd = resumed.nextOffset() - 80;
            assertThat(gapEnd).isIn(101 + GAP, stored + GAP);
            try (Operator operator = new Operator(kagami)) {
                Map<String, Object> receipt = operator.receipts(TOPIC).get(0);
                assertThat(receipt).containsKey("cut");
                assertThat(((Map<?, ?>) ((List<?>) receipt.get("partitions")).get(0)).get("offsetGap"))
                        .isEqualTo(Map.of("startOffset", 101L, "endOffset", gapEnd, "estimated", false));
            }
            try (Admin admin = Fill.admin(kagami.bootstrap())) {
                assertThat(Fill.get(admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata())
                                .get(PARTITION)
                                .offset())
                        .isEqualTo(gapEnd);
            }
            assertMirrorable(kagami, stored, resumed);
            assertExportable(kagami, resumed.nextOffset());
        }
    }

    private static void mirrorToCutAndPause(SourceKafka source, KagamiProcess kagami) {
        try (Operator operator = new Operator(kagami)) {
            operator.create("m", source.bootstrap(), "failover.consistent=true");
            operator.done(PrivateApi.START_MIRROR_TOPICS, "m", TOPIC);
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC));
            Eventually.succeeds(
                    PATIENCE, () -> operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", TOPIC, "consistent", "dry-run"));
            operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, "m", TOPIC);
            operator.becomes("m", TOPIC, 0, partition -> partition.state().equals("PAUSED"));
        }
    }

    private static void failOverWithKills(KagamiProcess kagami) {
        String[] command = {"failover", "m", "--topics", "all", "--consistent", "--offset-gap", "" + GAP, "--yes"};
        kagami.sigterm();
        kagami.failpoint("stop:reset-written");
        kagami.start();
        assertThat(kagami.mirrors(command).exitCode()).isNotZero();
        kagami.awaitFailpoint();
        kagami.failpoint("stop:gap-written");
        kagami.spawn();
        kagami.awaitFailpoint();
        kagami.failpoint(null);
        kagami.start();
        kagami.mirrors(command).ok();
    }

    private static void assertMirrorable(KagamiProcess kagami, long stored, Read expected) {
        try (KagamiProcess next = KagamiProcess.start("gap-next");
                Operator operator = new Operator(next)) {
            operator.create("n", kagami.bootstrap());
            operator.done(PrivateApi.START_MIRROR_TOPICS, "n", TOPIC);
            Eventually.mirrored(PATIENCE, kagami.bootstrap(), next.bootstrap(), List.of(TOPIC));
            assertThat(read(next.bootstrap(), stored, 80)).isEqualTo(expected);
            next.mirrors("verify", "n").ok();
            assertThat(operator.ledger(TOPIC)).isEmpty();
        }
    }

    private void assertExportable(KagamiProcess kagami, long endOffset) throws IOException {
        Cli.kagami(
                        "storage",
                        "export",
                        exported.toString(),
                        "--topics",
                        TOPIC,
                        "--bootstrap-server",
                        kagami.bootstrap())
                .ok();
        Path afterGap = exported.resolve("partitions/" + PARTITION).resolve("%020d.log".formatted(endOffset - 80));
        assertThat(Files.size(afterGap)).isPositive();
    }

    private static List<String> values(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    private static void produce(String bootstrap, List<String> values, Map<String, Object> settings) {
        boolean transactional = settings.containsKey("transactional.id");
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, settings)) {
            if (transactional) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            values.forEach(value -> producer.send(new ProducerRecord<>(TOPIC, Fill.bytes(value))));
            if (transactional) {
                producer.commitTransaction();
            }
        }
    }

    private record Read(List<String> values, long nextOffset) {}

    private static Read read(String bootstrap, long offset, int records) {
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(bootstrap, Map.of("auto.offset.reset", "none"))) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, offset);
            List<String> values = Reading.poll(consumer, records).stream()
                    .map(record -> new String(record.value(), StandardCharsets.UTF_8))
                    .toList();
            return new Read(values, consumer.position(PARTITION));
        }
    }
}
