package io.kagami.it.failover;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Kafka returns after a failover to three nodes, and its producers continue. The operator follows the runbook. */
@FullTier
class SplitBrainIT {
    private static final List<String> STEPS =
            new Guide("docs/mirror/failover-problems.md").code("The source's records need a review", "sh");
    private static final String MIRROR = "prod";
    private static final String TOPIC = "orders";

    @AutoClose
    private SourceKafka source;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    void theCommittedRecordsArriveOnce() throws IOException {
        source = SourceKafka.start("split-brain", SourceKafka.Spec.of(Sources.NEWEST));
        cluster = new MirroringCluster("split-brain", Map.of());
        Fill.create(source.bootstrap(), TOPIC, 2, Map.of());
        try (KafkaProducer<byte[], byte[]> forgotten = Fill.producer(
                source.bootstrap(), Map.of("transactional.id", "forgotten", "transaction.timeout.ms", 600_000))) {
            send(source.bootstrap(), "mirrored");
            forgotten.initTransactions();
            forgotten.beginTransaction();
            send(forgotten, "begun");
            failOver();
            send(cluster.bootstrap(), "new");

            source.resume(1);
            send(forgotten, "committed");
            forgotten.commitTransaction();
            forgotten.beginTransaction();
            send(forgotten, "aborted");
            forgotten.abortTransaction();
            send(source.bootstrap(), "plain");
            forgotten.beginTransaction();
            send(forgotten, "late");
            assertReported(12);

            Cli.Result partial = follow("mirrors salvage");
            assertThat(partial.exitCode())
                    .as("a transaction is open: %s", partial)
                    .isEqualTo(1);
            runPrintedCommands(partial);
            assertValues("mirrored", "new", "begun", "committed", "plain");
            forgotten.commitTransaction();
        }

        cluster.makeCoordinator(MIRROR, 2);
        cluster.makeLeader(new TopicPartition(TOPIC, 0), 3);
        awaitMetric(4);

        runPrintedCommands(follow("mirrors salvage").ok());
        assertValues("mirrored", "new", "begun", "committed", "plain", "late");
        awaitMetric(0);
        follow("ledger").ok();
        assertThat(follow("mirrors salvage").ok().out()).doesNotContain("kagami salvage produce");
    }

    private void failOver() {
        cluster.mirror(MIRROR, source, List.of(TOPIC));
        cluster.makeCoordinator(MIRROR, 1);
        cluster.makeLeader(new TopicPartition(TOPIC, 0), 1);
        cluster.makeLeader(new TopicPartition(TOPIC, 1), 2);
        cluster.assertIdenticalTo(source, List.of(TOPIC));
        source.kill(1);
        cluster.command(1, PrivateApi.STOP_MIRROR_TOPICS, MIRROR, TOPIC);
    }

    private void awaitMetric(double offsets) {
        Eventually.succeeds(
                SOON,
                () -> assertThat(cluster.nodes().ids().stream()
                                .mapToDouble(id -> Scraped.of(cluster.node(id))
                                        .value("kagami_mirror_source_tail_records{mirror=\"prod\"}")
                                        .orElseThrow())
                                .sum())
                        .isEqualTo(offsets));
    }

    private void assertReported(int offsets) {
        awaitMetric(offsets);
        String count = TOPIC + " (" + offsets + ")";
        assertThat(follow("mirrors describe").err()).contains(count);
        Eventually.succeeds(
                SOON, () -> assertThat(cluster.node(3).http("/").body()).contains(count));
    }

    private Cli.Result follow(String command) {
        String line = STEPS.stream()
                .filter(step -> step.startsWith("kagami " + command))
                .findFirst()
                .orElseThrow();
        return run(line + " --bootstrap-server " + cluster.bootstrap());
    }

    private static Cli.Result run(String line) {
        return Cli.kagami(ConnectionOptions.words(line).stream().skip(1).toArray(String[]::new));
    }

    private static void runPrintedCommands(Cli.Result salvage) {
        salvage.out()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("kagami "))
                .forEach(line -> run(line).ok());
    }

    private void assertValues(String... values) {
        List<String> lines = Reading.all(cluster.bootstrap(), TOPIC, "read_committed");
        for (String partition : List.of("0 ", "1 ")) {
            assertThat(lines.stream()
                            .filter(line -> line.startsWith(partition))
                            .skip(1)
                            .map(line -> line.substring(line.lastIndexOf(' ') + 1)))
                    .containsExactly(values);
        }
    }

    private static void send(String bootstrap, String value) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            send(producer, value);
        }
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String value) {
        for (int partition = 0; partition < 2; partition++) {
            Fill.get(producer.send(new ProducerRecord<>(TOPIC, partition, null, Fill.bytes(value))));
        }
    }
}
