package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TransactionalLoad;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Three nodes of the previous release are upgraded one at a time, while they mirror a real Kafka and serve an acks=all producer. It belongs to no tier,
 * because it needs that release's distribution: run it with {@code it-tests/upgrade}.
 */
class RollingUpgrade {
    private static final int PARTITIONS = 3;
    /** A load that saturates the machine starves a starting CLI, which then misses its connection timeout. */
    private static final int SEND_INTERVAL_MS = Integer.getInteger("upgrade.interval.ms", 100);

    private static final long CLI_TIMEOUT_SECONDS = 600;
    private static final String MIRROR = "dr";
    private static final String GROUP = "readers";
    private static final String LOCAL = "local";
    private static final String EVENTS = "events";
    private static final String PAYMENTS = "payments";
    private static final String STOPPED_BEFORE = "stopped-before";
    private static final String STOPPED_EARLY = "stopped-early";
    private static final String DRAINED_EARLY = "drained-early";
    private static final List<String> LOADED = List.of(EVENTS, PAYMENTS);
    private static final List<String> TOPICS = List.of(EVENTS, PAYMENTS, STOPPED_BEFORE, STOPPED_EARLY, DRAINED_EARLY);

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));
    private final Path current = Checkout.distribution();
    /** The content of each topic after its failover and one write to each partition. */
    private final Map<String, List<String>> failedOver = new HashMap<>();

    @AutoClose
    private SourceKafka source;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    void aClusterIsUpgradedNodeByNodeUnderLoad() throws IOException {
        assertThat(previous.resolve("bin/kagami"))
                .as("the earlier release; run it-tests/upgrade DISTRIBUTION")
                .isExecutable();
        assertThat(Files.isSameFile(previous, current))
                .as("the earlier release is this build")
                .isFalse();
        startThePreviousRelease();

        upgradeUnderLoad();

        cluster.assertIdenticalTo(source, LOADED);
        for (String topic : TOPICS) {
            assertThat(cluster.<List<?>>ask(1, operator -> operator.ledger(topic)))
                    .as("ledger entries of %s", topic)
                    .isEmpty();
        }
        failOverWithoutTheSource();
        failedOver.forEach((topic, content) -> {
            assertThat(content(topic)).as("content of %s", topic).isEqualTo(content);
            assertThat(cluster.<List<?>>ask(2, operator -> operator.receipts(topic)))
                    .as("receipts of %s", topic)
                    .hasSize(1);
        });
        cluster.nodes().assertReplicasIdentical();
    }

    private void startThePreviousRelease() {
        source = SourceKafka.start("upgrade", SourceKafka.Spec.of(Sources.NEWEST));
        for (String topic : TOPICS) {
            Fill.create(source.bootstrap(), topic, PARTITIONS, Map.of());
            Fill.batches(source.bootstrap(), topic, PARTITIONS, 10);
        }
        cluster = new MirroringCluster("upgrade", Map.of(), previous);
        cluster.nodes().createTopic(LOCAL, PARTITIONS, 3);
        cluster.mirror(MIRROR, source, TOPICS, "groups.sync.interval.ms=1000");
    }

    /** The coordinator is first the only new node and then the only old one, so that each release calls the other. */
    @SuppressWarnings("try") // The transactional load only has to run.
    private void upgradeUnderLoad() throws IOException {
        ClientProperties sourceClient = ClientProperties.of("bootstrap.servers", source.bootstrap());
        try (SteadyLoad local = new SteadyLoad(cluster.nodes().client(), LOCAL, PARTITIONS, SEND_INTERVAL_MS);
                SteadyLoad events = new SteadyLoad(sourceClient, EVENTS, PARTITIONS, SEND_INTERVAL_MS);
                TransactionalLoad payments = new TransactionalLoad(source.bootstrap(), PAYMENTS, PARTITIONS)) {
            assertWorks("no node is upgraded", 1, local);

            failOver(previous, 1, STOPPED_BEFORE);

            upgrade(1, local);
            assertWorks("node 1 is upgraded", 1, local);
            failOver(previous, 2, STOPPED_EARLY);
            upgrade(2, local);
            assertWorks("nodes 1 and 2 are upgraded", 3, local);
            failOver(current, 1, DRAINED_EARLY, "--drain", "--timeout", "60s");
            upgrade(3, local);
            keepToThePresentTopics();
            assertWorks("all nodes are upgraded", 3, local);

            // A new metadata version applies only now, so this is the first start on what it stores.
            cluster.node(3).kill9();
            local.awaitProgress();
            cluster.heal();
            assertWorks("an upgraded node was killed", 2, local);

            events.stopAndVerify();
            local.stopAndVerify();
        }
    }

    private void upgrade(int id, SteadyLoad local) {
        KagamiProcess node = cluster.node(id);
        node.sigterm();
        local.awaitProgress();
        node.distribution(current);
        cluster.heal();
    }

    /** Makes every node the leader of one partition of each topic. */
    private void spreadLeaders(String step, int coordinator, SteadyLoad local) {
        Announce.say(step);
        for (String topic : Stream.concat(TOPICS.stream(), Stream.of(LOCAL)).toList()) {
            cluster.nodes().ids().forEach(id -> cluster.makeLeader(new TopicPartition(topic, id - 1), id));
        }
        cluster.makeCoordinator(MIRROR, coordinator);
        local.awaitProgress();
    }

    /** Both CLIs get complete results through every node. */
    private void assertWorks(String step, int coordinator, SteadyLoad local) {
        spreadLeaders(step, coordinator, local);
        awaitMirrorProgress(coordinator);
        assertGroupOffsetsAreSynced();

        Map<String, Object> states = new TreeMap<>();
        for (String topic : TOPICS) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                states.put(topic + "-" + partition, failedOver.containsKey(topic) ? "STOPPED" : "MIRRORING");
            }
        }
        for (int via : cluster.nodes().ids()) {
            for (Path cli : List.of(previous, current)) {
                ConditionFactory soon =
                        Eventually.within(SOON).alias(step + ": the CLI of " + cli + " through node " + via);
                soon.untilAsserted(() -> assertThat(describe(cli, via)).isEqualTo(states));
                soon.untilAsserted(() -> mirrors(cli, via, "--check").ok());
            }
        }
    }

    /** Waits until every loaded partition has committed a record that reached the source after this call. */
    private void awaitMirrorProgress(int via) {
        Map<String, Long> before = Eventually.ends(source.bootstrap(), LOADED);
        for (String topic : LOADED) {
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(cluster.describe(via, MIRROR, topic))
                            .hasSize(PARTITIONS)
                            .allSatisfy(partition -> assertThat(partition.destinationOffset())
                                    .as("%s: %s", topic, partition)
                                    .isGreaterThan(before.get(topic + "-" + partition.partition()))));
        }
    }

    private void assertGroupOffsetsAreSynced() {
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), List.of(EVENTS));
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            offsets.put(
                    new TopicPartition(EVENTS, partition), new OffsetAndMetadata(ends.get(EVENTS + "-" + partition)));
        }
        try (Admin admin = Fill.admin(source.bootstrap())) {
            Fill.get(admin.alterConsumerGroupOffsets(GROUP, offsets).all());
        }
        Eventually.succeeds(SOON, () -> {
            Map<TopicPartition, OffsetAndMetadata> synced = Fill.get(
                    cluster.nodes().admin().listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata());
            offsets.forEach(
                    (partition, committed) -> assertThat(synced.get(partition).offset())
                            .as("%s", partition)
                            .isEqualTo(committed.offset()));
        });
    }

    private void failOver(Path cli, int via, String topic, String... options) {
        RawComparer.assertIdentical(source.bootstrap(), cluster.bootstrap(), topic);
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), List.of(topic));
        List<String> arguments = new ArrayList<>(List.of("--stop", "--topics", topic));
        arguments.addAll(List.of(options));
        mirrors(cli, via, arguments.toArray(String[]::new)).ok();
        assertWritable(topic, ends);
    }

    private void failOverWithoutTheSource() {
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), LOADED);
        source.kill(1);
        mirrors(current, 1, "--stop", "--topics", String.join(",", LOADED)).ok();
        LOADED.forEach(topic -> assertWritable(topic, ends, 1_000, Long.MAX_VALUE));
    }

    private void assertWritable(String topic, Map<String, Long> sourceEnds) {
        assertWritable(topic, sourceEnds, 1, 1);
    }

    /** The producer reset takes one offset, and a gap more. */
    private void assertWritable(String topic, Map<String, Long> sourceEnds, long skippedMin, long skippedMax) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(cluster.bootstrap(), Map.of())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, partition, null, Fill.bytes("new"));
                assertThat(Fill.get(producer.send(record)).offset() - sourceEnds.get(topic + "-" + partition))
                        .as("offsets without records in %s-%d", topic, partition)
                        .isBetween(skippedMin, skippedMax);
            }
        }
        failedOver.put(topic, content(topic));
    }

    private List<String> content(String topic) {
        return Reading.all(cluster.bootstrap(), topic, "read_committed");
    }

    /** The state of each partition, by {@code topic-partition}. */
    private Map<String, Object> describe(Path cli, int via) {
        Map<String, Object> states = new TreeMap<>();
        List<?> mirrors = (List<?>)
                JsonText.read(mirrors(cli, via, "--describe", "--json").ok().out());
        for (Object row : (List<?>) ((Map<?, ?>) mirrors.get(0)).get("partitions")) {
            Map<?, ?> partition = (Map<?, ?>) row;
            states.put(partition.get("topic") + "-" + partition.get("partition"), partition.get("state"));
        }
        return states;
    }

    /** The upgrade page's step for a mirror without topics.include. The config is refused until every node has registered its release. */
    private void keepToThePresentTopics() {
        List<String> alter = List.of(
                "configs",
                "alter",
                "--bootstrap-server",
                cluster.node(3).bootstrap(),
                "--entity-type",
                "cluster-mirrors",
                "--entity-name",
                MIRROR,
                "--add-config",
                "topics.started=");
        Eventually.within(SOON)
                .untilAsserted(
                        () -> Cli.run(current.resolve("bin/kagami").toString(), alter, Map.of(), CLI_TIMEOUT_SECONDS)
                                .ok());
    }

    private Cli.Result mirrors(Path cli, int via, String... arguments) {
        List<String> all = new ArrayList<>(
                List.of("mirrors", "--bootstrap-server", cluster.node(via).bootstrap(), "--mirror", MIRROR));
        all.addAll(List.of(arguments));
        return Cli.run(cli.resolve("bin/kagami").toString(), all, Map.of(), CLI_TIMEOUT_SECONDS);
    }
}
