package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pushes that meet a foreign write, are interrupted, or cannot find the target's last records on Kagami. */
@FullTier
@ExtendWith(Sources.class)
class PushRecoveryIT {
    private static String kafka;
    private static KagamiProcess kagami;

    @BeforeAll
    static void start(SourceKafka shared) {
        kafka = shared.bootstrap();
        kagami = KagamiProcess.start("push-recovery", Pushes.KAGAMI_CONFIG);
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    private static Pushes drained(String topic, Map<String, String> configs) {
        Fill.create(kafka, topic, 1, configs);
        Writes.keys(kafka, topic, "key-", 1);
        Pushes home = new Pushes(topic, kagami.bootstrap(), kafka, List.of(topic));
        home.mirror();
        home.drain();
        return home;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aForeignWriteFailsThePushUntilTheTopicIsRecreated(boolean busy) throws IOException {
        String topic = "push-recovery-foreign-" + busy;
        try (Pushes home = drained(topic, Map.of())) {
            home.push();
            Fill.batches(kagami.bootstrap(), topic, 1, 3);
            home.awaitPushed();
            long offset;
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kafka, Map.of())) {
                offset = Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("foreign"))))
                        .offset();
            }
            if (busy) {
                Fill.batches(kagami.bootstrap(), topic, 1, 10);
            }

            assertForeignWrite(home, offset);
            kagami.restart();
            assertForeignWrite(home, offset);
            assertThat(home.cli("check").exitCode()).isEqualTo(1);
            assertThat(home.attempt(PrivateApi.HAND_OVER_MIRROR_TOPICS))
                    .singleElement()
                    .matches(result -> result.errorCode() != 0);
            Fill.one(kagami.bootstrap(), topic);
            assertThat(home.cli("verify").exitCode()).isEqualTo(1);

            home.push("recreate");
            assertThat(home.salvaged())
                    .anyMatch(record ->
                            record.offset() == offset && record.value().equals(ByteBuffer.wrap(Fill.bytes("foreign"))));
            home.awaitPushed();
            home.handOver(List.of(topic));
            home.assertStandby(List.of(topic));
        }
    }

    private static void assertForeignWrite(Pushes home, long offset) {
        Eventually.succeeds(
                KagamiCluster.SOON,
                () -> assertThat(home.partitions().values()).singleElement().satisfies(status -> {
                    assertThat(status.state()).as("%s", status).isEqualTo(PushState.FAILED.name());
                    assertThat(Notices.values(status.error(), StatusCode.PUSH_FOREIGN_WRITE))
                            .containsEntry("offset", Long.toString(offset));
                }));
    }

    @Test
    void endingAPushRestoresTheConfigsAndALaterPushContinues() {
        String topic = "push-recovery-off";
        Map<String, String> configs = Map.of("message.timestamp.type", "LogAppendTime", "retention.ms", "864000000");
        try (Pushes home = drained(topic, configs)) {
            home.push();
            Writes.transactions(kagami.bootstrap(), topic, 1);
            home.awaitPushed();

            home.push("off");
            assertThat(home.partitions()).isEmpty();
            Eventually.succeeds(
                    KagamiCluster.SOON,
                    () -> assertThat(TopicConfigs.read(kafka, List.of(topic))).containsEntry(topic, configs));

            Writes.transactions(kagami.bootstrap(), topic, 1);
            home.push();
            home.handOver(List.of(topic));
            home.assertStandby(List.of(topic));
            assertThat(home.ledger()).isEmpty();
        }
    }

    @Test
    void timedOutHandoverLeavesTheTopicWritableAndPushed() {
        String topic = "push-recovery-timeout";
        try (Pushes home = drained(topic, Map.of());
                Operator operator = new Operator(kagami)) {
            home.push();
            try (GroupMember member = new GroupMember(
                    kagami.bootstrap(),
                    topic,
                    "classic",
                    (consumer, listener) -> consumer.subscribe(List.of(topic), listener))) {
                Eventually.within(KagamiCluster.SOON).until(() -> member.records() > 0);
                var request = new MirrorTopicsRequest(topic, List.of(topic), List.of(), List.of(), null, 3_000L, null);
                assertThat(operator.ask(PrivateApi.HAND_OVER_MIRROR_TOPICS, request, MirrorResponse.class)
                                .topics())
                        .flatMap(Pushes::codes)
                        .contains(StatusCode.NOT_HANDED_OVER);
            }
            Fill.one(kagami.bootstrap(), topic);
            home.awaitPushed();
            home.handOver(List.of(topic));
        }
    }

    @Test
    void compactedAwayRecordsOfTheTargetAreNoTail() {
        String topic = "push-recovery-compacted";
        try (Pushes home = drained(topic, Writes.RESTING)) {
            List<VisibleRecord> expected = new ArrayList<>(VisibleRecord.read(kafka, List.of(topic)));
            Writes.compact(kagami.bootstrap(), topic, "key-");
            expected.addAll(VisibleRecord.read(kagami.bootstrap(), List.of(topic)));

            home.push();
            home.run(PrivateApi.HAND_OVER_MIRROR_TOPICS);

            VisibleRecord.assertSame(VisibleRecord.read(kafka, List.of(topic)), expected);
            home.assertStandby(List.of());
            assertThat(home.ledger()).isEmpty();
        }
    }
}
