package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The check, the dry run, the failover and its receipt agree. */
class AssessmentTest {
    enum Change {
        CREATED,
        GROWN,
        EXCLUDED,
        DELETED
    }

    /** Mirrors t0 with two partitions and t1 with one, and returns a transactional producer. */
    private static TransactionalId mirror(MirrorWorld world, String mode) {
        new Target(world.source);
        world.source.create("t0", 2);
        world.source.create("t1", 1);
        TransactionalId producer = new Transactions(world.source).register("orders", 7_000, 0, 2);
        producer.initialize();
        world.configs.putAll(Map.of(
                "topics.include",
                "t[0-9]",
                "failover.mode",
                mode,
                "failover.consistent",
                String.valueOf(mode.equals("consistent"))));
        world.startMirror();
        world.run(15_000);
        return producer;
    }

    private static void commit(MirrorWorld world, TransactionalId producer, boolean withOffsets) {
        producer.begin();
        for (String topic : List.of("t0", "t1")) {
            producer.send(
                    new TopicPartition(topic, 0),
                    world.source.log(topic, 0),
                    new SimpleRecord(world.nowMs(), new byte[8]));
        }
        if (withOffsets) {
            producer.sendOffsets("job", Map.of(new TopicPartition("t0", 1), 0L));
        }
        producer.end(true);
        producer.awaitCompletion();
        world.run(3_000);
    }

    private static List<Notice> checked(MirrorWorld world, String topics, Severity severity) {
        return world.operator.check(topics).findings().stream()
                .filter(found -> found.severity() == severity)
                .map(MirrorFinding::notice)
                .toList();
    }

    static Stream<Arguments> changes() {
        return Stream.of("covered", "consistent")
                .flatMap(mode -> Stream.of(Change.values()).map(change -> Arguments.of(mode, change)));
    }

    @ParameterizedTest
    @MethodSource("changes")
    @Tag("full")
    void aTopicThatChangesAsTheSourceDiesDoesNotBlockAll(String mode, Change change) {
        simulate(1, 3, Map.of(), world -> {
            world.configs.put("failover.offset.gap", "auto");
            commit(world, mirror(world, mode), false);
            assertThat(checked(world, "all", Severity.ERROR)).isEmpty();
            switch (change) {
                case CREATED -> {
                    world.source.create("t2", 3);
                    world.await("the topic", () -> world.topic("t2") != null);
                }
                case GROWN -> {
                    world.source.addPartition("t1", world.source.topics.get("t1"));
                    world.await("the partition", () -> world.topic("t1").partitions() == 2);
                }
                case EXCLUDED -> ok(world.operator.alter("topics.exclude", "t1"));
                case DELETED -> {
                    world.source.delete("t1");
                    world.awaitPhase("t1", Phase.FAILED);
                }
            }
            world.source.stopAll();

            assertThat(ok(world.operator.stop("all", Permit.DRY_RUN)).topics())
                    .flatExtracting(TopicResult::causes)
                    .noneMatch(notice(StatusCode.STOP_BLOCKED));
            ok(world.operator.stop("all"));
            assertThat(world.operator.receipts())
                    .hasSize(change == Change.CREATED ? 3 : 2)
                    .noneMatch(Receipt::cutMissed)
                    .flatExtracting(Receipt::partitions)
                    .allMatch(row -> row.offsetGap() != null);
        });
    }

