package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.bench.MirrorMaker;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.TestDirs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Programs with which Apache Kafka's own system tests try brokers, and MirrorMaker 2, run at Kagami. */
@FullTier
class KafkaProgramsIT {
    private static final int PARTITIONS = 3;
    private static final int PER_PARTITION = 400;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static KagamiProcess kagami;

    @BeforeAll
    static void start() {
        kagami = KagamiProcess.start("programs");
    }

    @AfterAll
    static void stop() {
        if (kagami != null) {
            kagami.close();
        }
    }

    private static Cli.Result run(String mainClass, String... args) {
        List<String> command = new ArrayList<>(List.of(
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                String.join(File.pathSeparator, KafkaJars.classPath("4.4.0", Announce::say)),
                mainClass));
        command.addAll(List.of(args));
        return Cli.run(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                command,
                Map.of(),
                PATIENCE.toSeconds());
    }

    private static void fill(String bootstrap, String topic) {
        Fill.create(bootstrap, topic, PARTITIONS, Map.of("retention.ms", "123456789"));
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                for (int i = 0; i < PER_PARTITION; i++) {
                    producer.send(new ProducerRecord<>(topic, partition, null, Fill.bytes(partition + "-" + i)));
                }
            }
        }
    }

    /** The last word of each record that {@link Reading#all} gives. */
    private static List<String> values(String bootstrap, String topic) {
        return Reading.all(bootstrap, topic, "read_committed").stream()
                .filter(line -> line.contains("["))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    private static List<String> everyValue() {
        return IntStream.range(0, PARTITIONS)
                .boxed()
                .flatMap(partition -> IntStream.range(0, PER_PARTITION).mapToObj(i -> partition + "-" + i))
                .toList();
    }

    @Test
    void clientCompatibilityTest() {
        Cli.Result result = run(
                "org.apache.kafka.tools.ClientCompatibilityTest",
                "--bootstrap-server=" + kagami.bootstrap(),
                "--topic=compatible",
                "--num-cluster-nodes=1",
                "--expect-record-too-large-exception=False",
                "--offsets-for-times-supported=True",
                "--cluster-id-supported=True",
                "--create-topics-supported=True",
                "--describe-acls-supported=True",
                "--describe-configs-supported=True",
                "--idempotent-producer-supported=True");
        assertThat(result.ok().out()).contains("SUCCESS.");
    }

    /** Each copier aborts transactions at random; the broker dies in between. */
    @ParameterizedTest
    @ValueSource(strings = {"assigned", "group"})
    void transactionalMessageCopier(String mode) {
        String input = "copied-" + mode;
        String output = input + "-output";
        fill(kagami.bootstrap(), input);
        Fill.create(kagami.bootstrap(), output, PARTITIONS, Map.of());
        List<CompletableFuture<Cli.Result>> copiers = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> CompletableFuture.supplyAsync(() -> {
                    List<String> args = new ArrayList<>(List.of(
                            "--broker-list=" + kagami.bootstrap(),
                            "--input-topic=" + input,
                            "--input-partition=" + partition,
                            "--output-topic=" + output,
                            "--consumer-group=" + input,
                            "--transactional-id=" + input + "-" + partition,
                            "--transaction-size=20",
                            "--enable-random-aborts",
                            "--use-group-metadata"));
                    if (mode.equals("group")) {
                        args.add("--group-mode");
                    }
                    return run("org.apache.kafka.tools.TransactionalMessageCopier", args.toArray(String[]::new));
                }))
                .toList();
        Eventually.succeeds(
                PATIENCE, () -> assertThat(values(kagami.bootstrap(), output)).hasSizeGreaterThan(100));
        kagami.kill9();
        kagami.start();
        copiers.forEach(copier -> copier.join().ok());
        assertThat(values(kagami.bootstrap(), output)).containsExactlyInAnyOrderElementsOf(everyValue());
    }

    /** Kagami is both its source and its target. */
    @Test
    @SuppressWarnings("try")
    void mirrorMaker2() throws IOException {
        String topic = "made";
        TopicPartition first = new TopicPartition(topic, 0);
        fill(kagami.bootstrap(), topic);
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(kagami.bootstrap(), Map.of("group.id", "made"))) {
            consumer.commitSync(Map.of(first, new OffsetAndMetadata(PER_PARTITION)));
        }
        Map<String, String> eager = Map.of(
                "src->dst.sync.group.offsets.enabled", "true",
                "src->dst.offset.lag.max", "0",
                "offset.flush.interval.ms", "1000",
                "sync.group.offsets.interval.seconds", "1",
                "emit.checkpoints.interval.seconds", "1",
                "refresh.groups.interval.seconds", "1",
                "sync.topic.configs.interval.seconds", "1");
        try (KagamiProcess target = KagamiProcess.start("programs-target");
                MirrorMaker ignored =
                        MirrorMaker.start(TestDirs.fresh("mm2"), kagami.bootstrap(), target.bootstrap(), topic, eager);
                Admin admin = Fill.admin(target.bootstrap())) {
            Eventually.succeeds(PATIENCE, () -> {
                assertThat(values(target.bootstrap(), topic)).containsExactlyElementsOf(everyValue());
                Map<TopicPartition, OffsetAndMetadata> offsets = Fill.get(admin.listConsumerGroupOffsets("made")
                        .partitionsToOffsetAndMetadata()
                        .toCompletionStage()
                        .toCompletableFuture());
                assertThat(offsets.get(first).offset()).isEqualTo(PER_PARTITION);
                ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                Config config = Fill.get(admin.describeConfigs(List.of(resource))
                                .all()
                                .toCompletionStage()
                                .toCompletableFuture())
                        .get(resource);
                assertThat(config.get("retention.ms").value()).isEqualTo("123456789");
            });
        }
    }
}
