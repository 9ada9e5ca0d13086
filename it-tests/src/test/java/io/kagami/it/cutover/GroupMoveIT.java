package io.kagami.it.cutover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups of real clients move to Kagami and back. Each round of records must be consumed once, and on the expected side. */
@FullTier
class GroupMoveIT {
    private static final String TOPIC = "sales";
    private static final int ROUND = 10;
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    /** Longer than the request timeout, and than the session and poll timeouts that are set below. */
    private static final Duration WAIT = Duration.ofSeconds(35);

    /** {@code stop} fails if the application has seen an error. */
    private record Instance(String group, IntSupplier records, BooleanSupplier assigned, Runnable stop) {}

    private final List<Instance> running = new ArrayList<>();
    private SourceKafka source;
    private KagamiProcess kagami;
    private Operator operator;

    private void forwardFrom(String version) {
        source = SourceKafka.start("group-move-" + version, SourceKafka.Spec.of(version));
        kagami = KagamiProcess.start("group-move-" + version);
        operator = new Operator(kagami);
        Fill.create(source.bootstrap(), TOPIC, 2, Map.of());
        operator.create("m", source.bootstrap(), "topics.include=" + TOPIC);
        Eventually.succeeds(PATIENCE, () -> operator.done(PrivateApi.FORWARD_MIRROR_TOPICS, "m", TOPIC));
    }

    @AfterEach
    @SuppressWarnings("try")
    void close() {
        try (SourceKafka first = source;
                KagamiProcess second = kagami;
                Operator third = operator) {
            stop(List.copyOf(running));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Sources.NEWEST, "2.1.1"})
    void groupsConsumeOnOneSideAtATime(String version) throws IOException {
        forwardFrom(version);
        List<Instance> before = start(source.bootstrap());
        awaitAssigned(before, true);
        List<Instance> moved = start(kagami.bootstrap());
        consumeRound(before, source.bootstrap());
        Eventually.within(PATIENCE).during(WAIT).until(() -> moved.stream()
                .noneMatch(each -> each.assigned().getAsBoolean()));
        assertThat(operator.describe("m").forwards().get(0).sourceGroups())
                .hasSameElementsAs(before.stream().map(Instance::group).toList());

        stop(before);
        awaitAssigned(moved, true);
        consumeRound(moved, source.bootstrap());

        List<Instance> returned = start(source.bootstrap());
        awaitAssigned(moved, false);
        consumeRound(returned, kagami.bootstrap());

        stop(returned);
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", TOPIC, "drain", "timeout-ms=55000");
        sell(kagami.bootstrap());
        awaitRecords(moved, 2);
        assertThat(kagami.alarms()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "streams"})
    void aStreamsApplicationWaitsAndContinuesAtTheSourcesOffsets(String protocol) {
        forwardFrom(Sources.NEWEST);
        Fill.create(kagami.bootstrap(), "totals", 2, Map.of());
        List<Instance> before = List.of(java(source.bootstrap(), "totals", Map.of()));
        running.addAll(before);
        awaitAssigned(before, true);
        try (StreamsApp moved = StreamsApp.start(kagami.bootstrap(), "group-move-" + protocol, protocol)) {
            consumeRound(before, kagami.bootstrap());
            Eventually.within(PATIENCE)
                    .during(WAIT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> Eventually.ends(kagami.bootstrap(), List.of("totals")).values().stream()
                            .allMatch(end -> end == 0));
            stop(before);
            moved.awaitTotals(sell(kagami.bootstrap()));
            assertThat(StreamsApp.totals(kagami.bootstrap())).hasSize(ROUND);
        }
    }

    private static Map<String, Long> sell(String bootstrap) {
        Map<String, Long> sums = new HashMap<>();
        try (var producer = Fill.producer(bootstrap, Map.of())) {
            StreamsApp.sell(producer, ROUND, sums);
        }
        return sums;
    }

