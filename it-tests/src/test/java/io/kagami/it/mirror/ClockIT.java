package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.Broker;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.ScriptedSource;
import io.kagami.it.support.ScriptedSource.Topic;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A Kagami in this process whose machine has the wrong time. */
@FullTier
class ClockIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String TOPIC = "timed";

    /** A member that keeps its partitions when it ends, until its session does. */
    private static KafkaConsumer<byte[], byte[]> member(String bootstrap, String name) {
        KafkaConsumer<byte[], byte[]> member = Reading.consumer(
                bootstrap,
                Map.of(
                        ConsumerConfig.GROUP_ID_CONFIG,
                        "g",
                        ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
                        name,
                        ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
                        6_000));
        member.subscribe(List.of(TOPIC));
        return member;
    }

    @Test
    void m44_theClockOfTheDestinationIsOneHourOffAndThenSetRight() throws IOException {
        AtomicLong offMs = new AtomicLong(Duration.ofHours(1).toMillis());
        InstantSource clock = () -> Instant.now().plusMillis(offMs.get());
        AtomicReference<String> fatal = new AtomicReference<>();
        try (ScriptedSource source = ScriptedSource.start(1);
                Broker broker = Broker.start(config(), clock, (what, failure) -> fatal.set(what + ": " + failure))) {
            Topic topic = source.create(TOPIC, 1);
            source.change(() -> topic.log(0).append(10));
            String bootstrap =
                    "127.0.0.1:" + broker.addresses().get("PLAINTEXT").getPort();
            try (Operator operator = new Operator(bootstrap)) {
                operator.create("m", source.bootstrap(), "topics.include=" + TOPIC);
                Eventually.mirrored(SOON, source.bootstrap(), bootstrap, List.of(TOPIC));
                try (KafkaConsumer<byte[], byte[]> first = member(bootstrap, "first")) {
                    assertThat(Reading.poll(first, 10)).hasSize(10);
                    first.commitSync();
                }
                offMs.set(0);
                source.change(() -> topic.log(0).append(5));
                try (KafkaConsumer<byte[], byte[]> second = member(bootstrap, "second")) {
                    // once the session of the first has ended: in seconds, whatever the clock did
                    assertThat(Reading.poll(second, 5)).hasSize(5);
                    operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", TOPIC);
                    try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
                        Fill.get(producer.send(new ProducerRecord<>(TOPIC, Fill.bytes("written here"))));
                    }
                    assertThat(Reading.poll(second, 1)).hasSize(1);
                }
                assertThat(Reading.all(bootstrap, TOPIC, "read_committed")).hasSize(1 + 16);
            }
        }
        assertThat(fatal.get()).isNull();
    }

    @ParameterizedTest
    @ValueSource(longs = {-3, 240})
    void m44_recordsAreStampedAndKeptByTheTimeAsItIsNow(long offHours) throws IOException {
        AtomicLong offMs = new AtomicLong(Duration.ofHours(offHours).toMillis());
        InstantSource clock = () -> Instant.now().plusMillis(offMs.get());
        AtomicReference<String> fatal = new AtomicReference<>();
        try (Broker broker = Broker.start(config(), clock, (what, failure) -> fatal.set(what + ": " + failure))) {
            String bootstrap =
                    "127.0.0.1:" + broker.addresses().get("PLAINTEXT").getPort();
            String week = Long.toString(Duration.ofDays(7).toMillis());
            Fill.create(bootstrap, "kept", 1, Map.of("retention.ms", week));
            Fill.create(
                    bootstrap, "stamped", 1, Map.of("retention.ms", week, "message.timestamp.type", "LogAppendTime"));
            Fill.create(bootstrap, "brief", 1, Map.of("retention.ms", "1000"));
            offMs.set(0);
            Instant before = Instant.now();
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
                for (String topic : List.of("kept", "stamped", "brief")) {
                    long stamp = Fill.get(producer.send(new ProducerRecord<>(topic, Fill.bytes("now"))))
                            .timestamp();
                    assertThat(Instant.ofEpochMilli(stamp))
                            .isBetween(before.minusMillis(1), Instant.now().plusMillis(1));
                }
            }
            if (offHours > 0) { // set ahead, it deletes nothing for a while
                Eventually.succeeds(
                        SOON,
                        () -> assertThat(Reading.all(bootstrap, "brief", "read_committed"))
                                .containsExactly("0 from 1 to 1"));
            }
            assertThat(Reading.all(bootstrap, "kept", "read_committed")).hasSize(1 + 1);
            assertThat(Reading.all(bootstrap, "stamped", "read_committed")).hasSize(1 + 1);
        }
        assertThat(fatal.get()).isNull();
    }

    private static BrokerConfig config() throws IOException {
        Path dir = TestDirs.fresh("clock");
        Path file = Files.write(
                dir.resolve("kagami.properties"),
                List.of(
                        "log.dirs=" + dir.resolve("data"),
                        "listeners=PLAINTEXT://127.0.0.1:0",
                        "metrics.listener=",
                        "log.retention.ms=-1",
                        "log.retention.check.interval.ms=500",
                        "offsets.topic.num.partitions=1",
                        "mirror.state.topic.num.partitions=1",
                        "group.initial.rebalance.delay.ms=0",
                        "mirror.metadata.refresh.interval.ms=500"));
        return BrokerConfig.load(file, List.of());
    }
}
