package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.mirror.failover.core.StopSequence.Step;
import io.kagami.protocol.PrivateApi;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/**
 * Failover with the source dead and transactions open there: a broker that is killed at every step of the stop goes on by itself, ends where one that was
 * left in peace does, and leaves logs that clients and tools of Kafka take for their own.
 */
@FullTier
class StopIT {
    private static final long GAP = 100;

    private static final String TOOL = "org.apache.kafka.tools.DumpLogSegments";
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Behind each step, and in the middle of those that write more than once. */
    static final List<String> FAILPOINTS = List.of(
            "stop:begun",
            "stop:after-close",
            "stop:after-force",
            "stop:after-position",
            "stop:after-epoch",
            "stop:aborts-written",
            "stop:after-abort",
            "stop:reset-written",
            "stop:gap-written",
            "stop:after-reset",
            "stop:after-producer_ids",
            "stop:stopped",
            "stop:released",
            "stop:after-receipt");

    @Test
    void m28_aFailoverWithTheSourceDeadThatIsKilledAtEachStepEndsAsOneThatIsNot() throws IOException {
        List<String> topics = List.of("killed", "calm");
        List<KafkaProducer<byte[], byte[]>> open = new ArrayList<>();
        try (SourceKafka source = SourceKafka.start("stop", SourceKafka.Spec.of(Sources.NEWEST));
                KagamiProcess kagami = KagamiProcess.start("stop")) {
            topics.forEach(topic -> open.addAll(fill(source, topic)));
            // An estimate would differ between the two failovers.
            kagami.createMirror("m", source.bootstrap(), "failover.offset.gap=" + GAP);
            kagami.startTopics("m", String.join(",", topics));
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), topics);
            Map<String, Long> ends = Eventually.ends(kagami.bootstrap(), topics);
            source.kill(1);
            killAtEachStep(kagami);
            kagami.start();
            try (Operator operator = new Operator(kagami)) {
                operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", "calm");
                topics.forEach(topic -> assertPromoted(kagami, operator, topic, ends));
                assertEveryClientReads(kagami, "killed");
                assertThat(whereItEnded(operator, "killed")).isEqualTo(whereItEnded(operator, "calm"));
            }
            kagami.sigterm();
            dump(source, kagami, topics);
        } finally {
            open.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    private static void killAtEachStep(KagamiProcess kagami) {
        assertThat(FAILPOINTS)
                .as("a new step needs its failpoint here")
                .containsAll(Arrays.stream(Step.values())
                        .filter(step -> step != Step.DONE)
                        .map(step -> "stop:after-" + step.name().toLowerCase(Locale.ROOT))
                        .toList());
        kagami.sigterm();
        kagami.failpoint(FAILPOINTS.get(0));
        kagami.start();
        Cli.Result cut = kagami.mirrors("--stop", "--mirror", "m", "--topics", "killed");
        assertThat(cut.exitCode()).as("stop that lost its broker").isNotZero();
        kagami.awaitFailpoint();
        for (String next : FAILPOINTS.subList(1, FAILPOINTS.size())) {
            // nobody asks again: it goes on by itself, and comes one step further
            kagami.failpoint(next);
            kagami.spawn();
            kagami.awaitFailpoint();
        }
        kagami.failpoint(null);
    }

    /** What its one receipt says of the topic's partitions, without what is another in each topic. */
    private static List<List<Object>> whereItEnded(Operator operator, String topic) {
        List<Map<String, Object>> receipts = operator.receipts(topic);
        assertThat(receipts).as("receipts of " + topic).hasSize(1);
        List<List<Object>> partitions = new ArrayList<>();
        for (Object each : (List<?>) receipts.get(0).get("partitions")) {
            Map<?, ?> partition = (Map<?, ?>) each;
            List<Object> aborted = new ArrayList<>();
            ((List<?>) partition.get("aborted")).forEach(one -> aborted.add(((Map<?, ?>) one).get("firstOffset")));
            partitions.add(List.of(
                    partition.get("lastMirroredEpoch"),
                    partition.get("lastMirroredOffset"),
                    partition.get("endOffset"),
                    aborted));
        }
        return partitions;
    }

    /** Partition 0 has one transaction committed and one open, partition 1 two open; both have records of an idempotent producer. */
    private static List<KafkaProducer<byte[], byte[]>> fill(SourceKafka source, String topic) {
        Fill.create(source.bootstrap(), topic, 2, Map.of());
        try (KafkaProducer<byte[], byte[]> plain = Fill.producer(source.bootstrap(), Map.of())) {
            for (int i = 0; i < 10; i++) {
                Fill.get(plain.send(new ProducerRecord<>(topic, i % 2, null, Fill.bytes("plain"))));
            }
        }
        KafkaProducer<byte[], byte[]> first = transactional(source, topic + "-first");
        first.beginTransaction();
        Fill.get(first.send(new ProducerRecord<>(topic, 0, null, Fill.bytes("committed"))));
        first.commitTransaction();
        first.beginTransaction();
        Fill.get(first.send(new ProducerRecord<>(topic, 0, null, Fill.bytes("open"))));
        Fill.get(first.send(new ProducerRecord<>(topic, 1, null, Fill.bytes("open"))));
        KafkaProducer<byte[], byte[]> second = transactional(source, topic + "-second");
        second.beginTransaction();
        Fill.get(second.send(new ProducerRecord<>(topic, 1, null, Fill.bytes("open"))));
        return List.of(first, second);
    }

    private static KafkaProducer<byte[], byte[]> transactional(SourceKafka source, String id) {
        KafkaProducer<byte[], byte[]> producer = Fill.producer(
                source.bootstrap(),
                Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id, ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 300_000));
        producer.initTransactions();
        return producer;
    }

    private static void assertPromoted(
            KagamiProcess kagami, Operator operator, String topic, Map<String, Long> mirrored) {
        assertThat(operator.partitions("m", topic)).hasSize(2).allMatch(p -> p.state()
                .equals("STOPPED"));
        Map<String, Long> ends = Eventually.ends(kagami.bootstrap(), List.of(topic));
        // The markers of what was open and the reset lie within the gap.
        assertThat(ends)
                .containsEntry(topic + "-0", mirrored.get(topic + "-0") + GAP)
                .containsEntry(topic + "-1", mirrored.get(topic + "-1") + GAP);
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(kagami.bootstrap(), Map.of(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true))) {
            for (int i = 0; i < 4; i++) {
                assertThat(Fill.get(producer.send(new ProducerRecord<>(topic, i % 2, null, Fill.bytes("after"))))
                                .offset())
                        .isEqualTo(ends.get(topic + "-" + i % 2) + i / 2);
            }
        }
    }

    /** Over the marks of the stop, up to what was written behind them. */
    private static void assertEveryClientReads(KagamiProcess kagami, String topic) {
        List<String> committed = new ArrayList<>(java.util.Collections.nCopies(10, "plain"));
        committed.add("committed");
        committed.addAll(java.util.Collections.nCopies(4, "after"));
        List<String> all = new ArrayList<>(committed);
        all.addAll(java.util.Collections.nCopies(3, "open"));
        Map.of("read_committed", committed, "read_uncommitted", all).forEach((isolation, values) -> {
            assertThat(newConsumer(kagami, topic, isolation))
                    .as("Java 4.4.0, %s", isolation)
                    .containsExactlyInAnyOrderElementsOf(values);
            assertThat(oldConsumer(kagami, topic, isolation, values.size()))
                    .as("Java 2.1.1, %s", isolation)
                    .containsExactlyInAnyOrderElementsOf(values);
            if (kcatThere()) {
                assertThat(kcat(kagami, topic, isolation))
                        .as("kcat, %s", isolation)
                        .containsExactlyInAnyOrderElementsOf(values);
            }
        });
    }

    private static List<String> newConsumer(KagamiProcess kagami, String topic, String isolation) {
        return Reading.all(kagami.bootstrap(), topic, isolation).stream()
                .filter(line -> !line.contains(" from "))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    /** The console consumer of the oldest Kafka that we know. It ends after that many records. */
    private static List<String> oldConsumer(KagamiProcess kagami, String topic, String isolation, int records) {
        String jars = String.join(File.pathSeparator, KafkaJars.classPath("2.1.1", Announce::say));
        List<String> command = new ArrayList<>(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", jars));
        command.addAll(List.of("kafka.tools.ConsoleConsumer", "--bootstrap-server", kagami.bootstrap()));
        command.addAll(List.of("--topic", topic, "--from-beginning", "--isolation-level", isolation));
        command.addAll(List.of("--max-messages", "" + records, "--timeout-ms", "30000"));
        String java = Path.of(System.getProperty("java.home"), "bin/java").toString();
        return Cli.run(java, command).ok().out().lines().toList();
    }

    private static boolean kcatThere() {
        if (!Cli.works("kcat", "-V")) {
            Announce.skipped("reading a promoted topic with kcat", "kcat is not installed; .ci/run -Pfull installs it");
            return false;
        }
        return true;
    }

    private static List<String> kcat(KagamiProcess kagami, String topic, String isolation) {
        List<String> command = new ArrayList<>(List.of("-C", "-q", "-b", kagami.bootstrap(), "-t", topic));
        command.addAll(List.of("-o", "beginning", "-e", "-X", "isolation.level=" + isolation, "-f", "%s\\n"));
        return Cli.run("kcat", command).ok().out().lines().toList();
    }

    private static void dump(SourceKafka source, KagamiProcess kagami, List<String> topics) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(kagami.data())) {
            // where a stop wrote: the topics, where they ended, and the receipts
            String written = "(" + String.join("|", topics) + "|__mirror_state|__mirror_ledger)-\\d+";
            files = all.filter(f -> f.getParent().getFileName().toString().matches(written))
                    .filter(f -> f.toString().matches(".*\\.(log|txnindex|snapshot)"))
                    .sorted()
                    .toList();
        }
        String names = files.stream().map(Path::toString).collect(Collectors.joining(","));
        Path out = kagami.dir().resolve("dump");
        int exit = source.runTool(TOOL, List.of("--deep-iteration", "--print-data-log", "--files", names), out);
        List<String> lines = Checkout.read(out).lines().toList();
        assertThat(exit).as("exit code of dump-log, see %s", out).isZero();
        assertThat(lines.stream().filter(l -> l.startsWith("Dumping "))).hasSize(files.size());
        assertThat(lines).anyMatch(l -> l.contains("\"lastMirroredOffset\""));
        assertThat(lines.stream().filter(l -> l.contains("endTxnMarker: ABORT")))
                .hasSize(3 * topics.size());
        assertThat(lines.stream().filter(l -> l.contains("UNKNOWN(10100)")))
                .as("resets at both ends of each partition's gap, in %s", out)
                .hasSize(2 * 2 * topics.size());
        assertThat(lines).noneMatch(l -> l.contains("isvalid: false") || l.contains("Exception"));
    }
}
