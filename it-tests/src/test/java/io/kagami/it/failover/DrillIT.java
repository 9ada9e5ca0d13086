package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** The drill of docs/mirror/drill.md on three nodes, with Kafka Streams and a transactional producer, and then a real failover. */
@FullTier
class DrillIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String CHANGELOG = "totals-total-changelog";
    private static final List<String> TOPICS = List.of("sales", "totals", "totals-by-shop-repartition", CHANGELOG);
    private static final TopicPartition SALES = new TopicPartition("sales", 0);

    @Test
    void aRestoreLeavesNothingOfTheDrillAndARealFailoverKeepsExactTotals() {
        try (SourceKafka source = SourceKafka.start("drill-source", SourceKafka.Spec.of(Sources.NEWEST));
                MirroringCluster cluster = new MirroringCluster(
                        "drill", Map.of("log.cleaner.backoff.ms", "500", "log.retention.ms", "604800000"))) {
            Fill.create(source.bootstrap(), "sales", 2, Map.of());
            Fill.create(source.bootstrap(), "totals", 2, Map.of());
            Map<String, Long> sums = new HashMap<>();
            try (StreamsApp production = StreamsApp.start(source.bootstrap(), "production")) {
                sell(source.bootstrap(), 200, sums);
                production.awaitTotals(sums);
                cluster.mirror("m", source, TOPICS);
                cluster.node(1)
                        .mirrors("drain", "m", "--topics", "all", "--timeout", "2m")
                        .ok();
                drill(cluster, new HashMap<>(sums));
                sell(source.bootstrap(), 50, sums);
                production.awaitTotals(sums);
            }

            // Refused until the session of the drill's application has expired.
            Eventually.succeeds(PATIENCE, () -> cluster.node(2)
                    .mirrors("restore", "m", "--topics", String.join(",", TOPICS))
                    .ok());

            assertThat(offsets(cluster.bootstrap())).isNotEmpty().isEqualTo(offsets(source.bootstrap()));
            assertThat(overrides(cluster.bootstrap())).isEqualTo(overrides(source.bootstrap()));
            cluster.assertIdenticalTo(source, TOPICS);
            cluster.node(3).mirrors("verify", "m").ok();
            cluster.node(3).mirrors("check", "m").ok();

            source.kill(1);
            cluster.node(1).mirrors("failover", "m", "--topics", "all").ok();
            try (StreamsApp moved = StreamsApp.start(cluster.bootstrap(), "moved")) {
                sell(cluster.bootstrap(), 100, sums);
                moved.awaitTotals(sums);
            }
            assertThat(StreamsApp.totals(cluster.bootstrap()))
                    .as("one total for each real sale")
                    .hasSize(350)
                    .doesNotHaveDuplicates();
        }
    }

    /** Writes, commits, compacts, deletes, changes configs, and abandons a transaction. */
    private static void drill(MirroringCluster cluster, Map<String, Long> sums) {
        cluster.configure(CHANGELOG, "max.compaction.lag.ms", "1000");
        cluster.configure("totals", "retention.ms", "-1");
        try (StreamsApp app = StreamsApp.start(cluster.bootstrap(), "drill")) {
            sell(cluster.bootstrap(), 77, sums);
            app.awaitTotals(sums);
        }
        Eventually.succeeds(PATIENCE, () -> assertThat(Reading.all(cluster.bootstrap(), CHANGELOG, "read_committed"))
                .as("compaction removes mirrored records")
                .hasSizeLessThan(100));
        // Otherwise the new copy's segment would roll, and could be compacted before it is compared.
        cluster.configure(CHANGELOG, "max.compaction.lag.ms", "86400000");
        Admin admin = cluster.nodes().admin();
        Fill.get(admin.deleteRecords(Map.of(SALES, RecordsToDelete.beforeOffset(40)))
                .all());
        Fill.get(admin.alterConsumerGroupOffsets("drill-only", Map.of(SALES, new OffsetAndMetadata(60)))
                .all());
        KafkaProducer<byte[], byte[]> abandoned = till(cluster.bootstrap());
        StreamsApp.sell(abandoned, 4, sums);
        abandoned.close(Duration.ZERO);
    }

    /** With an open transaction. */
    private static KafkaProducer<byte[], byte[]> till(String bootstrap) {
        KafkaProducer<byte[], byte[]> producer = Fill.producer(
                bootstrap,
                Map.of(
                        ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                        "till",
                        ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
                        600_000));
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    private static void sell(String bootstrap, int sales, Map<String, Long> sums) {
        try (KafkaProducer<byte[], byte[]> producer = till(bootstrap)) {
            StreamsApp.sell(producer, sales, sums);
            producer.commitTransaction();
        }
    }

    private static Map<String, OffsetAndMetadata> offsets(String bootstrap) {
        Map<String, OffsetAndMetadata> all = new TreeMap<>();
        try (Admin admin = Fill.admin(bootstrap)) {
            for (String group : List.of("totals", "drill-only")) {
                Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                        .forEach((partition, offset) -> all.put(group + " " + partition, offset));
            }
        }
        return all;
    }

    private static Map<String, String> overrides(String bootstrap) {
        Map<String, String> all = new TreeMap<>();
        try (Admin admin = Fill.admin(bootstrap)) {
            Fill.get(admin.describeConfigs(TOPICS.stream()
                                    .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                                    .toList())
                            .all())
                    .forEach((topic, config) -> config.entries().stream()
                            .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                            .forEach(entry -> all.put(topic.name() + " " + entry.name(), entry.value())));
        }
        return all;
    }
}