    /** Returns when that cluster has the groups' offsets. */
    private void consumeRound(List<Instance> instances, String offsetsOn) {
        sell(source.bootstrap());
        awaitRecords(instances, 1);
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), List.of(TOPIC));
        try (Admin admin = Fill.admin(offsetsOn)) {
            instances.forEach(each -> Eventually.succeeds(PATIENCE, () -> assertThat(Fill.get(
                            admin.listConsumerGroupOffsets(each.group()).partitionsToOffsetAndMetadata()))
                    .as(each.group())
                    .hasSameSizeAs(ends)
                    .allSatisfy((partition, committed) ->
                            assertThat(committed.offset()).isEqualTo(ends.get(partition.toString())))));
        }
    }

    private static void awaitRecords(List<Instance> instances, int rounds) {
        Eventually.within(PATIENCE)
                .during(Duration.ofSeconds(1))
                .untilAsserted(() -> instances.forEach(each ->
                        assertThat(each.records().getAsInt()).as(each.group()).isEqualTo(rounds * ROUND)));
    }

    private static void awaitAssigned(List<Instance> instances, boolean assigned) {
        Eventually.within(PATIENCE)
                .untilAsserted(() ->
                        instances.forEach(each -> assertThat(each.assigned().getAsBoolean())
                                .as(each.group())
                                .isEqualTo(assigned)));
    }

    private void stop(List<Instance> instances) {
        running.removeAll(instances);
        assertAll(instances.stream().map(each -> each.stop()::run));
    }

    private List<Instance> start(String bootstrap) throws IOException {
        int first = running.size();
        running.add(java(
                bootstrap,
                "eager",
                Map.of(
                        "partition.assignment.strategy",
                        RangeAssignor.class.getName(),
                        "max.poll.interval.ms",
                        "20000")));
        running.add(java(
                bootstrap,
                "cooperative",
                Map.of("partition.assignment.strategy", CooperativeStickyAssignor.class.getName())));
        if (source.version().equals(Sources.NEWEST)) {
            running.add(java(bootstrap, "static", Map.of("group.instance.id", "one", "session.timeout.ms", "10000")));
            running.add(instance(
                    "consumer",
                    new GroupMember(
                            bootstrap,
                            "consumer",
                            "consumer",
                            (consumer, listener) -> consumer.subscribe(new SubscriptionPattern("sal.*"), listener))));
        }
        if (Cli.works("kcat", "-V")) {
            running.add(kcat(bootstrap, "range"));
            running.add(kcat(bootstrap, "cooperative-sticky"));
        } else {
            Announce.skipped("the move of librdkafka's groups", "kcat is not installed");
        }
        return List.copyOf(running.subList(first, running.size()));
    }

    private static Instance java(String bootstrap, String group, Map<String, Object> settings) {
        return instance(
                group,
                new GroupMember(
                        bootstrap,
                        group,
                        "classic",
                        settings,
                        (consumer, listener) -> consumer.subscribe(Pattern.compile("sal.*"), listener)));
    }

    private static Instance instance(String group, GroupMember member) {
        return new Instance(group, member::records, () -> !member.assigned().isEmpty(), member::close);
    }

    /** kcat exits on any error that a consumer gets. */
    private Instance kcat(String bootstrap, String assignor) throws IOException {
        Path out = Files.createTempFile(kagami.dir(), assignor, ".out");
        Process process = new ProcessBuilder(
                        "kcat",
                        "-b",
                        bootstrap,
                        "-u",
                        "-f",
                        ".",
                        "-X",
                        "partition.assignment.strategy=" + assignor,
                        "-X",
                        "auto.offset.reset=earliest",
                        "-X",
                        "session.timeout.ms=20000",
                        "-X",
                        "max.poll.interval.ms=20000",
                        "-G",
                        assignor,
                        TOPIC)
                .redirectOutput(out.toFile())
                .redirectError(Path.of(out + ".log").toFile())
                .start();
        Admin admin = Fill.admin(bootstrap);
        return new Instance(
                assignor,
                () -> {
                    assertThat(process.isAlive())
                            .as("kcat runs; see %s.log", out)
                            .isTrue();
                    return (int) out.toFile().length();
                },
                () -> isAssigned(admin, assignor),
                () -> {
                    process.destroy();
                    admin.close();
                    assertThat(Fill.get(process.onExit()).exitValue()).isZero();
                });
    }

    private static boolean isAssigned(Admin admin, String group) {
        return Fill.get(admin.listGroups().all()).stream()
                        .anyMatch(listed -> listed.groupId().equals(group))
                && Fill.get(admin.describeConsumerGroups(List.of(group)).all()).get(group).members().stream()
                        .anyMatch(
                                member -> !member.assignment().topicPartitions().isEmpty());
    }
}
