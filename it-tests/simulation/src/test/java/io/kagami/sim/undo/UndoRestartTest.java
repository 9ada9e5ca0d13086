package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an operator sees while an undo starts over, or a new coordinator continues it. */
class UndoRestartTest {
    private static MirrorTopicsRequest deleteAndRequest(UndoWorld world) {
        world.mirrorTopic(Map.of());
        world.deleteOnSource();
        return world.request(TOPIC, null);
    }

    /** Adds the progress of the undo until it has ended. */
    private static void follow(UndoWorld world, MirrorTopicsRequest request, List<Notice> steps) {
        while (!world.mirror.topic(TOPIC).mirrored()) {
            world
                    .mirror
                    .operator
                    .send(
                            PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                            new DescribeMirrorOperationsRequest(request.mirror(), request.operationId()),
                            DescribeMirrorOperationsResponse.class)
                    .operations()
                    .stream()
                    .map(MirrorOperation::waitingFor)
                    .filter(Objects::nonNull)
                    .forEach(steps::add);
            world.mirror.run(20);
        }
    }

    @Test
    @Tag("full")
    void afterAForeignWriteItAdvisesNoPushAndWaitsForNoWriteOfItsOwn() {
        UndoWorld.simulate(1, world -> {
            MirrorTopicsRequest request = deleteAndRequest(world);
            List<Notice> steps = new ArrayList<>();
            MirrorResponse response = world.runDespite(
                    request, () -> world.mirror.topic(TOPIC).role().isPushed(), () -> {
                        world.log(0).put(world.record("late", "v"));
                        world.mirror.run(10_000);

                        MirrorTopicDescription push =
                                world.mirror.operator.describe().pushes().getFirst();
                        assertThat(push.desiredState()).isEqualTo(PushState.PAUSED.name());
                        assertThat(push.partitions().getFirst().error().code())
                                .isEqualTo(StatusCode.UNDO_WRITE_FAILED.name());
                        assertThat(world.mirror
                                        .operator
                                        .cli("mirrors", "describe", "m")
                                        .out())
                                .doesNotContain("--recreate");
                        assertThat(world.mirror
                                        .operator
                                        .cli("mirrors", "describe", "m", "--json")
                                        .out())
                                .doesNotContain("--recreate");
                        follow(world, request, steps);
                    });

            assertThat(codes(ok(response))).startsWith(StatusCode.UNDONE);
            assertThat(steps).isNotEmpty().noneMatch(step -> step.text().contains("producers are writing"));
        });
    }

    private static BooleanSupplier after(UndoWorld world, long ms) {
        long atMs = world.mirror.nowMs() + ms;
        return () -> world.mirror.nowMs() >= atMs;
    }

    @Test
    void aPauseCancelsAnUndoThatStillWaits() {
        UndoWorld.simulate(1, world -> {
            MirrorTopicsRequest request = deleteAndRequest(world);
            MirrorResponse response =
                    world.runDespite(request, after(world, 2_000), () -> ok(world.mirror.operator.pause(TOPIC)));
            assertThat(refusal(response)).containsExactly(StatusCode.UNDO_NOT_BEGUN);
            assertThat(world.mirror.topic(TOPIC).role().isPaused()).isTrue();
            assertThat(world.source.topics).doesNotContainKey(TOPIC);
        });
    }

    @Test
    void aRepeatedCommandJoinsTheRunningUndoAndAnotherOneIsRefused() {
        UndoWorld.simulate(1, world -> {
            MirrorTopicsRequest request = deleteAndRequest(world);
            ok(world.runDespite(request, after(world, 1_000), () -> {
                assertThat(refusal(world.undo(world.mirror.nowMs()))).containsExactly(StatusCode.UNDO_RUNNING);
                assertThat(codes(ok(world.undo(null, Permit.DRY_RUN)))).containsExactly(StatusCode.UNDO_STEP);
                assertThat(codes(ok(world.undo()))).startsWith(StatusCode.UNDONE);
            }));
        });
    }

    @Test
    void aNewCoordinatorShowsTheStepThatWasReached() {
        UndoWorld.simulate(1, world -> {
            MirrorTopicsRequest request = deleteAndRequest(world);
            List<Notice> steps = new ArrayList<>();
            ok(world.runDespite(request, () -> world.mirror.topic(TOPIC).role().isPushed(), () -> {
                world.source.stopAll();
                world.mirror.crash(true);
                world.source.env.after(8_000, world.source::startAll);
                follow(world, request, steps);
            }));

            assertThat(steps)
                    .extracting(step -> step.values().get("number"))
                    .isSorted()
                    .startsWith("4");
        });
    }
}
