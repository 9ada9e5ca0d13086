package io.kagami.it.push;

import static io.kagami.it.push.MovingApplications.PLAIN;
import static io.kagami.it.push.MovingApplications.TRANSACTIONAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.SecuredKafka;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code kagami move} takes running applications from an older Kafka to three secured brokers, while topics change and processes are killed. */
@FullTier
class SecuredMoveIT {
    private static final String LISTENER = "SECURE";
    private static final List<String> ALL_TOPICS = List.of("*");
    private static final String LATE = "shop-late";

    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"2.8.2", "3.9.1"})
    @Timeout(value = 25, unit = TimeUnit.MINUTES)
    void applicationsRestartOnceWithExactResults(String version) throws Exception {
        dir = TestDirs.fresh("secured-move-" + version);
        assertThat(GuideRights.of(GuideRights.MOVE, "Source", ALL_TOPICS))
                .as("rights with which the source's authorizer refuses every write and commit")
                .isSubsetOf(
                        "READ TOPIC *",
                        "READ TOPIC __consumer_offsets",
                        "DESCRIBE_CONFIGS TOPIC *",
                        "DESCRIBE GROUP *",
                        "DESCRIBE CLUSTER kafka-cluster");
        try (SecuredKafka source = new SecuredKafka("move-from-" + version, version);
                SecuredKafka target = new SecuredKafka("move-to-" + version, Sources.NEWEST);
                MovingApplications applications = new MovingApplications(dir)) {
            startSource(source, version);

            applications.start(source.plaintext());
            startTarget(target);
            List<String> clusters = List.of(
                    "--from-config",
                    login(source, "Source"),
                    "--to-config",
                    login(target, "Target"),
                    "--topics",
                    "all",
                    "--yes");
            applications.awaitProgress(source.plaintext());

            // With --finish, the command cannot end before it is killed.
            try (RunningMove run =
                    move(Stream.concat(clusters.stream(), Stream.of("--finish")).toList())) {
                run.await(() -> assertThat(Eventually.ends(target.plaintext(), List.of(PLAIN))
                                .values())
                        .anyMatch(end -> end > 0));
                run.kill9();
            }
            try (RunningMove run = move(clusters)) {
                Map<?, ?> result = run.awaitExit(3, "CAUGHT_UP");
                assertThat(result.get("activeGroups")).isEqualTo(MovingApplications.GROUPS);
            }

            int killed;
            try (RunningMove run = move(List.of("--finish"))) {
                run.await(applications.copyAdvances(source.plaintext(), target.plaintext()));
                applications.create(source.plaintext(), LATE, 2, Map.of("retention.ms", "864000000"));

                applications.grow(source.plaintext(), PLAIN, 5);
                run.await(applications.copyAdvances(source.plaintext(), target.plaintext()));

                killed = target.killLeader(TRANSACTIONAL);
                run.await(applications.copyAdvances(source.plaintext(), target.plaintext()));
                run.kill9();
            }
            applications.grow(source.plaintext(), TRANSACTIONAL, 4);

            Map<String, Object> left;
            Map<String, Map<String, String>> configs = TopicConfigs.read(source.plaintext(), applications.topics());
            try (RunningMove run = move(List.of("--finish"))) {
                target.process().resume(killed);
                applications.awaitProgress(source.plaintext());
                run.await(applications.copyAdvances(source.plaintext(), target.plaintext()));
                applications.stop();
                // This read waits for the markers of the last transactions.
                VisibleRecord.read(source.plaintext(), applications.topics());
                left = offsets(source, applications.topics());
                Map<?, ?> result = run.awaitExit(0, "FINISHED");
                assertThat(result.get("topics"))
                        .isEqualTo(applications.topics().stream().sorted().toList());
            }

            Path key = dir.resolve("move/buffer/mirror-secrets.key");
            assertThat(key).doesNotExist();
            try (RunningMove again = move(List.of("--finish"))) {
                again.awaitExit(0, "FINISHED");
            }
            assertThat(key).doesNotExist();

            List<VisibleRecord> records = VisibleRecord.read(source.plaintext(), applications.topics());
            VisibleRecord.assertSame(VisibleRecord.read(target.plaintext(), applications.topics()), records);
            assertThat(offsets(target, applications.topics())).isEqualTo(left);
            assertConfigsMoved(configs, source, target);
            Announce.say(records.size() + " records are equal; " + left);

            applications.restart(target.plaintext());
            applications.awaitProgress(target.plaintext());
            applications.finishAndAssertExact(target.plaintext());
            assertThat(offsets(source, applications.topics())).isEqualTo(left);
            assertThat(TopicConfigs.read(source.plaintext(), applications.topics()))
                    .isEqualTo(configs);
        }
    }

    private static void startSource(SecuredKafka source, String version) {
        source.scramListener(LISTENER);
        source.configure(MovingApplications.SOURCE_CONFIG);
        if (version.startsWith("2.")) {
            source.configure(Map.of(
                    "authorizer.class.name",
                    "kafka.security.authorizer.AclAuthorizer",
                    "super.users",
                    "User:ANONYMOUS"));
        }
        source.start();
    }

    private static void startTarget(SecuredKafka target) {
        target.scramListener(LISTENER);
        target.configure(Map.of("default.replication.factor", "3", "min.insync.replicas", "2"));
        target.startCluster(3);
    }

    /** Returns the client file of a user with only the rights that the guide requires on that side. */
    private String login(SecuredKafka kafka, String side) throws Exception {
        GuideRights.grant(kafka, GuideRights.MOVE, side, ALL_TOPICS);
        return kafka.scramClient(LISTENER, GuideRights.USER).write(dir).toString();
    }

    private RunningMove move(List<String> arguments) throws IOException {
        return new RunningMove(
                dir,
                List.of(),
                Stream.concat(Stream.of("--dir", dir.resolve("move").toString()), arguments.stream())
                        .toList());
    }

    /** The start and end offsets of the topics, and the offsets of the groups. */
    private static Map<String, Object> offsets(SecuredKafka kafka, List<String> topics) {
        Map<String, Object> state = new TreeMap<>(Eventually.ends(kafka.plaintext(), topics));
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(kafka.plaintext(), Map.of())) {
            consumer.beginningOffsets(topics.stream()
                            .flatMap(topic -> consumer.partitionsFor(topic).stream())
                            .map(info -> new TopicPartition(info.topic(), info.partition()))
                            .toList())
                    .forEach((partition, start) -> state.put("start of " + partition, start));
        }
        for (String group : MovingApplications.GROUPS) {
            Fill.get(kafka.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                    .forEach((partition, offset) ->
                            state.put(group + " in " + partition, offset.offset() + " " + offset.metadata()));
        }
        return state;
    }

    /** Each override of either cluster has the source's value in effect, so none of the push is left. */
    private static void assertConfigsMoved(
            Map<String, Map<String, String>> configs, SecuredKafka source, SecuredKafka target) {
        TopicConfigs.read(target.plaintext(), List.copyOf(configs.keySet())).forEach((topic, found) -> {
            Map<String, String> expected = new TreeMap<>(configs.get(topic));
            // Kafka 2.8 has no such limit, and 4.0 has lowered its default.
            expected.put("message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));
            found.keySet()
                    .forEach(key -> expected.computeIfAbsent(
                            key, inherited -> MoveRun.config(source.plaintext(), topic, inherited)));
            expected.forEach((key, value) -> assertThat(MoveRun.config(target.plaintext(), topic, key))
                    .as("%s of %s", key, topic)
                    .isEqualTo(value));
        });
    }
}
