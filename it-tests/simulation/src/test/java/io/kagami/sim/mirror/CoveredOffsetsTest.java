package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.source.SourceLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An unplanned failover repeats work rather than skipping it. The group app reads tin and writes tout, and starts covered at offset 5. */
class CoveredOffsetsTest {
    private static final long ROUND_MS = 3_000;
    private static final Map<String, String> SETTINGS = Map.of(
            "mirror.state.topic.num.partitions",
            "1",
            "group.consumer.session.timeout.ms",
            "600000",
            "group.consumer.max.session.timeout.ms",
            "600000");

    private MirrorWorld world;
    private SourceLog input;
    private SourceLog output;

    private void simulate(int nodes, Runnable scenario) {
        simulate(nodes, Map.of(), scenario);
    }

    private void simulate(int nodes, Map<String, String> further, Runnable scenario) {
        Map<String, String> settings = new HashMap<>(SETTINGS);
        settings.putAll(further);
        MirrorWorld.simulate(1, nodes, settings, started -> {
            world = started;
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", "1000");
            input = world.source.create("tin", 1).partitions.get(0);
            output = world.source.create("tout", 1).partitions.get(0);
            IntStream.range(0, 30).forEach(i -> input.appendBatch(1, 10));
            output.appendBatch(1, 10);
            commit("app", 5);
            world.startMirror();
            world.awaitEqual();
            world.run(2 * ROUND_MS);
            scenario.run();
        });
    }

    private void commit(String group, long offset) {
        world.source.groups.commit(group, "tin", 0, offset, -1);
    }

    private long offset(String group) {
        return world.committed(group, "tin", 0);
    }

    /** The application reaches offset 20, and the throttle keeps its output from the mirror. */
    private void outputLags() {
        ok(world.operator.alter("throttle.rate", "1"));
        world.run(ROUND_MS);
        IntStream.range(0, 100).forEach(i -> output.appendBatch(1, 500));
        commit("app", 20);
        world.run(ROUND_MS);
        assertThat(offset("app")).isEqualTo(20);
        assertThat(world.log("tout", 0).end()).isLessThan(output.end);
    }

    private Receipt failOver(String topics, Permit... permits) {
        world.source.stopAll();
        ok(world.operator.stop(topics, permits));
        return Stops.receipt(world, "tin");
    }

    private List<String> warnings(Permit... permits) {
        return ok(world.operator.stop("all", permits)).notices().stream()
                .map(Notice::code)
                .toList();
    }

    private void assertNamed(Receipt receipt, StatusCode code, String names) {
        assertThat(receipt.maySkip()).containsExactly(code.name());
        assertThat(receipt.differences()).contains(code.about(names).text());
    }

