package io.kagami.it.mirror;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.TestDirs;
import io.kagami.it.vendors.Profile;
import io.kagami.it.vendors.VendorProxy;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Two sources with equal topic names, group IDs and producer IDs in one cluster. The first has no topic IDs. */
@FullTier
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PrefixesIT {
    private static final String ORDERS = "orders";

    private static SourceKafka eu;
    private static SourceKafka us;
    private static VendorProxy toUs;
    private static KagamiCluster kagami;
    private static List<String> ownOrders;

    @BeforeAll
    static void start() {
        eu = SourceKafka.start("prefix-eu", new SourceKafka.Spec("2.1.1", 1, Sources.PROPERTIES, "384m"));
        us = SourceKafka.start("prefix-us", new SourceKafka.Spec(Sources.NEWEST, 1, Sources.PROPERTIES, "384m"));
        toUs = new VendorProxy(us.bootstrap(), Profile.KAFKA);
        kagami = KagamiCluster.start("prefixes", 3, Map.of("mirror.metadata.refresh.interval.ms", "1000"));
        fill(eu, "eu", 1);
        fill(us, "us", 2);
        kagami.createTopic(ORDERS, 1, 3);
        Fill.one(kagami.bootstrap(), ORDERS);
        ownOrders = Reading.all(kagami.bootstrap(), ORDERS, "read_uncommitted");
    }

    @AfterAll
    static void stop() throws IOException {
        kagami.close();
        toUs.close();
        eu.close();
        us.close();
    }

    private static void fill(SourceKafka source, String region, long committed) {
        Stream.of(ORDERS, "secret-keys").forEach(topic -> Fill.create(source.bootstrap(), topic, 1, Map.of()));
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(source.bootstrap(), Map.of("transactional.id", "checkout"))) {
            producer.initTransactions();
            for (boolean commits : List.of(true, false)) {
                producer.beginTransaction();
                for (int i = 0; i < 4; i++) {
                    producer.send(new ProducerRecord<>(ORDERS, Fill.bytes(region + i)));
                }
                producer.flush();
                if (commits) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
        commit(source, committed);
    }

    private static void commit(SourceKafka source, long offset) {
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(source.bootstrap(), Map.of("group.id", "billing"))) {
            consumer.commitSync(Map.of(new TopicPartition(ORDERS, 0), new OffsetAndMetadata(offset)));
        }
    }

    private static Cli.Result mirrors(String words) {
        return Cli.kagami(("mirrors " + words + " --bootstrap-server " + kagami.bootstrap()).split(" "));
    }

    private static Path file(String source, String prefix) throws IOException {
        return Files.write(
                TestDirs.fresh("prefix-config").resolve("mirror.properties"),
                List.of(
                        "bootstrap.servers=" + source,
                        "topics.prefix=" + prefix,
                        "failover.mode=covered",
                        "topics.include=.*",
                        "topics.exclude=secret.*"));
    }

    private static void awaitCopy(SourceKafka source, String prefix) {
        Eventually.succeeds(
                SOON,
                () -> RawComparer.assertIdentical(source.bootstrap(), ORDERS, kagami.bootstrap(), prefix + ORDERS));
    }

    private static void awaitOffsets(long inEu, long inUs) {
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Eventually.succeeds(SOON, () -> {
                Map<String, Long> offsets = new HashMap<>();
                Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata())
                        .forEach((partition, offset) -> offsets.put(partition.topic(), offset.offset()));
                assertThat(offsets).isEqualTo(Map.of("eu.orders", inEu, "us.orders", inUs));
            });
        }
    }

    @Test
    @Order(1)
    void eachSourceIsCopiedUnderItsPrefixAndFilteredByItsOwnNames() throws IOException {
        mirrors("create eu --mirror-config " + file(eu.bootstrap(), "eu.")).ok();
        awaitCopy(eu, "eu.");
        Eventually.succeeds(
                SOON,
                () -> assertThat(mirrors("plan us --json --mirror-config " + file(toUs.bootstrap(), "us."))
                                .ok()
                                .out())
                        .contains(StatusCode.PREFIX_EFFECT.name(), StatusCode.PREFIX_OPEN.name()));
        mirrors("create us --mirror-config " + file(toUs.bootstrap(), "us.")).ok();
        awaitCopy(us, "us.");

        assertThat(Reading.all(kagami.bootstrap(), "eu.orders", "read_committed"))
                .hasSize(5)
                .isEqualTo(Reading.all(eu.bootstrap(), ORDERS, "read_committed"));
        assertThat(Reading.all(kagami.bootstrap(), "us.orders", "read_committed"))
                .isEqualTo(Reading.all(us.bootstrap(), ORDERS, "read_committed"));
        assertThat(Reading.all(kagami.bootstrap(), ORDERS, "read_uncommitted")).isEqualTo(ownOrders);
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            assertThat(Fill.get(admin.listTopics().names()))
                    .containsExactlyInAnyOrder(ORDERS, "eu.orders", "us.orders");
            assertThat(Fill.get(admin.describeProducers(List.of(
                                            new TopicPartition("eu.orders", 0), new TopicPartition("us.orders", 0)))
                                    .all())
                            .values())
                    .extracting(state -> state.activeProducers().get(0).producerId())
                    .containsExactly(0L, 0L);
        }
        awaitOffsets(1, 2);
        for (String mirror : List.of("eu", "us")) {
            Eventually.succeeds(SOON, () -> mirrors("check " + mirror).ok());
            mirrors("verify " + mirror).ok();
        }
    }

    @Test
    @Order(2)
    void aGroupThatSubscribesByPatternResumesAtTheOffsetsOfBothSources() {
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                kagami.bootstrap(), Map.of("group.id", "billing", "isolation.level", "read_committed"))) {
            consumer.subscribe(Pattern.compile(".*\\.orders"));
            assertThat(Reading.poll(consumer, 5))
                    .extracting(record -> record.topic() + "@" + record.offset())
                    .containsExactlyInAnyOrder(
                            "eu.orders@1", "eu.orders@2", "eu.orders@3", "us.orders@2", "us.orders@3");
        }
    }

    @Test
    @Order(3)
    void whatWouldRenameATopicOrWriteToTheSourceIsRefused() throws IOException {
        for (String change : List.of(
                "--add-config topics.prefix=de.", "--delete-config topics.prefix", "--add-config quotas.sync=true")) {
            Cli.Result result = Cli.kagami(("configs alter --entity-type cluster-mirrors --entity-name eu " + change
                            + " --bootstrap-server " + kagami.bootstrap())
                    .split(" "));
            assertThat(result.err()).contains("INVALID_CONFIG");
        }
        for (String command : List.of("plan", "create")) {
            assertThat(mirrors(command + " third --json --mirror-config " + file(toUs.bootstrap(), "eu.west."))
                            .err())
                    .contains("INVALID_CONFIG");
        }
        assertThat(mirrors("plan third --json --mirror-config " + file(toUs.bootstrap(), "again."))
                        .out())
                .contains(StatusCode.TOPIC_ID_TAKEN.name());
        for (String command : List.of("forward", "push", "handover", "undo")) {
            Cli.Result result = mirrors(command + " us --topics us.orders --dry-run --json");
            assertThat(result.out()).as(result.toString()).contains("POLICY_VIOLATION");
        }
        assertThat(mirrors("accept us --topics orders --yes").exitCode()).isEqualTo(1);
        try (Operator operator = new Operator(kagami.node(1))) {
            for (PrivateApi command : List.of(PrivateApi.START_MIRROR_TOPICS, PrivateApi.STOP_MIRROR_TOPICS)) {
                assertThat(operator.tell(command, "us", ORDERS).get(0).causes())
                        .containsExactly(StatusCode.PREFIX_MISSING.of("prefix", "us."));
            }
        }
    }

    @Test
    @Order(4)
    void oneSourceFailsOverAndIsRestoredWhileTheOtherContinues() {
        us.kill(1);
        assertThat(mirrors("failover us --topics all --yes --json").ok().out())
                .contains(StatusCode.PREFIX_EFFECT.name());
        Fill.one(kagami.bootstrap(), "us.orders");
        Fill.one(eu.bootstrap(), ORDERS);
        commit(eu, 3);
        awaitCopy(eu, "eu.");
        awaitOffsets(3, 2);

        us.resume(1);
        Eventually.succeeds(SOON, () -> mirrors("restore us --topics all --yes").ok());
        Fill.one(us.bootstrap(), ORDERS);
        commit(us, 4);
        awaitCopy(us, "us.");
        awaitOffsets(3, 4);

        mirrors("drain eu --topics eu.orders --yes").ok();
        Fill.one(kagami.bootstrap(), "eu.orders");
    }

    @Test
    @Order(5)
    void thePurgesOfKafkaStreamsAreNoMistakes() {
        String repartition = "totals-by-shop-repartition";
        Stream.of("sales", "totals").forEach(topic -> Fill.create(us.bootstrap(), topic, 2, Map.of()));
        Map<String, Long> sums = new HashMap<>();
        try (StreamsApp application = StreamsApp.start(us.bootstrap(), "prefixed");
                KafkaProducer<byte[], byte[]> producer = Fill.producer(us.bootstrap(), Map.of());
                Admin admin = Fill.admin(kagami.bootstrap());
                KafkaConsumer<byte[], byte[]> idle = Reading.consumer(us.bootstrap(), Map.of("group.id", "idle"));
                Operator operator = new Operator(kagami.node(1))) {
            StreamsApp.sell(producer, 20, sums);
            application.awaitTotals(sums);
            // Only the application's own group tells a purge from a deletion that has passed this one.
            idle.commitSync(Map.of(
                    new TopicPartition(repartition, 0), new OffsetAndMetadata(0),
                    new TopicPartition(repartition, 1), new OffsetAndMetadata(0)));
            TopicPartition copy = new TopicPartition("us." + repartition, 0);
            Eventually.succeeds(SOON, () -> {
                StreamsApp.sell(producer, 10, sums);
                assertThat(Fill.get(admin.listOffsets(Map.of(copy, OffsetSpec.earliest()))
                                        .partitionResult(copy))
                                .offset())
                        .isGreaterThan(20);
            });
            assertThat(operator.ledger(copy.topic())).isEmpty();
        }
    }

    @Test
    @Order(6)
    void aDeletedTopicIsKeptWithoutAnOfferToUndoAndItsPushDoesNotComeBack() {
        try (Admin source = Fill.admin(us.bootstrap());
                Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(source.deleteTopics(List.of(ORDERS)).all());
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(mirrors("kept us --topics us.orders --json")
                                    .ok()
                                    .out())
                            .containsPattern("\"undoable\": *false"));

            mirrors("create back --source " + us.bootstrap()).ok();
            mirrors("push back --topics eu.orders --yes").ok();
            Eventually.mirrored(SOON, kagami.bootstrap(), us.bootstrap(), List.of("eu.orders"));
            for (String marker : List.of("pushed", "handed-over")) {
                Fill.create(us.bootstrap(), marker, 1, Map.of());
                Eventually.succeeds(
                        SOON,
                        () -> assertThat(Fill.get(admin.listTopics().names())).contains("us." + marker));
                assertThat(Fill.get(admin.listTopics().names())).doesNotContain("us.eu.orders");
                if (marker.equals("pushed")) {
                    mirrors("handover back --topics eu.orders --yes").ok();
                }
            }
        }
    }

    @Test
    @Order(7)
    void theSourceHasReceivedOnlyReads() {
        Set<ApiKeys> reads = Set.of(
                ApiKeys.API_VERSIONS,
                ApiKeys.METADATA,
                ApiKeys.FIND_COORDINATOR,
                ApiKeys.FETCH,
                ApiKeys.OFFSET_FETCH,
                ApiKeys.OFFSET_FOR_LEADER_EPOCH);
        assertThat(toUs.requested())
                .contains(ApiKeys.FETCH)
                .allMatch(api -> reads.contains(api) || api.name().matches("LIST_.*|.*DESCRIBE.*"));
    }
}
