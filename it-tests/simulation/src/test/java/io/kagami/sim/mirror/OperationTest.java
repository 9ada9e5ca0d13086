package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.MIRROR;
import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.sim.mirror.Operator.CliResult;
import io.kagami.sim.world.Drive;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts, stops and drains that outlast their coordinator, their client or the request timeout. */
class OperationTest {
    private static void mirroring(int nodes, Consumer<MirrorWorld> scenario) {
        simulate(1, nodes, Map.of(), world -> {
            world.source.holes = 0;
            world.configs.put("topics.include", "t[0-9]");
            world.source.produce(world.source.create("t0", 2).partitions.get(0));
            world.source.produce(world.source.create("t1", 1).partitions.get(0));
            world.startMirror();
            world.awaitEqual();
            world.run(2_000);
            scenario.accept(world);
        });
    }

    private static MirrorTopicsRequest request(String id, String topics, String... options) {
        return new MirrorTopicsRequest(MIRROR, List.of(topics.split(",")), List.of(), List.of(options), id, null, null);
    }

    /** Sends the command to the coordinator itself, so that no node repeats it when that one fails. Returns when it is stored. */
    private static void begin(MirrorWorld world, PrivateApi api, MirrorTopicsRequest request) {
        world.operator.via(world.coordinator(), () -> {
            world.operator.async(() -> world.operator.command(api, request));
            awaitRunning(world);
        });
    }

    private static void awaitRunning(MirrorWorld world) {
        world.await(
                "a stored operation",
                () -> !world.auditor.operations().running().isEmpty());
    }

    private static MirrorOperation describe(MirrorWorld world, String id) {
        return world.operator
                .send(
                        PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                        new DescribeMirrorOperationsRequest(MIRROR, id),
                        DescribeMirrorOperationsResponse.class)
                .operations()
                .get(0);
    }

    private static MirrorOperation awaitEnd(MirrorWorld world, String id) {
        world.await(
                "the end of the operation",
                120_000,
                () -> world.auditor.operations().running().isEmpty());
        return describe(world, id);
    }

    @Test
    void aDrainOutlastsItsCoordinatorAndItsClient() {
        mirroring(3, world -> {
            begin(world, PrivateApi.STOP_MIRROR_TOPICS, request("a", "all", "drain"));
            world.run(2_000);
            assertThat(describe(world, "a"))
                    .extracting(MirrorOperation::state, MirrorOperation::done, MirrorOperation::total)
                    .containsExactly(State.DRAINING, 0, 2);
            world.kill(world.coordinator(), false);
            world.source.produce(world.source.log("t0", 1));

            CliResult waited = world.operator.cli("mirrors", "--wait", "a", "--mirror", MIRROR, "--json");
            assertThat(waited.exitCode()).as(waited.err()).isZero();
            MirrorOperation ended = describe(world, "a");
            assertThat(ended)
                    .extracting(MirrorOperation::state, MirrorOperation::done)
                    .containsExactly(State.SUCCEEDED, 2);
            world.auditor.claims().checkDrained("t0", ended.result());
            assertThat(world.operator.receipts()).hasSize(2).allMatch(Receipt::drained);
        });
    }

    @Test
    void theCliGetsTheResultFromAnotherBrokerWhenItsOwnIsKilled() {
        mirroring(
                3,
                world -> world.operator.via(world.coordinator(), () -> {
                    var drain = world.operator.async(() -> world.operator.cli(
                            "mirrors", "--stop", "--drain", "--mirror", MIRROR, "--topics", "all", "--json"));
                    awaitRunning(world);
                    String id =
                            world.auditor.operations().running().get(0).status().id();
                    world.kill(world.coordinator(), false);
                    assertThat(drain.join().exitCode()).as(drain.join().err()).isZero();
                    assertThat(drain.join().json().get("operationId")).isEqualTo(id);
                    assertThat((List<?>) drain.join().json().get("topics")).hasSize(2);
                }));
    }

    @Test
    void aStartIsResumedButDoesNotUndoALaterFailover() {
        mirroring(1, world -> {
            world.source.create("new", 1);
            List<Runnable> reconnects = world.source.nodes.values().stream()
                    .map(broker -> world.world.isolate(broker.machine()))
                    .toList();
            begin(world, PrivateApi.START_MIRROR_TOPICS, request("a", "t0,new", "truncate-local"));
            assertThat(ok(world.operator.stop("t[0]", Permit.FORCE)).warnings())
                    .as("of the running start")
                    .hasSize(1);
            world.kill(world.coordinator(), true);
            reconnects.forEach(Runnable::run);
            world.restartAll();

            assertThat(awaitEnd(world, "a").result().topics())
                    .extracting(TopicResult::errorCode)
                    .containsExactly((short) 0, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());
            assertThat(world.topic("new").desired()).isEqualTo(Desired.MIRRORING);
            assertThat(world.writable("t0", 0)).isTrue();
        });
    }

