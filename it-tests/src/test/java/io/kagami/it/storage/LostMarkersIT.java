package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * A power cut takes the end of some logs and not of others, so that the coordinator and the partitions of a transaction disagree. Nobody may wait for
 * ever, or read what was not committed.
 */
@FullTier
class LostMarkersIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String TOPIC = "marked";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);
    private static final int MARKER_BYTES = 78;
    private static final Map<String, String> ONE_SHARD =
            Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1");

    @Test
    void offsetsCountThatWereCommittedAndNoOthers() throws Exception {
        try (KagamiProcess kagami = KagamiProcess.start("lost-markers-offsets", ONE_SHARD)) {
            Fill.create(kagami.bootstrap(), TOPIC, 1, Map.of());
            commitOffset(kagami, 7, true);
            crash(kagami, "__consumer_offsets-0");
            assertThat(committedOffset(kagami)).isEqualTo(7);
            commitOffset(kagami, 9, false);
            crash(kagami, "__consumer_offsets-0");
            assertThat(committedOffset(kagami)).isEqualTo(7);
            assertThat(kagami.logText().split("has been written again", -1)).hasSize(3);
        }
    }

    @Test
    void recordsAreReadThatWereCommittedAndNoOthers() throws Exception {
        try (KagamiProcess kagami = KagamiProcess.start("lost-markers-records", ONE_SHARD)) {
            Fill.create(kagami.bootstrap(), TOPIC, 2, Map.of());
            try (KafkaProducer<byte[], byte[]> producer = producer(kagami)) {
                transaction(producer, true, "a0", "a1");
                transaction(producer, true, "b0");
                transaction(producer, false, null, "c1");
            }
            crash(kagami, TOPIC + "-0", TOPIC + "-1");
            assertThat(committed(kagami)).containsExactly("a0", "b0", "a1");
            try (KafkaProducer<byte[], byte[]> producer = producer(kagami)) {
                transaction(producer, true, "d0", "d1");
            }
            assertThat(committed(kagami)).containsExactly("a0", "b0", "d0", "a1", "d1");
        }
    }

    @Test
    void aTransactionOfWhichTheCoordinatorForgotIsAborted() throws Exception {
        try (KagamiProcess kagami = KagamiProcess.start("lost-markers-forgotten", ONE_SHARD)) {
            Fill.create(kagami.bootstrap(), TOPIC, 1, Map.of());
            Path state = kagami.data().resolve("__transaction_state-0").resolve("00000000000000000000.log");
            long known;
            try (KafkaProducer<byte[], byte[]> producer = producer(kagami)) {
                transaction(producer, true, "a0");
                known = Files.size(state);
                transaction(producer, true, "b0");
                producer.beginTransaction();
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, 0, null, Fill.bytes("c0"))));
                kagami.kill9();
                producer.close(Duration.ZERO);
            }
            cut(state, known);
            kagami.start();
            // b0 has its marker
            assertThat(committed(kagami)).containsExactly("a0", "b0");
            try (KafkaProducer<byte[], byte[]> producer = producer(kagami)) {
                transaction(producer, true, "d0");
            }
            assertThat(committed(kagami)).containsExactly("a0", "b0", "d0");
        }
    }

    /** At the start it is not known yet that the partition takes markers again. */
    @Test
    void aTransactionInATopicThatLeftItsMirrorEndsAlsoAfterARestart() throws Exception {
        try (KagamiProcess source = KagamiProcess.start("lost-markers-source");
                KagamiProcess kagami = KagamiProcess.start("lost-markers-mirror", ONE_SHARD)) {
            Fill.create(source.bootstrap(), TOPIC, 1, Map.of());
            Fill.one(source.bootstrap(), TOPIC);
            kagami.createMirror("m", source.bootstrap());
            kagami.startTopics("m", TOPIC);
            Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of(TOPIC));
            kagami.mirrors("--stop", "--mirror", "m", "--topics", TOPIC).ok();
            List<String> before = committed(kagami);
            Instant late;
            try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                    kagami.bootstrap(),
                    Map.of(
                            ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                            "marking",
                            ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
                            1_000))) {
                producer.initTransactions();
                producer.beginTransaction();
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, 0, null, Fill.bytes("open"))));
                late = Instant.now().plusSeconds(2);
                kagami.kill9();
                producer.close(Duration.ZERO);
            }
            Eventually.succeeds(SOON, () -> assertThat(Instant.now()).isAfter(late));
            kagami.start();
            assertThat(committed(kagami)).isEqualTo(before);
        }
    }

    /** In the older protocol the epoch does not tell which transaction is open. */
    @Test
    void whatCannotBeToldIsNamedWithTheCommandThatAbortsIt() throws Exception {
        try (KagamiProcess kagami = KagamiProcess.start("lost-markers-older", ONE_SHARD)) {
            Fill.create(kagami.bootstrap(), TOPIC, 1, Map.of());
            Fill.create(kagami.bootstrap(), "input", 1, Map.of());
            Fill.one(kagami.bootstrap(), "input");
            copyWithTheOldestClient(kagami, "input");
            assertThat(committed(kagami)).hasSize(1);
            crash(kagami, TOPIC + "-0");
            Matcher named = Eventually.within(SOON)
                    .until(
                            () -> Pattern.compile(
                                            "kafka-transactions .* (abort --topic \\S+ --partition 0 --start-offset 0)")
                                    .matcher(kagami.logText()),
                            Matcher::find);
            List<String> args = new ArrayList<>(List.of("--bootstrap-server", kagami.bootstrap()));
            args.addAll(List.of(named.group(1).split(" ")));
            try (KafkaTools tools = new KafkaTools(Sources.NEWEST)) {
                KafkaTools.Result result = tools.run("org.apache.kafka.tools.TransactionsCommand", args, "");
                assertThat(result.exitCode()).as("%s", result).isZero();
            }
            assertThat(committed(kagami)).isEmpty();
        }
    }

    private static void copyWithTheOldestClient(KagamiProcess kagami, String from) {
        String jars = String.join(File.pathSeparator, KafkaJars.classPath("2.1.1", Announce::say));
        List<String> command = new ArrayList<>(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", jars));
        command.addAll(
                List.of("org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", kagami.bootstrap()));
        command.addAll(List.of("--transactional-id", "older", "--consumer-group", "older", "--transaction-size", "1"));
        command.addAll(List.of("--input-topic", from, "--input-partition", "0", "--output-topic", TOPIC));
        command.addAll(List.of("--max-messages", "1"));
        Cli.run(Path.of(System.getProperty("java.home"), "bin/java").toString(), command)
                .ok();
    }

    private static KafkaProducer<byte[], byte[]> producer(KagamiProcess kagami) {
        KafkaProducer<byte[], byte[]> producer =
                Fill.producer(kagami.bootstrap(), Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "marking"));
        producer.initTransactions();
        return producer;
    }

    /** One value for each partition, null for none. */
    private static void transaction(KafkaProducer<byte[], byte[]> producer, boolean commit, String... values) {
        producer.beginTransaction();
        for (int i = 0; i < values.length; i++) {
            if (values[i] != null) {
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, i, null, Fill.bytes(values[i]))));
            }
        }
        end(producer, commit);
    }

    private static void end(KafkaProducer<byte[], byte[]> producer, boolean commit) {
        if (commit) {
            producer.commitTransaction();
        } else {
            producer.abortTransaction();
        }
    }

    private static void commitOffset(KagamiProcess kagami, long offset, boolean commit) {
        try (KafkaProducer<byte[], byte[]> producer = producer(kagami);
                KafkaConsumer<byte[], byte[]> consumer = member(kagami)) {
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(FIRST, new OffsetAndMetadata(offset)), consumer.groupMetadata());
            end(producer, commit);
        }
    }

    private static KafkaConsumer<byte[], byte[]> member(KagamiProcess kagami) {
        return Reading.consumer(kagami.bootstrap(), Map.of(ConsumerConfig.GROUP_ID_CONFIG, "group"));
    }

    private static long committedOffset(KagamiProcess kagami) {
        try (KafkaConsumer<byte[], byte[]> consumer = member(kagami)) {
            return consumer.committed(Set.of(FIRST), SOON).get(FIRST).offset();
        }
    }

    /** Values by partition; fails when the end is not reached. */
    private static List<String> committed(KagamiProcess kagami) {
        return Reading.all(kagami.bootstrap(), TOPIC, "read_committed").stream()
                .filter(line -> !line.contains(" from "))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    /** The markers at the end of these logs are gone afterwards. */
    private static void crash(KagamiProcess kagami, String... logs) throws IOException {
        kagami.kill9();
        for (String log : logs) {
            Path file = kagami.data().resolve(log).resolve("00000000000000000000.log");
            cut(file, Files.size(file) - MARKER_BYTES);
        }
        kagami.start();
    }

    private static void cut(Path file, long size) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(size);
        }
    }
}
