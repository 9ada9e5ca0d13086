package io.kagami.it.vendors;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Mirrors and moves Apache Kafka's topics through each profile, and compares what consumers get. The three nodes have the default settings. */
@FullTier
@ExtendWith(Sources.class)
class ProfilesIT {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final String COMMITTED = "read_committed";

    private static KagamiCluster cluster;
    private static Commands kagami;
    private static SourceKafka target;

    @BeforeAll
    static void start() {
        cluster = KagamiCluster.stopped(
                "profiles", 3, Map.of("default.replication.factor", "3", "min.insync.replicas", "2"));
        cluster.ids().forEach(id -> cluster.node(id).asShipped());
        cluster.start();
        cluster.awaitBrokers();
        kagami = new Commands(cluster.bootstrap());
        target = SourceKafka.start("profiles-target", SourceKafka.Spec.of(Sources.NEWEST));
    }

    @AfterAll
    static void stop() {
        target.close();
        cluster.close();
    }

    /** Each call ends with an aborted transaction, if the service has transactions. */
    private static void write(SourceKafka source, Profile profile, String topic) {
        try (KafkaProducer<byte[], byte[]> plain =
                Fill.producer(source.bootstrap(), Map.of("compression.type", "lz4"))) {
            for (int batch = 0; batch < 3; batch++) {
                send(plain, topic, "plain" + batch);
            }
        }
        if (profile.versions().containsKey(ApiKeys.END_TXN)) {
            try (KafkaProducer<byte[], byte[]> producer =
                    Fill.producer(source.bootstrap(), Map.of("transactional.id", topic))) {
                producer.initTransactions();
                for (String outcome : List.of("aborted", "committed", "aborted")) {
                    producer.beginTransaction();
                    send(producer, topic, outcome);
                    if (outcome.equals("committed")) {
                        producer.commitTransaction();
                    } else {
                        producer.abortTransaction();
                    }
                }
            }
        }
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, String value) {
        for (int i = 0; i < 7; i++) {
            producer.send(new ProducerRecord<>(topic, 0, Fill.bytes(value + i), Fill.bytes(value)));
        }
        producer.flush();
    }

    private static void assertSameRecords(SourceKafka source, String topic) {
        Eventually.succeeds(SOON, () -> assertThat(Reading.all(cluster.bootstrap(), topic, COMMITTED))
                .isEqualTo(Reading.all(source.bootstrap(), topic, COMMITTED)));
    }

    private static void awaitReady(String mirror) {
        Eventually.succeeds(SOON, () -> kagami.mirrors("check " + mirror).exitsWith(0));
    }

    /** The source's batches show transactions, and it hides the topics that a cut needs. */
    private static void doWithoutCut(String mirror) {
        Eventually.succeeds(SOON, () -> assertThat(
                        kagami.mirrors("check " + mirror).exitsWith(1).findings("ERROR"))
                .containsExactly(StatusCode.CUT_ABSENT.name()));
        kagami.alter(mirror, "failover.mode=covered").exitsWith(0);
    }

    @ParameterizedTest
    @EnumSource(names = {"REDPANDA", "EVENT_HUBS", "WARPSTREAM", "MSK_SERVERLESS"})
    void aStandbyServesWhatTheSourceDid(Profile profile, SourceKafka source) throws IOException {
        String mirror = profile.name().toLowerCase(Locale.ROOT).replace('_', '-');
        String drained = mirror + "-drained";
        String lost = mirror + "-lost";
        Fill.create(source.bootstrap(), drained, 2, Map.of());
        Fill.create(source.bootstrap(), lost, 1, Map.of("cleanup.policy", "compact"));
        List.of(drained, lost).forEach(topic -> write(source, profile, topic));
        MoveRun.commit(source.bootstrap(), mirror, drained, 9);
        try (VendorProxy proxy = new VendorProxy(source.bootstrap(), profile)) {
            Path file = Commands.mirrorFile(proxy, "topics.include=" + drained + "," + lost);
            Commands.Output plan = kagami.mirrors("plan " + mirror + " --mirror-config " + file)
                    .exitsWith(0);
            assertThat(plan.supported()).containsExactly("forwarding");
            kagami.mirrors("create " + mirror + " --mirror-config " + file).exitsWith(0);
            List.of(drained, lost).forEach(topic -> assertSameRecords(source, topic));
            List.of(drained, lost).forEach(topic -> write(source, profile, topic));
            List.of(drained, lost).forEach(topic -> assertSameRecords(source, topic));
            if (profile.versions().containsKey(ApiKeys.END_TXN) && !profile.has(Profile.Trait.REBUILDS_BATCHES)) {
                doWithoutCut(mirror);
            }
            awaitReady(mirror);
            assertThat(kagami.mirrors("check " + mirror).supported()).containsExactly("forwarding");
            kagami.mirrors("verify " + mirror).exitsWith(0);
            assertTombstonesStay(profile, cluster.bootstrap(), lost);

            write(source, profile, drained);
            MoveRun.commit(source.bootstrap(), mirror, drained, 15);
            List<String> before = Reading.all(source.bootstrap(), drained, COMMITTED);
            kagami.mirrors("drain " + mirror + " --yes --topics " + drained).exitsWith(0);
            assertThat(records(Reading.all(cluster.bootstrap(), drained, COMMITTED)))
                    .isEqualTo(records(before));
            assertThat(MoveRun.committed(cluster.bootstrap(), mirror).get(new TopicPartition(drained, 0)))
                    .returns(15L, OffsetAndMetadata::offset);
            assertThat(kagami.mirrors("push " + mirror + " --dry-run --topics " + drained)
                            .exitsWith(1)
                            .text())
                    .contains(StatusCode.PUSH_UNSUPPORTED.name());
        }
        kagami.mirrors("failover " + mirror + " --yes --topics " + lost).exitsWith(0);
        assertThat(records(Reading.all(cluster.bootstrap(), lost, COMMITTED)))
                .isEqualTo(records(Reading.all(source.bootstrap(), lost, COMMITTED)));
        Fill.one(cluster.bootstrap(), drained);
        kagami.mirrors("delete " + mirror + " --yes").exitsWith(0);
    }