    @Test
    void aResumedDrainLeavesATopicThatALaterCommandHasChanged() {
        mirroring(1, world -> {
            begin(world, PrivateApi.STOP_MIRROR_TOPICS, request("a", "all", "drain"));
            ok(world.operator.stop("t0"));
            ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            world.crash();
            assertThat(awaitEnd(world, "a").result().topics())
                    .extracting(TopicResult::errorCode)
                    .containsExactly(MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), (short) 0);
            assertThat(world.topic("t0").desired()).isEqualTo(Desired.MIRRORING);
        });
    }

    @Test
    void aDrainDoesNotFailOverLongAfterItsTimeout() {
        mirroring(1, world -> {
            begin(world, PrivateApi.STOP_MIRROR_TOPICS, request("a", "all", "drain"));
            world.kill(world.coordinator(), true);
            world.run(160_000);
            world.restartAll();
            assertThat(errorOf(awaitEnd(world, "a").result())).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(world.topic("t0").desired()).isEqualTo(Desired.MIRRORING);
            assertThat(world.operator
                            .cli("mirrors", "--wait", "a", "--mirror", MIRROR)
                            .exitCode())
                    .isEqualTo(1);
        });
    }

    @Test
    void aRepeatedRequestGetsTheFirstResultAndChangesNothing() {
        mirroring(1, world -> {
            MirrorResponse first = ok(world.operator.command(PrivateApi.STOP_MIRROR_TOPICS, request("a", "t0")));
            ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            assertThat(first.operationId()).isEqualTo("a");
            assertThat(errorOf(world.operator.command(PrivateApi.STOP_MIRROR_TOPICS, request("a", "t1"))))
                    .isEqualTo(Errors.INVALID_REQUEST.code());
            world.crash(true);
            assertThat(world.operator.command(PrivateApi.STOP_MIRROR_TOPICS, request("a", "t0")))
                    .isEqualTo(first);
            assertThat(world.topic("t0").desired()).isEqualTo(Desired.MIRRORING);
            assertThat((List<?>) JsonText.read(world.operator
                            .cli("mirrors", "--operations", "--mirror", MIRROR, "--json")
                            .out()))
                    .<Object>map(each -> ((Map<?, ?>) each).get("kind"))
                    .containsExactly("STOP", "START");
        });
    }

    @Test
    void invalidRequestsAndDryRunsAreNotStored() {
        mirroring(1, world -> {
            for (PrivateApi api : List.of(PrivateApi.START_MIRROR_TOPICS, PrivateApi.STOP_MIRROR_TOPICS)) {
                for (MirrorTopicsRequest invalid :
                        List.of(request("a", "t("), request("a\nb", "t0"), request("a".repeat(65), "t0"))) {
                    assertThat(world.operator.command(api, invalid).errorCode())
                            .isEqualTo(Errors.INVALID_REQUEST.code());
                }
                ok(world.operator.command(api, request(null, "t0", "dry-run")));
            }
            assertThat(world.auditor.image().operations().of(MIRROR)).isEmpty();
            assertThat(world.operator
                            .cli("mirrors", "--wait", "a", "--mirror", MIRROR)
                            .exitCode())
                    .isEqualTo(1);
        });
    }

    @Test
    @Tag("full")
    void theCliWaitsWhileThereIsProgressAndGivesUpWithout() {
        mirroring(1, world -> {
            var drain = world.operator.async(() -> world.operator.cli(
                    "mirrors", "--stop", "--drain", "--timeout", "1h", "--mirror", MIRROR, "--topics", "t1"));
            for (int i = 0; i < 50; i++) {
                world.source.produce(world.source.log("t1", 0));
                world.run(4_000);
            }
            assertThat(drain).isNotDone();
            world.world.isolate(world.coordinator().machine());
            world.await("the CLI's exit", 200_000, drain::isDone);
            assertThat(drain.join().exitCode()).isEqualTo(1);
        });
    }

    @Test
    void anEmptyTopicThatHasNoStateYetNeedsNoForceAndGetsItsGap() {
        mirroring(1, world -> {
            world.source.produce(world.source.create("new", 1).partitions.get(0));
            Drive states = world.coordinator().data().under("__mirror_state");
            states.hang(call -> true);
            ok(world.operator.start("new"));
            world.source.stopAll();
            ok(world.operator.stop("new", Permit.DRY_RUN));
            assertThat(world.state("new", 0)).isNull();

            states.repair();
            ok(world.operator.stopWithGap("new", 50L));
            assertThat(world.writable("new", 0)).isTrue();
            assertThat(world.log("new", 0).end()).isEqualTo(50);
        });
    }

    @Test
    void aStartThatStallsReportsTheTopicsThatItHasFinished() {
        mirroring(1, world -> {
            world.source.create("new", 1);
            world.coordinator().data().under("new-0").hang(call -> true);
            world.operator.command(PrivateApi.START_MIRROR_TOPICS, request("a", "t0,new"));
            world.run(MirrorOperation.IDLE_MS_MAX + 5_000);
            world.coordinator().data().repair();

            MirrorResponse result = awaitEnd(world, "a").result();

            assertThat(result.errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(result.topics()).contains(new TopicResult("t0", (short) 0, null));
        });
    }

    @Test
    @Tag("full")
    void theResultsOfUnknownTopicsDoNotAccumulate() {
        mirroring(1, world -> {
            String names = IntStream.range(0, 25_000).mapToObj(i -> "x" + i).collect(Collectors.joining(","));
            for (String id : List.of("first", "second")) {
                assertThat(world.operator
                                .send(PrivateApi.HAND_OVER_MIRROR_TOPICS, request(id, names), MirrorResponse.class)
                                .topics())
                        .hasSize(25_000);
            }

            assertThat(describe(world, "second").result().topics()).hasSize(25_000);
            assertThat(describe(world, "first").result().topics())
                    .hasSizeBetween(1, 4_000)
                    .allMatch(topic -> topic.errorCode() != 0);
        });
    }
}
