package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Topics that are deleted here and mirrored again, or get partitions of their own after a stop, seen by ordinary clients. */
@ExtendWith(Sources.class)
@FullTier
class TopicsOfAMirrorIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOPIC = "comes-back";

    @Test
    void aTopicThatIsDeletedHereAndMirroredAgainIsTheSameOneToItsReadersAndHasNothingOfItsFormerSelf(SourceKafka source)
            throws Exception {
        Fill.create(source.bootstrap(), TOPIC, 1, Map.of());
        produce(source.bootstrap(), 0, 10);
        try (KagamiProcess kagami = KagamiProcess.start("topics");
                Admin admin = Fill.admin(kagami.bootstrap());
                KafkaConsumer<byte[], byte[]> reader = Reading.consumer(
                        kagami.bootstrap(),
                        // looks at the metadata when it has to only
                        Map.of(ConsumerConfig.GROUP_ID_CONFIG, "g", ConsumerConfig.METADATA_MAX_AGE_CONFIG, 600_000))) {
            kagami.createMirror("m", source.bootstrap());
            kagami.startTopics("m", TOPIC);
            reader.subscribe(List.of(TOPIC));
            assertThat(Reading.poll(reader, 10)).hasSize(10);
            reader.commitSync();
            Uuid id = id(source.bootstrap());
            assertThat(id(kagami.bootstrap())).isEqualTo(id);

            assertThatThrownBy(() -> admin.deleteTopics(List.of(TOPIC)).all().get())
                    .hasCauseInstanceOf(InvalidRequestException.class);
            kagami.mirrors("--stop", "--mirror", "m", "--topics", TOPIC).ok();
            admin.deleteTopics(List.of(TOPIC)).all().get();
            Eventually.succeeds(PATIENCE, () -> assertThat(admin.listConsumerGroupOffsets("g")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .isEmpty());
            kagami.startTopics("m", TOPIC);
            assertThat(id(kagami.bootstrap())).isEqualTo(id);
            produce(source.bootstrap(), 10, 5);
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC));
            RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), TOPIC);
            assertThat(Reading.poll(reader, 5))
                    .extracting(ConsumerRecord::offset)
                    .containsExactly(10L, 11L, 12L, 13L, 14L);

            assertThatThrownBy(() -> grow(admin, 2)).hasCauseInstanceOf(InvalidRequestException.class);
            kagami.mirrors("--stop", "--mirror", "m", "--topics", TOPIC).ok();
            // nobody wrote to it: it goes on as if it had not been stopped
            kagami.startTopics("m", TOPIC);
            produce(source.bootstrap(), 15, 5);
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC));
            RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), TOPIC);

            kagami.mirrors("--stop", "--mirror", "m", "--topics", TOPIC).ok();
            grow(admin, 2);
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kagami.bootstrap(), Map.of())) {
                assertThat(Fill.get(producer.send(new ProducerRecord<>(TOPIC, 1, null, Fill.bytes("own"))))
                                .offset())
                        .isZero();
                kagami.restart();
                assertThat(Fill.get(producer.send(new ProducerRecord<>(TOPIC, 1, null, Fill.bytes("own"))))
                                .offset())
                        .isEqualTo(1);
            }
            assertThat(kagami.states("m")).containsEntry(TOPIC + "-1", "STOPPED");
        }
    }

    private static void grow(Admin admin, int partitions) throws InterruptedException, ExecutionException {
        admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(partitions)))
                .all()
                .get();
    }

    private static Uuid id(String bootstrap) throws InterruptedException, ExecutionException {
        try (Admin admin = Fill.admin(bootstrap)) {
            return admin.describeTopics(List.of(TOPIC))
                    .allTopicNames()
                    .get()
                    .get(TOPIC)
                    .topicId();
        }
    }

    private static void produce(String bootstrap, int from, int count) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            for (int i = from; i < from + count; i++) {
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, 0, null, Fill.bytes("r" + i))));
            }
        }
    }
}
