package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker that may open 1024 files, as many systems let a process, serves more partitions and segments than that. */
@FullTier
class FewFilesIT {
    private static final int FILES = 1024;
    private static final Duration SOON = Duration.ofSeconds(30);

    @ParameterizedTest
    @ValueSource(ints = {FILES, 350, 256})
    void morePartitionsThanFilesAreServedAfterACrash(int files) {
        try (KagamiProcess kagami =
                KagamiProcess.stopped("few-files-" + files, Map.of()).filesMax(files)) {
            kagami.start();
            Fill.create(
                    kagami.bootstrap(),
                    Stream.of("a", "b", "c")
                            .map(name -> new NewTopic(name, FILES / 2, (short) 1))
                            .toList());
            Fill.one(kagami.bootstrap(), "a", "b", "c");
            kagami.kill9();
            kagami.start();
            Fill.one(kagami.bootstrap(), "a", "b", "c");
        }
    }

    /** {@code internal.segment.bytes} is Kafka's own key for tests; with 1 MiB it takes a gigabyte to come there. */
    @Test
    void aTopicThatBeginsAFileWithEachRecordLeavesFilesForAllOthers() {
        try (KagamiProcess kagami =
                KagamiProcess.stopped("small-segments", Map.of()).filesMax(FILES)) {
            kagami.start();
            Fill.create(kagami.bootstrap(), "greedy", 1, Map.of("internal.segment.bytes", "14"));
            try (KafkaProducer<byte[], byte[]> producer =
                    Fill.producer(kagami.bootstrap(), Map.of(ProducerConfig.BATCH_SIZE_CONFIG, 0))) {
                List<Future<RecordMetadata>> sent = IntStream.range(0, 4 * FILES)
                        .mapToObj(i -> producer.send(new ProducerRecord<>("greedy", Fill.bytes("record " + i))))
                        .toList();
                sent.forEach(Fill::get);
            }
            commits(kagami, 1);
            kagami.kill9();
            kagami.start();
            commits(kagami, 2);
            assertThat(Eventually.ends(kagami.bootstrap(), List.of("greedy"))).containsValue(4L * FILES);
        }
    }

    @Test
    void connectionsLeaveFilesForTheLogs() throws IOException {
        List<Socket> idle = new ArrayList<>();
        try (KagamiProcess kagami =
                KagamiProcess.stopped("idle-connections", Map.of()).filesMax(FILES)) {
            kagami.start();
            try (Admin admin = Fill.admin(kagami.bootstrap())) {
                Fill.get(admin.createTopics(List.of(new NewTopic("before", 1, (short) 1)))
                        .all());
                while (idle.size() < FILES) {
                    idle.add(new Socket(InetAddress.getLoopbackAddress(), kagami.port()));
                }
                Eventually.within(SOON).until(() -> kagami.logText().contains("and the logs need the rest"));
                Fill.get(admin.createTopics(List.of(new NewTopic("meanwhile", 20, (short) 1)))
                        .all());
            } finally {
                for (Socket each : idle) {
                    each.close();
                }
            }
            Fill.one(kagami.bootstrap(), "before", "meanwhile");
        }
    }

    private static void commits(KagamiProcess kagami, long offset) {
        Map<TopicPartition, OffsetAndMetadata> at =
                Map.of(new TopicPartition("greedy", 0), new OffsetAndMetadata(offset));
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(admin.alterConsumerGroupOffsets("g", at).all());
            assertThat(Fill.get(admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata()))
                    .isEqualTo(at);
        }
    }
}
