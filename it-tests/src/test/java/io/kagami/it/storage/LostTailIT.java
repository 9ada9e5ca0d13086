package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

/**
 * A power cut takes what was written and not yet forced to disk. Offsets that readers have seen are then given to other records, and readers must notice
 * (KIP-320).
 */
@FullTier
class LostTailIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String TOPIC = "cut";

    @Test
    void aConsumerGoesBackToWhereNewRecordsBegin() throws Exception {
        try (KagamiProcess kagami = KagamiProcess.start("lost-tail");
                KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", kagami.bootstrap(), "auto.offset.reset", "earliest"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            Fill.create(kagami.bootstrap(), TOPIC, 1, Map.of());
            write(kagami, "old", 10);
            consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
            assertThat(read(consumer, "old9")).hasSize(10);
            kagami.kill9();
            loseTail(kagami, 6, 10);
            kagami.start();
            write(kagami, "new", 8);
            assertThat(read(consumer, "new7"))
                    .containsExactly("new0", "new1", "new2", "new3", "new4", "new5", "new6", "new7");
        }
    }

    @Test
    void aMirrorKeepsWhatItHasAndSaysWhereItDiffers() throws Exception {
        try (KagamiProcess source = KagamiProcess.start("lost-tail-source");
                KagamiProcess mirror = KagamiProcess.start("lost-tail-mirror")) {
            Fill.create(source.bootstrap(), TOPIC, 1, Map.of());
            write(source, "old", 10);
            mirror.createMirror("m", source.bootstrap());
            mirror.startTopics("m", TOPIC);
            Eventually.mirrored(SOON, source.bootstrap(), mirror.bootstrap(), List.of(TOPIC));
            mirror.sigterm();
            source.kill9();
            loseTail(source, 6, 10);
            source.start();
            write(source, "new", 8);
            mirror.start();
            Eventually.succeeds(
                    SOON, () -> assertThat(mirror.mirrors("--describe", "--failed", "--json", "--mirror", "m")
                                    .out())
                            .contains(
                                    "\"code\": \"LOGS_DIVERGE\"",
                                    "\"offsets\": \"4\"",
                                    "\"startOffset\": \"6\"",
                                    "\"endOffset\": \"10\""));
        }
    }

    /** One batch for each. */
    private static void write(KagamiProcess kagami, String prefix, int records) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kagami.bootstrap(), Map.of())) {
            for (int i = 0; i < records; i++) {
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, Fill.bytes(prefix + i))));
            }
        }
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, String last) {
        List<String> values = new ArrayList<>();
        Eventually.within(SOON).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.contains(last);
        });
        return values;
    }

    private static void loseTail(KagamiProcess kagami, int kept, int of) throws IOException {
        Path log = kagami.data().resolve(TOPIC + "-0").resolve("00000000000000000000.log");
        try (FileChannel file = FileChannel.open(log, StandardOpenOption.WRITE)) {
            file.truncate(file.size() * kept / of);
        }
    }
}
