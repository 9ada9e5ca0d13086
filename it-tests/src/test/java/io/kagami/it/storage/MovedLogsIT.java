package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Kafka's tool and Admin client send partitions from one data directory to another while clients write and a mirror runs, and SIGKILL comes in the
 * middle of it: no record is missing, none is there twice, no file is left behind. Rounds: {@code -Dcrash.rounds=} (3).
 */
@ExtendWith(Sources.class)
@FullTier
class MovedLogsIT {
    private static final String THROTTLE = "--replica-alter-log-dirs-throttle";
    private static final Duration SOON = Duration.ofSeconds(60);

    private final Path one = TestDirs.fresh("moved-one");
    private final Path two = TestDirs.fresh("moved-two");
    private final Map<TopicPartition, Map<Long, Long>> acknowledged = new ConcurrentHashMap<>();
    private final AtomicBoolean stop = new AtomicBoolean();

    @Test
    void logsGoToAnotherDirectoryWhileAllGoesOnAndTheBrokerIsKilled(SourceKafka source) throws Exception {
        Random random = Seed.random("moved");
        Map<String, String> small = Map.of("segment.bytes", "1048576");
        Fill.create(source.bootstrap(), "far", 1, small);
        KagamiProcess kagami = KagamiProcess.start("moved", Map.of("log.dirs", one + "," + two));
        Fill.create(kagami.bootstrap(), "near", 2, small);
        kagami.createMirror("m", source.bootstrap());
        kagami.startTopics("m", "far");
        Thread near = new Thread(() -> write(kagami.bootstrap(), "near", 2), "near");
        Thread far = new Thread(() -> write(source.bootstrap(), "far", 1), "far");
        near.start();
        far.start();
        Eventually.within(SOON).until(() -> written("near", 0) > 3_000 && written("far", 0) > 3_000);

        Map<TopicPartition, Path> wanted = opposite(kagami);
        Path plan = plan(wanted);
        try (KafkaTools tools = new KafkaTools(Sources.NEWEST)) {
            assertThat(reassign(tools, kagami, "--execute", plan, THROTTLE, "300000"))
                    .contains("Successfully started moving log directory");
            Eventually.succeeds(SOON, () -> assertThat(growing(kagami).values())
                    .hasSize(3)
                    .allMatch(replica -> replica.offsetLag() > 0)
                    .anyMatch(replica -> replica.size() > 0));
            kagami.kill9();
            kagami.start();
            assertThat(places(kagami)).isEqualTo(opposite(wanted));
            assertThat(reassign(tools, kagami, "--verify", plan, "--preserve-throttles"))
                    .contains("is still in progress");
            // without the rate of before
            reassign(tools, kagami, "--execute", plan, "--additional", THROTTLE, "1000000000");
            Eventually.succeeds(SOON, () -> assertThat(reassign(tools, kagami, "--verify", plan))
                    .doesNotContain("in progress")
                    .contains("completed"));
        }
        assertThat(places(kagami)).isEqualTo(wanted);

        for (int round = 0; round < Integer.getInteger("crash.rounds", 3); round++) {
            Map<TopicPartition, Path> next = opposite(kagami);
            move(kagami, next);
            LockSupport.parkNanos(random.nextInt(4_000) * 1_000_000L);
            kagami.kill9();
            kagami.start();
            Eventually.succeeds(SOON, () -> {
                assertThat(growing(kagami)).isEmpty();
                assertThat(places(kagami)).isEqualTo(next);
            });
        }

        stop.set(true);
        near.join();
        far.join();
        Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of("far"));
        RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), "far");
        acknowledged.forEach((partition, records) -> {
            Map<Long, Long> found = Reading.numbers(kagami.bootstrap(), partition);
            assertThat(found).as("acknowledged records of %s", partition).containsAllEntriesOf(records);
            assertThat(found.values()).as("nothing twice in %s", partition).doesNotHaveDuplicates();
        });
        Eventually.succeeds(
                SOON, () -> assertThat(directories()).allMatch(name -> name.matches(".*-\\d+|salvage|.*metadata")));
        Announce.say(written("near", 0) + written("near", 1) + written("far", 0) + " records were written meanwhile");
        kagami.close();
    }

    private int written(String topic, int partition) {
        return acknowledged
                .getOrDefault(new TopicPartition(topic, partition), Map.of())
                .size();
    }

    private void write(String bootstrap, String topic, int partitions) {
        String padding = "-".repeat(500);
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(
                bootstrap,
                Map.of(
                        ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                        true,
                        ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG,
                        200))) {
            for (long number = 0; !stop.get(); number++) {
                long sent = number;
                int partition = (int) (number % partitions);
                producer.send(
                        new ProducerRecord<>(topic, partition, null, Fill.bytes(sent + padding)), (at, failure) -> {
                            if (failure == null) {
                                acknowledged
                                        .computeIfAbsent(
                                                new TopicPartition(topic, partition), any -> new ConcurrentHashMap<>())
                                        .put(at.offset(), sent);
                            }
                        });
                LockSupport.parkNanos(500_000);
            }
        }
    }

    /** Partitions of the two topics with what the broker says of them; copies that grow, or the logs themselves. */
    private static Map<TopicPartition, Map.Entry<String, ReplicaInfo>> described(KagamiProcess kagami, boolean future) {
        Map<TopicPartition, Map.Entry<String, ReplicaInfo>> found = new HashMap<>();
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(admin.describeLogDirs(List.of(1))
                            .allDescriptions()
                            .toCompletionStage()
                            .toCompletableFuture())
                    .get(1)
                    .forEach((directory, description) -> description
                            .replicaInfos()
                            .forEach((partition, replica) -> {
                                if (List.of("near", "far").contains(partition.topic())
                                        && replica.isFuture() == future) {
                                    assertThat(found.put(partition, Map.entry(directory, replica)))
                                            .isNull();
                                }
                            }));
        }
        return found;
    }

    private static Map<TopicPartition, ReplicaInfo> growing(KagamiProcess kagami) {
        return described(kagami, true).entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> each.getValue().getValue()));
    }

    private static Map<TopicPartition, Path> places(KagamiProcess kagami) {
        return described(kagami, false).entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> Path.of(each.getValue().getKey())));
    }

    private Map<TopicPartition, Path> opposite(KagamiProcess kagami) {
        return opposite(places(kagami));
    }

    private Map<TopicPartition, Path> opposite(Map<TopicPartition, Path> places) {
        Map<TopicPartition, Path> other = new HashMap<>();
        places.forEach((partition, path) -> other.put(partition, path.equals(one) ? two : one));
        assertThat(other).hasSize(3);
        return other;
    }

    private static void move(KagamiProcess kagami, Map<TopicPartition, Path> wanted) {
        Map<TopicPartitionReplica, String> replicas = new HashMap<>();
        wanted.forEach((partition, path) ->
                replicas.put(new TopicPartitionReplica(partition.topic(), partition.partition(), 1), path.toString()));
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(admin.alterReplicaLogDirs(replicas)
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture());
        }
    }

    private static Path plan(Map<TopicPartition, Path> wanted) {
        List<String> partitions = new ArrayList<>();
        new TreeMap<>(wanted.entrySet().stream()
                        .collect(Collectors.toMap(each -> each.getKey().toString(), each -> each)))
                .values()
                .forEach(each -> partitions.add("{\"topic\":\"" + each.getKey().topic() + "\",\"partition\":"
                        + each.getKey().partition() + ",\"replicas\":[1],\"log_dirs\":[\"" + each.getValue() + "\"]}"));
        try {
            return Files.writeString(
                    TestDirs.fresh("moved-plan").resolve("plan.json"),
                    "{\"version\":1,\"partitions\":" + partitions + "}");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String reassign(KafkaTools tools, KagamiProcess kagami, String command, Path plan, String... more) {
        List<String> args = new ArrayList<>(List.of(
                "--bootstrap-server", kagami.bootstrap(), command, "--reassignment-json-file", plan.toString()));
        args.addAll(List.of(more));
        KafkaTools.Result result = tools.run("org.apache.kafka.tools.reassign.ReassignPartitionsCommand", args, "");
        assertThat(result.exitCode())
                .as("%s: %s %s", args, result.out(), result.err())
                .isZero();
        return result.out();
    }

    private List<String> directories() {
        List<String> names = new ArrayList<>();
        for (Path disk : List.of(one, two)) {
            try (Stream<Path> children = Files.list(disk)) {
                children.filter(Files::isDirectory)
                        .forEach(child -> names.add(child.getFileName().toString()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return names;
    }
}