    @Test
    void anUnalignedTopicDoesNotKeepTheOthersFromTheCut() {
        simulate(world -> {
            commit(world, mirror(world, "consistent"), false);
            SourceLog log = world.source.log("t1", 0);
            log.lead(log.leader, 1_000_000);
            log.appendBatch(1, 8);
            world.awaitPhase("t1", Phase.FAILED);
            world.source.stopAll();
            world.run(3_000);
            ok(world.operator.recover("t1"));
            ok(world.operator.pause("t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            assertThat(world.state("t1", 0).unsettled()).isTrue();

            assertThat(ok(world.operator.stop("all")).notices())
                    .contains(StatusCode.STOP_INCLUDES_UNALIGNED.of("names", "t1"));
            assertThat(world.operator.receipts()).hasSize(2).allMatch(receipt -> receipt.cut() != null);
        });
    }

    @Test
    void theCheckHasTheRefusalOfTheFailover() {
        simulate(world -> {
            commit(world, mirror(world, "consistent"), true);

            assertThat(checked(world, "t0", Severity.ERROR)).anyMatch(notice(StatusCode.CUT_NEEDS_TOPICS));
            assertThat(Stops.result(world.operator.stop("t0"), "t0").causes())
                    .anyMatch(notice(StatusCode.CUT_NEEDS_TOPICS));
        });
    }

    @Test
    void aStallIsForeseenAndExplainedAndSparesTheOtherTopics() {
        simulate(1, 3, Map.of(), world -> {
            mirror(world, "covered");
            world.setTopicConfig("t1", "min.insync.replicas", "3");
            world.kill(world.leader("t1", 0), false);
            world.run(30_000);
            Predicate<Notice> pending = notice(StatusCode.STOP_PENDING, "partitions", "t1-0: ");

            MirrorResponse preview = world.operator.stop("all", Permit.DRY_RUN);
            assertThat(Stops.result(preview, "t1").causes())
                    .anyMatch(notice(StatusCode.STOP_BLOCKED, "reason", "t1-0"));
            assertThat(Stops.result(preview, "t0").causes()).noneMatch(notice(StatusCode.STOP_BLOCKED));

            assertThat(world.operator
                            .cli("mirrors", "failover", "m", "--topics", "all", "--dry-run")
                            .exitCode())
                    .isEqualTo(1);

            var failover = world.operator.async(() -> world.operator.stop("all"));
            world.run(15_000);
            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(world.operator
                            .cli("mirrors", "operations", "m", "--json")
                            .out())
                    .contains(StatusCode.STOP_PENDING.name());
            assertThat(Stops.result(failover.join(), "t1").causes()).anyMatch(pending);
            assertThat(world.operator.describe().health().notes()).anyMatch(pending);

            world.restartAll();
            world.await("the release", () -> world.writable("t1", 0));
        });
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    @Tag("full")
    void truncatedOffsetsAreNoLagAndCommitsWithoutOffsetsAreLost(boolean withOffsets, boolean crashes) {
        simulate(1, crashes ? 1 : 3, Map.of(), world -> {
            TransactionalId producer = mirror(world, "consistent");
            commit(world, producer, withOffsets);
            ok(world.operator.pause("t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            commit(world, producer, withOffsets);
            world.source.log("t0", 0).appendBatch(20, 8);
            world.run(6_000);
            world.source.stopAll();

            assertThat(Stops.result(world.operator.stop("all", Permit.DRY_RUN), "t0")
                            .causes())
                    .anyMatch(notice(StatusCode.CUT_FORECAST, "commits", 1)
                            .and(notice(StatusCode.CUT_FORECAST, "lostCommits", withOffsets ? 0 : 1)));
            if (crashes) {
                Stops.slowDown(world);
                world.operator.async(() -> world.operator.stop("all"));
                world.await("the truncation", () -> world.log("t0", 0).truncations() > 0);
                world.crash(false);
                world.await("the receipt", () -> world.auditor.stores().hasReceipt(world.topic("t0")));
            } else {
                assertThat(ok(world.operator.stop("all")).notices())
                        .contains(StatusCode.CUT_LOSES.of(
                                "plainRecords", 20, "commits", 1, "lostCommits", withOffsets ? 0 : 1));
            }

            Receipt.PartitionReceipt row =
                    Stops.receipt(world, "t0").partitions().get(0);
            assertThat(row.truncated()).isEqualTo(new Receipt.Truncated(21, true));
            assertThat(row.lag()).isZero();
        });
    }

    @Test
    void aCheckOfOneTopicOmitsTheWarningsOfOthers() {
        simulate(world -> {
            SourceLog log = Stops.mirrored(world);
            world.allowTruncation("t1");
            log.truncate(log.history.lastKey());
            world.source.elect(log);
            world.source.configs.put("t1", new HashMap<>(Map.of("unknown.key", "1")));
            world.source.groups.commit("g", "t1", 0, 0, -1);
            world.run(20_000);
            world.applications.join("g", "t1");

            assertThat(checked(world, "t1", Severity.WARNING))
                    .anyMatch(notice(StatusCode.LEDGER_ENTRIES))
                    .anyMatch(notice(StatusCode.GROUPS_SKIPPED))
                    .anyMatch(notice(StatusCode.CONFIG_REFUSED))
                    .hasSameElementsAs(checked(world, "all", Severity.WARNING));
            assertThat(checked(world, "t0", Severity.WARNING)).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    @Tag("full")
    void aPausedInputKeepsTheBoundOfThePreviewAndCanLoseItsTransactions(boolean pausesOutput, boolean restarts) {
        simulate(1, 1, Map.of(), world -> {
            TransactionalId producer = mirror(world, "consistent");
            commit(world, producer, true);
            ok(world.operator.pause("t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            world.source.log("t1", 0).appendBatch(5, 8);
            producer.begin();
            producer.send(
                    new TopicPartition("t0", 0),
                    world.source.log("t0", 0),
                    new SimpleRecord(world.nowMs(), new byte[8]));
            producer.sendOffsets("job", Map.of(new TopicPartition("t1", 0), 7L));
            producer.end(true);
            producer.awaitCompletion();
            long committedAtMs = world.nowMs();
            world.run(20_000);
            if (pausesOutput) {
                ok(world.operator.pause("t0"));
                world.awaitPhase("t0", Phase.PAUSED);
            }
            world.source.stopAll();
            if (restarts) {
                world.crash(false);
            }
            world.run(20_000);

            assertThat(ok(world.operator.stop("all", Permit.DRY_RUN)).topics().stream()
                            .flatMap(topic -> topic.causes().stream())
                            .flatMap(cause -> StopForecast.of(cause).stream()))
                    .hasSize(2)
                    .allMatch(forecast -> forecast.loss().windowMs() > 0);
            long ageMs = world.nowMs() - committedAtMs;
            MirrorResponse result = ok(world.operator.stop("all"));
            assertThat(result.topics())
                    .hasSize(2)
                    .allMatch(topic -> topic.loss().windowMs() >= ageMs);
            assertThat(result.notices()).anyMatch(notice(StatusCode.CUT_LOSES, "commits", 1));
        });
    }

    @Test
    void unmirroredTopicsShareOneNoticeAndAreAllNamed() {
        simulate(world -> {
            mirror(world, "covered");
            List<String> names =
                    IntStream.range(10, 40).mapToObj(i -> "other" + i).toList();
            names.forEach(name -> world.source.create(name, 1));
            MirrorResponse preview = world.operator.stop("all", Permit.DRAIN, Permit.DRY_RUN);
            assertThat(preview.notices())
                    .filteredOn(notice(StatusCode.SOURCE_TOPIC_NOT_MIRRORED))
                    .map(Consequence::of)
                    .containsExactly(Consequence.LOSES);
            assertThat(String.join(" ", preview.warnings())).contains(names);
        });
    }

    @Test
    void postponedPartitionsShareOneFinding() {
        simulate(world -> {
            mirror(world, "covered");
            ok(world.operator.pause("t0"));
            world.awaitPhase("t0", Phase.PAUSED);
            world.source.groups.commit("g", "t0", 0, 0, -1);
            world.source.groups.commit("g", "t0", 1, 0, -1);
            world.run(20_000);
            assertThat(checked(world, "all", Severity.ERROR))
                    .filteredOn(notice(StatusCode.SYNC_POSTPONED))
                    .singleElement()
                    .asString()
                    .contains("t0-0", "t0-1");
        });
    }
}
