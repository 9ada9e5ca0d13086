package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumer groups go on at the mirror at exactly the offset that they committed at the source. */
@FullTier
class FailoverIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOPIC = "orders";
    private static final TopicPartition P0 = new TopicPartition(TOPIC, 0);
    private static final TopicPartition P1 = new TopicPartition(TOPIC, 1);
    private static final int RECORDS = 100;
    private static final Map<String, String> OFTEN = Map.of("mirror.metadata.refresh.interval.ms", "1000");

    @ParameterizedTest
    @ValueSource(strings = {"2.1.1", Sources.NEWEST})
    void m45_aConsumerGoesOnAtTheMirrorWhereItCommittedAtTheSource(String version) {
        boolean newProtocol = version.equals(Sources.NEWEST);
        try (SourceKafka source = SourceKafka.start("failover-" + version, SourceKafka.Spec.of(version));
                KagamiProcess kagami = KagamiProcess.start("failover-" + version, OFTEN)) {
            Fill.create(source.bootstrap(), TOPIC, 2, Map.of());
            produce(source.bootstrap());
            consumeAndCommit(source.bootstrap(), "g", "classic", Map.of(P0, 37L, P1, 0L));
            if (newProtocol) {
                consumeAndCommit(source.bootstrap(), "g-new", "consumer", Map.of(P0, 11L, P1, 12L));
            }
            commit(source.bootstrap(), "ahead", Map.of(P0, 1000L));
            kagami.createMirror("m", source.bootstrap(), "groups.exclude=secret.*");
            commit(source.bootstrap(), "secret-group", Map.of(P0, 3L));
            kagami.startTopics("m", TOPIC);
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC));
            eventually(kagami, "g", Map.of(P0, 37L, P1, 0L));
            eventually(kagami, "ahead", Map.of(P0, (long) RECORDS));
            if (newProtocol) {
                eventually(kagami, "g-new", Map.of(P0, 11L, P1, 12L));
            }

            // back at the source: back here; back here alone: not followed by anything
            commit(source.bootstrap(), "g", Map.of(P0, 10L));
            eventually(kagami, "g", Map.of(P0, 10L, P1, 0L));
            commit(kagami.bootstrap(), "g", Map.of(P0, 90L));
            aRound(source, kagami, "one");
            aRound(source, kagami, "two");
            assertThat(committed(kagami.bootstrap(), "g")).isEqualTo(Map.of(P0, 90L, P1, 0L));
            commit(source.bootstrap(), "g", Map.of(P0, 93L, P1, 21L));
            eventually(kagami, "g", Map.of(P0, 93L, P1, 21L));
            assertThat(committed(kagami.bootstrap(), "secret-group")).isEmpty();
            assertThat(kagami.mirrors("--describe", "--mirror", "m", "--json")
                            .ok()
                            .out())
                    .contains("\"sync\": \"groups\"", "\"state\": \"OK\"");

            source.kill(1);
            kagami.mirrors("--stop", "--mirror", "m", "--topics", "all").ok();
            assertThat(firstOffsets(kagami.bootstrap(), "g")).isEqualTo(Map.of(P0, 93L, P1, 21L));
            if (newProtocol) {
                assertThat(firstOffsets(kagami.bootstrap(), "g-new")).isEqualTo(Map.of(P0, 11L, P1, 12L));
            }
        }
    }

    @Test
    void settingsOfTheSourceArriveAndThoseThatCouldRemoveRecordsWait() {
        try (SourceKafka source = SourceKafka.start("settings", SourceKafka.Spec.of(Sources.NEWEST));
                KagamiProcess kagami = KagamiProcess.start("settings", OFTEN)) {
            Fill.create(
                    source.bootstrap(),
                    TOPIC,
                    1,
                    Map.of("segment.bytes", "1048576", "retention.ms", "86400000", "min.insync.replicas", "1"));
            Fill.one(source.bootstrap(), TOPIC);
            kagami.createMirror("m", source.bootstrap());
            kagami.startTopics("m", TOPIC);
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(overrides(kagami.bootstrap()))
                            .isEqualTo(Map.of("segment.bytes", "1048576", "retention.ms", "86400000")));
            alter(
                    source.bootstrap(),
                    Map.of("max.message.bytes", "2000000", "retention.ms", "3600000"),
                    "segment.bytes");
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(overrides(kagami.bootstrap()))
                            .isEqualTo(Map.of(
                                    "max.message.bytes",
                                    "2000000",
                                    "retention.ms",
                                    "86400000",
                                    "mirror.log.start.held",
                                    "true")));
            assertThat(kagami.mirrors("--describe", "--mirror", "m", "--json")
                            .ok()
                            .out())
                    .contains("CONFIG_HELD", "retention.ms would change from 86400000 to 3600000");
            try {
                alter(kagami.bootstrap(), Map.of("retention.ms", "3600000"), "max.message.bytes");
                throw new AssertionError("a setting of a mirror topic was changed by hand");
            } catch (InvalidRequestException expected) {
                assertThat(expected).hasMessageContaining("mirror 'm'");
            }
            kagami.mirrors("accept", "m", "--topics", TOPIC, "--yes").ok();
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(overrides(kagami.bootstrap()))
                            .isEqualTo(Map.of("max.message.bytes", "2000000", "retention.ms", "3600000")));
        }
    }

    private static void produce(String bootstrap) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>(TOPIC, 0, null, Fill.bytes("a" + i)));
                producer.send(new ProducerRecord<>(TOPIC, 1, null, Fill.bytes("b" + i)));
            }
        }
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, String group, String protocol) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap,
                ConsumerConfig.GROUP_ID_CONFIG, group,
                ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol,
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false));
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** As a member of the group. */
    private static void consumeAndCommit(
            String bootstrap, String group, String protocol, Map<TopicPartition, Long> offsets) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(bootstrap, group, protocol)) {
            consumer.subscribe(List.of(TOPIC));
            Eventually.within(PATIENCE).until(() -> {
                consumer.poll(Duration.ofMillis(100));
                return consumer.assignment().size() == 2;
            });
            consumer.commitSync(values(offsets));
        }
    }

    /** What members of the group are given first, without a policy for those that find no offset. */
    private static Map<TopicPartition, Long> firstOffsets(String bootstrap, String group) {
        Map<TopicPartition, Long> first = new HashMap<>();
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(bootstrap, group, "classic")) {
            consumer.subscribe(List.of(TOPIC));
            Eventually.within(PATIENCE).until(() -> {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    first.merge(new TopicPartition(record.topic(), record.partition()), record.offset(), Math::min);
                }
                return first.size() == 2;
            });
        }
        return first;
    }

    /** As a tool does. */
    private static void commit(String bootstrap, String group, Map<TopicPartition, Long> offsets) {
        try (Admin admin = Fill.admin(bootstrap)) {
            // a member that has just left may still be known
            Eventually.succeeds(
                    PATIENCE,
                    () -> Fill.get(admin.alterConsumerGroupOffsets(group, values(offsets))
                            .all()
                            .toCompletionStage()
                            .toCompletableFuture()));
        }
    }

    private static Map<TopicPartition, OffsetAndMetadata> values(Map<TopicPartition, Long> offsets) {
        Map<TopicPartition, OffsetAndMetadata> values = new HashMap<>();
        offsets.forEach((partition, offset) -> values.put(partition, new OffsetAndMetadata(offset)));
        return values;
    }

    private static Map<TopicPartition, Long> committed(String bootstrap, String group) {
        try (Admin admin = Fill.admin(bootstrap)) {
            Map<TopicPartition, Long> offsets = new HashMap<>();
            Fill.get(admin.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .toCompletionStage()
                            .toCompletableFuture())
                    .forEach((partition, value) -> offsets.put(partition, value.offset()));
            return offsets;
        }
    }

    private static void eventually(KagamiProcess kagami, String group, Map<TopicPartition, Long> offsets) {
        Eventually.succeeds(
                PATIENCE, () -> assertThat(committed(kagami.bootstrap(), group)).isEqualTo(offsets));
    }

    /** A whole look at the source's groups lies between before and after. */
    private static void aRound(SourceKafka source, KagamiProcess kagami, String marker) {
        commit(source.bootstrap(), "marker-" + marker, Map.of(P0, 1L));
        eventually(kagami, "marker-" + marker, Map.of(P0, 1L));
    }

    private static Map<String, String> overrides(String bootstrap) {
        try (Admin admin = Fill.admin(bootstrap)) {
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
            Map<String, String> overrides = new TreeMap<>();
            Fill.get(admin.describeConfigs(List.of(resource))
                            .values()
                            .get(resource)
                            .toCompletionStage()
                            .toCompletableFuture())
                    .entries()
                    .stream()
                    .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                    .forEach(entry -> overrides.put(entry.name(), entry.value()));
            return overrides;
        }
    }

    private static void alter(String bootstrap, Map<String, String> set, String removed) {
        try (Admin admin = Fill.admin(bootstrap)) {
            List<AlterConfigOp> changes = new java.util.ArrayList<>();
            set.forEach((key, value) -> changes.add(new AlterConfigOp(new ConfigEntry(key, value), OpType.SET)));
            changes.add(new AlterConfigOp(new ConfigEntry(removed, ""), OpType.DELETE));
            Fill.get(
                    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), changes))
                            .all()
                            .toCompletionStage()
                            .toCompletableFuture());
        }
    }
}
