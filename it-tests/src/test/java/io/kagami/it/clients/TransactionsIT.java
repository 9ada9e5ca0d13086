package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Transactions of real producers: what was committed is read once, what was not never. */
@ExtendWith(Sources.class)
@FullTier
class TransactionsIT {
    private static final int PARTITIONS = 2;

    private static SourceKafka tools;
    private static KagamiProcess kagami;

    @BeforeAll
    static void start(SourceKafka shared) {
        tools = shared;
        kagami = KagamiProcess.start("transactions", Map.of("group.initial.rebalance.delay.ms", "0"));
    }

    @AfterAll
    static void stop() {
        if (kagami != null) {
            kagami.close();
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(String id) {
        return Fill.producer(
                kagami.bootstrap(),
                Map.of(
                        ProducerConfig.TRANSACTIONAL_ID_CONFIG, id,
                        ProducerConfig.MAX_BLOCK_MS_CONFIG, 20_000,
                        ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 20_000,
                        ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 5_000));
    }

    private static void create(String... topics) {
        for (String topic : topics) {
            Fill.create(kagami.bootstrap(), topic, PARTITIONS, Map.of());
        }
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, List<String> values) {
        for (int i = 0; i < values.size(); i++) {
            producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, Fill.bytes(values.get(i))));
        }
    }

    private static List<String> committed(String topic) {
        return Reading.all(kagami.bootstrap(), topic, "read_committed").stream()
                .filter(line -> !line.contains(" from "))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    private static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    @Test
    void whatIsCommittedIsReadAndWhatIsAbortedNever() {
        create("committed");
        List<String> wanted = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> producer = producer("committing")) {
            producer.initTransactions();
            for (int i = 0; i < 10; i++) {
                List<String> values = numbered("t" + i + "-", 5);
                producer.beginTransaction();
                send(producer, "committed", values);
                if (i % 3 == 2) {
                    producer.flush();
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    wanted.addAll(values);
                }
            }
            producer.beginTransaction();
            producer.abortTransaction();
        }
        assertThat(committed("committed")).containsExactlyInAnyOrderElementsOf(wanted);
    }

    @Test
    void theNextInstanceOfAProducerFencesTheOneBeforeAndAbortsWhatItLeft() {
        create("fenced");
        try (KafkaProducer<byte[], byte[]> first = producer("instance");
                KafkaProducer<byte[], byte[]> second = producer("instance")) {
            first.initTransactions();
            first.beginTransaction();
            send(first, "fenced", numbered("first", 4));
            first.flush();
            second.initTransactions();
            second.beginTransaction();
            send(second, "fenced", numbered("second", 4));
            second.commitTransaction();
            assertThatThrownBy(first::commitTransaction)
                    .isInstanceOfAny(ProducerFencedException.class, InvalidProducerEpochException.class);
        }
        assertThat(committed("fenced")).containsExactlyInAnyOrderElementsOf(numbered("second", 4));
    }

    @Test
    void confluentsPythonClientCopiesExactlyOnce() throws URISyntaxException {
        if (!Cli.works("/usr/bin/python3", "-c", "import confluent_kafka")) {
            Announce.skipped(
                    "transactions of python3-confluent-kafka", "it is not installed; .ci/run -Pfull installs it");
            Assumptions.abort("python3-confluent-kafka is not installed");
        }
        create("python", "python-copy");
        Path script =
                Path.of(TransactionsIT.class.getResource("/clients/transact.py").toURI());
        Cli.run("/usr/bin/python3", List.of(script.toString(), kagami.bootstrap(), "python", "python-copy", "9"))
                .ok();
        assertThat(committed("python")).hasSize(30);
        assertThat(committed("python-copy")).containsExactlyInAnyOrderElementsOf(committed("python"));
    }

    /** The program that Kafka tests itself with, of the oldest version that we know: it aborts at random. */
    @Test
    void kafkasOwnCopierOfTheOldestVersion() {
        create("copied", "copied-copy");
        List<String> values = numbered("v", 200);
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kagami.bootstrap(), Map.of())) {
            values.forEach(value -> producer.send(new ProducerRecord<>("copied", 0, null, Fill.bytes(value))));
        }
        String jars = String.join(File.pathSeparator, KafkaJars.classPath("2.1.1", Announce::say));
        List<String> command = new ArrayList<>(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", jars));
        command.addAll(
                List.of("org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", kagami.bootstrap()));
        command.addAll(
                List.of("--transactional-id", "copier", "--consumer-group", "copier", "--transaction-size", "20"));
        command.addAll(List.of("--input-topic", "copied", "--input-partition", "0", "--output-topic", "copied-copy"));
        command.addAll(List.of("--max-messages", "200", "--enable-random-aborts"));
        Cli.run(Path.of(System.getProperty("java.home"), "bin/java").toString(), command)
                .ok();
        assertThat(committed("copied-copy")).containsExactlyInAnyOrderElementsOf(values);
    }

    @Test
    void kafkasToolsShowAndReadWhatTheCoordinatorHas() throws IOException {
        create("shown");
        try (KafkaProducer<byte[], byte[]> producer = producer("shown-id")) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, "shown", numbered("v", 2));
            producer.flush();
            String tool = "org.apache.kafka.tools.TransactionsCommand";
            Path out = kagami.dir().resolve("tool");
            List<String> to = List.of("--bootstrap-server", kagami.bootstrap());
            assertThat(run(tool, to, List.of("list"), out)).contains("shown-id").contains("Ongoing");
            assertThat(run(tool, to, List.of("describe", "--transactional-id", "shown-id"), out))
                    .contains("shown-0")
                    .contains("shown-1");
            assertThat(run(tool, to, List.of("describe-producers", "--topic", "shown", "--partition", "0"), out))
                    .containsPattern("(?m)^\\d+\\s.*\\s0\\s*$");
            producer.commitTransaction();
        }
        kagami.sigterm();
        List<Path> files;
        try (Stream<Path> all = Files.walk(kagami.data())) {
            files = all.filter(file -> file.toString().matches(".*/__transaction_state-\\d+/0+\\.log"))
                    .toList();
        }
        kagami.start();
        String names = files.stream().map(Path::toString).collect(Collectors.joining(","));
        String dumped = run(
                "org.apache.kafka.tools.DumpLogSegments",
                List.of("--transaction-log-decoder"),
                List.of("--files", names),
                kagami.dir().resolve("dump-transactions"));
        assertThat(dumped).contains("shown-id").contains("CompleteCommit").doesNotContain("Exception");
    }

    private static String run(String tool, List<String> first, List<String> then, Path out) {
        List<String> args = new ArrayList<>(first);
        args.addAll(then);
        assertThat(tools.runTool(tool, args, out)).as(tool + args).isZero();
        return Checkout.read(out);
    }
}