    /** Without the ranges of offsets, to which a failover adds its control record. */
    private static List<String> records(List<String> lines) {
        return lines.stream()
                .filter(line -> !line.matches("\\d+ from \\d+ to \\d+"))
                .toList();
    }

    private static void assertTombstonesStay(Profile profile, String bootstrap, String topic) {
        if (profile.has(Profile.Trait.KEEPS_TOMBSTONES)) {
            assertThat(Long.parseLong(MoveRun.config(bootstrap, topic, "delete.retention.ms")))
                    .isBetween(Duration.ofDays(36_500).toMillis(), Long.MAX_VALUE / 2);
        }
    }

    @Test
    void aBatchThatBeginsBelowTheFetchOffsetIsTrimmed(SourceKafka source) throws IOException {
        String topic = "profiles-aligned";
        Fill.create(source.bootstrap(), topic, 1, Map.of());
        try (VendorProxy proxy = new VendorProxy(source.bootstrap(), Profile.WARPSTREAM)) {
            proxy.imitation().alignBatches(100);
            kagami.mirrors("create aligned --mirror-config " + Commands.mirrorFile(proxy, "topics.include=" + topic))
                    .exitsWith(0);
            for (int round = 0; round < 4; round++) {
                write(source, Profile.EVENT_HUBS, topic);
                write(source, Profile.EVENT_HUBS, topic);
                assertSameRecords(source, topic);
            }
            kagami.mirrors("verify aligned").exitsWith(0);
            kagami.mirrors("drain aligned --yes --topics all").exitsWith(0);
        }
    }

    @Test
    void aSalvageLeavesOutTheAbortedRecordsOfASourceWithoutMarkers(SourceKafka source) throws IOException {
        String topic = "profiles-salvaged";
        Fill.create(source.bootstrap(), topic, 1, Map.of());
        write(source, Profile.WARPSTREAM, topic);
        try (VendorProxy proxy = new VendorProxy(source.bootstrap(), Profile.WARPSTREAM)) {
            kagami.mirrors("create salvaged --mirror-config " + Commands.mirrorFile(proxy, "topics.include=" + topic))
                    .exitsWith(0);
            assertSameRecords(source, topic);
            kagami.mirrors("failover salvaged --yes --topics all").exitsWith(0);
            write(source, Profile.WARPSTREAM, topic);
            for (int run = 0; run < 2; run++) {
                kagami.mirrors("salvage salvaged --append --yes --topics all").exitsWith(0);
            }
            assertThat(records(Reading.all(cluster.bootstrap(), topic, COMMITTED)))
                    .hasSameSizeAs(records(Reading.all(source.bootstrap(), topic, COMMITTED)));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"REDPANDA", "EVENT_HUBS", "WARPSTREAM", "MSK_SERVERLESS"})
    void aMoveToKafkaKeepsOffsets(Profile profile, SourceKafka source) throws IOException {
        String topic = "moved-" + profile;
        String compacted = topic + "-compacted";
        Fill.create(source.bootstrap(), topic, 2, Map.of());
        Fill.create(source.bootstrap(), compacted, 1, Map.of("cleanup.policy", "compact"));
        List.of(topic, compacted).forEach(each -> write(source, profile, each));
        MoveRun.commit(source.bootstrap(), topic, topic, 9);
        try (VendorProxy proxy = new VendorProxy(source.bootstrap(), profile)) {
            MoveRun.fresh(topic)
                    .begin(proxy.bootstrap(), target.bootstrap(), topic + "," + compacted, "--finish")
                    .finished();
        }
        MoveRun.assertMoved(source.bootstrap(), target.bootstrap(), topic, compacted);
        assertThat(MoveRun.committed(target.bootstrap(), topic))
                .isEqualTo(MoveRun.committed(source.bootstrap(), topic));
        assertTombstonesStay(profile, target.bootstrap(), compacted);
    }
}
