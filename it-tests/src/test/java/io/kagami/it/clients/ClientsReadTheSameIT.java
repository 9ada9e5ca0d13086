package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What clients read from the source they read from Kagami: offsets, order, headers, timestamps. */
@ExtendWith(Sources.class)
@FullTier
class ClientsReadTheSameIT {
    private static final String TOPIC = "read";
    private static final String TEXT = "read-text";
    private static final int PARTITIONS = 3;
    private static final int TEXT_RECORDS = 300;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path NODE_MODULES = Checkout.root().resolve("it-tests/target/clients/node_modules");

    private static SourceKafka source;
    private static KagamiProcess kagami;

    @BeforeAll
    static void mirror(SourceKafka shared) {
        source = shared;
        Fill.create(source.bootstrap(), TOPIC, PARTITIONS, Map.of());
        Fill.everyKindOfBatch(source.bootstrap(), TOPIC, PARTITIONS, new Random(1));
        Fill.create(source.bootstrap(), TEXT, PARTITIONS, Map.of());
        produceText(0, TEXT_RECORDS);
        kagami = KagamiProcess.start("clients");
        kagami.createMirror("m", source.bootstrap());
        kagami.startTopics("m", TOPIC + "," + TEXT);
        Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC, TEXT));
    }

    @AfterAll
    static void stop() {
        if (kagami != null) {
            kagami.close();
        }
    }

    /** Readable records, every codec, in all partitions, with timestamps of their own. */
    private static void produceText(int from, int to) {
        for (int codec = 0; codec < Fill.CODECS.size(); codec++) {
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                    source.bootstrap(), Map.of(ProducerConfig.COMPRESSION_TYPE_CONFIG, Fill.CODECS.get(codec)))) {
                for (int i = from + codec; i < to; i += Fill.CODECS.size()) {
                    long timestamp = 1_700_000_000_000L + 1_000L * i;
                    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                            TEXT, i % PARTITIONS, timestamp, Fill.bytes("key " + i), Fill.bytes("value " + i));
                    record.headers().add("number", Fill.bytes("" + i));
                    producer.send(record);
                }
            }
        }
    }

    @Test
    void theJavaConsumerByAssignment() {
        assertThat(Reading.all(kagami.bootstrap(), TOPIC, "read_committed"))
                .hasSize(PARTITIONS * (1 + Fill.CODECS.size() * 44))
                .isEqualTo(Reading.all(source.bootstrap(), TOPIC, "read_committed"));
    }

    @Test
    void theJavaConsumerInAGroupGoesOnFromItsCommitAfterARestart() {
        Map<String, Object> settings =
                Map.of(ConsumerConfig.GROUP_ID_CONFIG, "readers", ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 50);
        int half = PARTITIONS * Fill.CODECS.size() * 44 / 2;
        List<String> read = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(kagami.bootstrap(), settings)) {
            consumer.subscribe(List.of(TOPIC));
            List<ConsumerRecord<byte[], byte[]>> first = Reading.poll(consumer, half);
            consumer.commitSync();
            first.forEach(r -> read.add(Reading.line(r)));
            assertThat(read).hasSizeBetween(half, half + 49);
        }
        kagami.restart();
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(kagami.bootstrap(), settings)) {
            consumer.subscribe(List.of(TOPIC));
            Reading.poll(consumer, 2 * half - read.size()).forEach(r -> read.add(Reading.line(r)));
            consumer.commitSync();
            // nothing twice, nothing missing: exactly what the source shows
            List<String> expected = new ArrayList<>(Reading.all(source.bootstrap(), TOPIC, "read_uncommitted"));
            expected.removeIf(line -> line.matches("\\d from \\d+ to \\d+"));
            assertThat(read).containsExactlyInAnyOrderElementsOf(expected);
            Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(consumer.assignment());
            assertThat(committed).hasSize(PARTITIONS).allSatisfy((partition, offset) -> assertThat(offset.offset())
                    .isEqualTo(Fill.CODECS.size() * 44L));
        }
    }

    @Test
    void kafkasConsoleConsumer() {
        assertThat(console(kagami.bootstrap(), "console-here"))
                .hasSize(TEXT_RECORDS)
                .containsExactlyInAnyOrderElementsOf(console(source.bootstrap(), "console-there"));
    }

    private static List<String> console(String bootstrap, String group) {
        Path out = Checkout.scratch().resolve(group + ".out");
        int exit = source.runTool(
                "org.apache.kafka.tools.consumer.ConsoleConsumer",
                List.of(
                        "--bootstrap-server",
                        bootstrap,
                        "--topic",
                        TEXT,
                        "--group",
                        group,
                        "--from-beginning",
                        "--max-messages",
                        "" + TEXT_RECORDS,
                        "--timeout-ms",
                        "30000",
                        "--formatter-property",
                        "print.partition=true",
                        "--formatter-property",
                        "print.offset=true",
                        "--formatter-property",
                        "print.timestamp=true",
                        "--formatter-property",
                        "print.headers=true",
                        "--formatter-property",
                        "print.key=true"),
                out);
        assertThat(exit).as("exit code of the console consumer, see %s", out).isZero();
        return Checkout.read(out).lines().toList();
    }

    @Test
    void kcat() {
        requireClient("kcat", Cli.works("kcat", "-V"));
        assertThat(kcat(kagami.bootstrap(), TEXT)).hasSize(TEXT_RECORDS).isEqualTo(kcat(source.bootstrap(), TEXT));
        assertThat(kcat(kagami.bootstrap(), TOPIC)).isEqualTo(kcat(source.bootstrap(), TOPIC));
    }

    private static List<String> kcat(String bootstrap, String topic) {
        return Cli.run(
                        "kcat",
                        List.of(
                                "-C",
                                "-q",
                                "-b",
                                bootstrap,
                                "-t",
                                topic,
                                "-o",
                                "beginning",
                                "-e",
                                "-f",
                                "%p %o %T %h %k %S %s\\n"))
                .ok()
                .out()
                .lines()
                .sorted()
                .toList();
    }

    @Test
    void confluentsPythonClient() {
        requireClient("python3-confluent-kafka", Cli.works("/usr/bin/python3", "-c", "import confluent_kafka"));
        assertThat(python(kagami.bootstrap(), TEXT)).hasSize(TEXT_RECORDS).isEqualTo(python(source.bootstrap(), TEXT));
        // not the other topic: this version of the binding crashes on a header whose value is null
    }

    private static List<String> python(String bootstrap, String topic) {
        return Cli.run("/usr/bin/python3", List.of(script("read.py"), bootstrap, topic, "" + PARTITIONS))
                .ok()
                .out()
                .lines()
                .toList();
    }

    @Test
    void kafkajs() {
        requireClient("kafkajs", Files.isDirectory(NODE_MODULES.resolve("kafkajs")) && Cli.works("node", "--version"));
        // kafkajs has no snappy, lz4 and zstd of its own: it reads what it can, a topic of gzip and plain batches
        String topic = "read-kafkajs";
        Fill.create(source.bootstrap(), topic, PARTITIONS, Map.of());
        for (String codec : List.of("none", "gzip")) {
            try (KafkaProducer<byte[], byte[]> producer =
                    Fill.producer(source.bootstrap(), Map.of(ProducerConfig.COMPRESSION_TYPE_CONFIG, codec))) {
                for (int i = 0; i < 100; i++) {
                    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                            topic,
                            i % PARTITIONS,
                            1_700_000_000_000L + i,
                            Fill.bytes("key " + i),
                            Fill.bytes(codec + i));
                    record.headers().add("codec", Fill.bytes(codec));
                    producer.send(record);
                }
            }
        }
        kagami.startTopics("m", topic);
        Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(topic));
        assertThat(kafkajs(kagami.bootstrap(), topic)).hasSize(200).isEqualTo(kafkajs(source.bootstrap(), topic));
    }

    private static List<String> kafkajs(String bootstrap, String topic) {
        return Cli.run(
                        "node",
                        List.of(script("read.js"), bootstrap, topic, "200", "read-js"),
                        Map.of("NODE_PATH", NODE_MODULES.toString(), "KAFKAJS_NO_PARTITIONER_WARNING", "1"),
                        120)
                .ok()
                .out()
                .lines()
                .toList();
    }

    private static String script(String name) {
        try {
            return Path.of(ClientsReadTheSameIT.class
                            .getResource("/clients/" + name)
                            .toURI())
                    .toString();
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void requireClient(String client, boolean there) {
        if (!there) {
            Announce.skipped("reading with " + client, client + " is not installed; .ci/run -Pfull installs it");
        }
        Assumptions.assumeTrue(there, client + " is not installed; .ci/run -Pfull installs it");
    }
}