    @ParameterizedTest
    @ValueSource(strings = {"all", "tin"})
    void aGroupGoesBackToTheOffsetWhoseOutputIsMirrored(String topics) {
        simulate(1, () -> {
            outputLags();
            world.run(20_000);
            MirrorResponse preview = ok(world.operator.stop(topics, Permit.DRY_RUN));
            assertThat(preview.notices()).extracting(Notice::code).containsExactly(StatusCode.OFFSETS_GO_BACK.name());
            assertThat(StopForecast.of(Stops.result(preview, "tin").causes().get(0))
                            .orElseThrow()
                            .offsetsAgeMs())
                    .isBetween(23_000L, 26_000L);
            assertThat(world.operator.describe().health().offsetsAgeMs()).isBetween(23_000L, 26_000L);

            Receipt receipt = failOver(topics);
            assertThat(offset("app")).isEqualTo(5);
            assertThat(receipt.offsetsAgeMs()).isBetween(23_000L, 30_000L);
            assertThat(receipt.maySkip()).isEmpty();
            assertThat(receipt.groups()).singleElement().satisfies(row -> {
                assertThat(row.difference()).isNull();
                assertThat(row.ageMs()).isBetween(23_000L, 30_000L);
            });
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void outputInANewTopicOrPartitionCountsBeforeItsDiscovery(boolean grown) {
        simulate(1, Map.of("mirror.metadata.refresh.interval.ms", "600000"), () -> {
            if (grown) {
                world.source.addPartition("tout", world.source.topics.get("tout"));
            }
            SourceLog added = grown
                    ? world.source.log("tout", 1)
                    : world.source.create("tnew", 1).partitions.get(0);
            added.delayMs = Integer.MAX_VALUE;
            added.appendBatch(1, 10);
            commit("app", 20);
            world.run(2 * ROUND_MS);
            assertThat(offset("app")).isEqualTo(20);
            world.source.stopAll();
            world.crash(false);
            assertThat(failOver("tin").maySkip()).isEmpty();
            assertThat(offset("app")).isEqualTo(5);
        });
    }

    @Test
    void theBackfillOfAStaticTopicSetsNoGroupBack() {
        simulate(1, () -> {
            SourceLog archive = world.source.create("archive", 1).partitions.get(0);
            archive.delayMs = Integer.MAX_VALUE;
            archive.appendBatch(1, 10);
            world.run(ROUND_MS);
            ok(world.operator.alter("topics.include", "tin,tout,archive"));
            world.run(ROUND_MS);
            commit("app", 20);
            world.run(ROUND_MS);
            assertNamed(failOver("tin"), StatusCode.PARTITIONS_NOT_COVERED, "archive-0 (behind)");
            assertThat(offset("app")).isEqualTo(20);
        });
    }

    @Test
    void coverageKeepsUpWhileTopicsComeAndGo() {
        simulate(1, () -> {
            for (int second = 6; second <= 25; second++) {
                world.source.create("t" + second, 1).partitions.get(0).appendBatch(1, 10);
                world.source.topics.remove("t" + (second - 3));
                commit("app", second);
                world.run(1_000);
            }
            failOver("tin");
            assertThat(offset("app")).isGreaterThanOrEqualTo(22);
        });
    }

    @Test
    void atLagZeroTheLastSyncCountsAtOnce() {
        simulate(1, () -> {
            output.appendBatch(1, 10);
            world.awaitEqual();
            commit("app", 20);
            world.await("the sync", () -> offset("app") == 20);
            world.run(200);
            Receipt receipt = failOver("all");
            assertThat(offset("app")).isEqualTo(20);
            assertThat(receipt.maySkip()).isEmpty();
        });
    }

    @Test
    void theLatestOffsetsStayOnRequest() {
        simulate(1, () -> {
            outputLags();
            assertThat(errorOf(world.operator.stop("all", Permit.LATEST_OFFSETS, Permit.CONSISTENT)))
                    .isEqualTo(Errors.INVALID_REQUEST.code());
            assertThat(warnings(Permit.DRY_RUN, Permit.LATEST_OFFSETS))
                    .containsExactly(StatusCode.PARTITIONS_NOT_COVERED.name());
            assertThat(world.operator
                            .cli("mirrors", "failover", "m", "--topics", "all", "--latest-offsets", "--yes")
                            .exitCode())
                    .isZero();
            assertThat(offset("app")).isEqualTo(20);
            assertThat(Stops.receipt(world, "tin").offsetsAgeMs()).isBetween(0L, ROUND_MS);
            assertNamed(Stops.receipt(world, "tin"), StatusCode.PARTITIONS_NOT_COVERED, "tout-0 (behind)");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void anotherCoordinatorGoesBackWithoutTheSource(boolean duringStop) {
        simulate(3, () -> {
            outputLags();
            world.source.stopAll();
            if (duringStop) {
                world.world.nodes().forEach(node -> node.data().slow(100));
                var unused = world.operator.async(() -> world.operator.stop("all"));
                world.await("the stop", () -> world.phase("tin") == Phase.STOPPING);
            }
            world.failOver("__mirror_state", 0);
            world.restartAll();
            Receipt receipt = failOver("all");
            assertThat(offset("app")).isEqualTo(5);
            assertThat(receipt.maySkip()).isEmpty();
            assertThat(receipt.offsetsAgeMs()).isGreaterThan(ROUND_MS);
        });
    }

    @Test
    void eachGroupGoesBackAsFarAsItsOwnCaseAllows() {
        simulate(1, () -> {
            List<String> groups = List.of("ahead", "member", "reset");
            groups.forEach(group -> commit(group, 10));
            world.run(ROUND_MS);
            outputLags();
            groups.forEach(group -> commit(group, group.equals("reset") ? 2 : 15));
            commit("new", 7);
            world.run(ROUND_MS);
            commit("reset", 12);
            commit("new", 9);
            world.applications.commit("ahead", "tin", 0, 25);
            world.applications.join("member", "tin");
            world.run(ROUND_MS);

            assertThat(warnings(Permit.DRY_RUN)).contains(StatusCode.GROUPS_NOT_COVERED.name());
            Receipt receipt = failOver("all");
            assertThat(receipt.groups()).extracting(GroupReceipt::offset).containsExactly(25L, 5L, 15L, 7L, 2L);
            assertThat(receipt.differences())
                    .contains(StatusCode.GROUPS_NOT_COVERED.of("groups", "new").text());
            assertThat(receipt.maySkip()).containsExactly("GROUPS_SKIPPED", "GROUPS_AHEAD", "GROUPS_NOT_COVERED");
        });
    }

    @Test
    void aGroupWhoseCoveredInputIsDeletedIsNamed() {
        simulate(1, () -> {
            outputLags();
            ok(world.operator.alter("throttle.rate", "1000"));
            input.trim(12);
            world.await("the deletion", () -> world.log("tin", 0).start() == 12);
            assertThat(warnings(Permit.DRY_RUN)).contains(StatusCode.GROUPS_NOT_COVERED.name());
            assertNamed(failOver("all"), StatusCode.GROUPS_NOT_COVERED, "app");
            assertThat(offset("app")).isEqualTo(12);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPausedOrStoppedOutputIsLeftOutAndNamed(boolean stopped) {
        simulate(1, () -> {
            ok(stopped ? world.operator.stop("tout") : world.operator.pause("tout"));
            output.appendBatch(1, 10);
            commit("app", 20);
            world.run(ROUND_MS);
            assertThat(warnings(Permit.DRY_RUN)).contains(StatusCode.PARTITIONS_NOT_COVERED.name());
            assertNamed(
                    failOver("all"),
                    StatusCode.PARTITIONS_NOT_COVERED,
                    stopped ? "tout-0 (failed over earlier)" : "tout-0 (paused)");
            assertThat(offset("app")).isEqualTo(20);
        });
    }

    @Test
    void theAbortMarkersOfAnEarlierFailoverCoverNothing() {
        simulate(1, () -> {
            output.appendTransactional(7);
            commit("app", 20);
            world.run(ROUND_MS);
            world.source.stopAll();
            ok(world.operator.stop("tout"));
            world.crash(false);
            assertThat(failOver("tin").maySkip()).isEmpty();
            assertThat(offset("app")).isEqualTo(5);
        });
    }

    @Test
    void aLongTransactionIsLeftOutAndNamed() {
        simulate(1, () -> {
            output.appendTransactional(7);
            commit("app", 20);
            world.run(20_000);
            assertNamed(failOver("all"), StatusCode.PARTITIONS_NOT_COVERED, "tout-0 (open transaction)");
            assertThat(offset("app")).isEqualTo(20);
        });
    }

    @Test
    void aRestoreBeginsAgainAtTheSourcesOffsets() {
        simulate(1, () -> {
            outputLags();
            ok(world.operator.stop("all"));
            assertThat(offset("app")).isEqualTo(5);
            ok(world.operator.alter("throttle.rate", "10000000"));
            ok(world.operator.restore("all"));
            world.awaitEqual();
            world.run(ROUND_MS);
            world.source.stopAll();
            ok(world.operator.stop("all"));
            assertThat(offset("app")).isEqualTo(20);
            assertThat(Stops.receipts(world, "tin").get(1).maySkip()).isEmpty();
        });
    }

    @Test
    void anOffsetWhoseRowWasNotStoredIsNotTakenForTheGroupsOwn() {
        simulate(1, () -> {
            outputLags();
            commit("app", 25);
            AtomicBoolean due = new AtomicBoolean(true);
            world.world.node(1).data().fail(call -> call == DiskCall.WRITE && due.getAndSet(false));
            world.await("the failed write", () -> !due.get());
            world.run(100);
            world.source.stopAll();
            world.run(10_000);

            failOver("all");
            assertThat(offset("app")).isEqualTo(5);
        });
    }

    @Test
    void aReceiptHasTheAgeOfItsOwnOffsetsAndNotThatOfTheStoredMode() {
        simulate(1, () -> {
            ok(world.operator.alter("failover.mode", "latest"));
            outputLags();
            world.run(20_000);

            assertThat(world.operator
                            .cli("mirrors", "failover", "m", "--topics", "all", "--covered-offsets", "--yes")
                            .exitCode())
                    .isZero();
            assertThat(offset("app")).isEqualTo(5);
            assertThat(Stops.receipt(world, "tin").offsetsAgeMs()).isBetween(23_000L, 30_000L);
        });
    }
}
