package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker with a heap of 128 MiB pushes the largest compressed batches that it accepts, and their markers, to another Kagami. */
@FullTier
class LargeBatchPushIT {
    private static final String TOPIC = "large";
    private static final int PARTITIONS = 4;

    /** Enough for the push to try to merge them. */
    private static final int BATCHES = 6;

    /** Batches with log append times must be decompressed and rewritten. */
    @ParameterizedTest
    @ValueSource(strings = {"CreateTime", "LogAppendTime"})
    void theTopicIsHandedOverWithoutARetry(String timestampType) throws IOException {
        try (EmbeddedBroker target = new EmbeddedBroker("large-push-target");
                KagamiProcess kagami = KagamiProcess.stopped("large-push", "128m", Map.of());
                Operator operator = new Operator(kagami)) {
            kagami.start();
            Fill.create(kagami.bootstrap(), TOPIC, PARTITIONS, Map.of("message.timestamp.type", timestampType));
            produce(kagami.bootstrap());
            kagami.createMirror("m", target.bootstrap());

            operator.done(PrivateApi.PUSH_MIRROR_TOPICS, "m", TOPIC);
            Eventually.mirrored(Duration.ofMinutes(2), kagami.bootstrap(), target.bootstrap(), List.of(TOPIC));
            String metrics = kagami.http("/metrics").body();
            // A handover compares every record.
            kagami.mirrors("handover", "m", "--topics", TOPIC, "--timeout", "2m", "--yes")
                    .ok();

            assertThat(metrics.lines())
                    .filteredOn(line -> line.startsWith("kagami_mirror_push_retries_total"))
                    .singleElement()
                    .asString()
                    .endsWith(" 0.0");
        }
    }

    private static void produce(String bootstrap) {
        byte[] value = new byte[15 << 20];
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                bootstrap,
                Map.of(
                        "compression.type",
                        "zstd",
                        "max.request.size",
                        16 << 20,
                        "enable.idempotence",
                        true,
                        "transactional.id",
                        TOPIC))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < BATCHES * PARTITIONS; i++) {
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, value)));
            }
            producer.commitTransaction();
            producer.beginTransaction();
            for (int i = 0; i < 500 * PARTITIONS; i++) {
                producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, new byte[1]));
            }
            producer.flush();
            producer.abortTransaction();
        }
    }
}
