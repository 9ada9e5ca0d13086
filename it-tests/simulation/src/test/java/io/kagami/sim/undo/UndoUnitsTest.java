package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.undo.UndoWorld.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which topics of an undo wait for each other, and for how long. */
class UndoUnitsTest {
    private static final String BUSY = "t1";
    private static final String BOTH = TOPIC + "," + BUSY;

    enum Tie {
        NONE,
        TRANSACTION,
        GROUP
    }

    /** Deletes two topics. The group of the second one still has members. */
    private static void deleteBoth(UndoWorld world, Tie tie) {
        SourceLog log = world.source.create(BUSY, 1).partitions.get(0);
        long producer = tie == Tie.TRANSACTION ? 900 : 901;
        log.appendTransactional(producer);
        log.endTransaction(producer, true);
        world.source.groups.commit("busy", BUSY, 0, log.end, log.epoch);
        if (tie == Tie.GROUP) {
            world.source.groups.commit(GROUP, BUSY, 0, log.end, log.epoch);
        }
        world.mirrorTopic(Map.of());
        world.source.delete(TOPIC);
        world.source.delete(BUSY);
        world.source.groups.active.add("busy");
    }

    @ParameterizedTest
    @EnumSource(Tie.class)
    void aTopicWaitsForAnotherOnlyIfTheyAreTied(Tie tie) {
        UndoWorld.simulate(1, world -> {
            deleteBoth(world, tie);

            MirrorResponse response =
                    world.mirror.operator.command(PrivateApi.UNDO_MIRROR_TOPICS, world.request(BOTH, null));

            assertThat(codes(response.topics().get(0).causes()))
                    .startsWith(tie == Tie.NONE ? StatusCode.UNDONE : StatusCode.UNDO_NOT_BEGUN);
            assertThat(codes(response.topics().get(1).causes())).containsExactly(StatusCode.UNDO_NOT_BEGUN);
            assertThat(world.source.topics.containsKey(TOPIC)).isEqualTo(tie == Tie.NONE);
        });
    }

    @Test
    void aNewCoordinatorContinuesOneTopicAlthoughTheOtherWasCancelled() {
        UndoWorld.simulate(1, world -> {
            deleteBoth(world, Tie.NONE);

            MirrorResponse response = world.runDespite(
                    world.request(BOTH, null), () -> !world.mirror.topic(TOPIC).mirrored(), () -> {
                        ok(world.mirror.operator.pause(BUSY));
                        assertThat(world.mirror.topic(TOPIC).mirrored()).isFalse();
                        world.mirror.crash(true);
                    });

            assertThat(codes(response)).containsExactlyInAnyOrder(StatusCode.UNDONE, StatusCode.SUPERSEDED);
        });
    }

    @Test
    void aNewCoordinatorContinuesTheTimeout() {
        UndoWorld.simulate(1, world -> {
            deleteBoth(world, Tie.NONE);
            world.timeoutMs = 150_000;
            long startMs = world.mirror.nowMs();

            MirrorResponse response = world.runDespite(
                    world.request(BUSY, null),
                    () -> world.mirror.nowMs() > startMs + 80_000,
                    () -> world.mirror.crash(true));

            assertThat(refusal(response)).containsExactly(StatusCode.UNDO_NOT_BEGUN);
            assertThat(world.mirror.nowMs() - startMs).isBetween(150_000L, 170_000L);
        });
    }

    @ParameterizedTest
    @EnumSource(Tie.class)
    void aRefusalStopsOnlyTheTopicsThatAreTiedToIt(Tie tie) {
        UndoWorld.simulate(1, world -> {
            deleteBoth(world, tie);
            ok(world.mirror.operator.pause(BUSY));

            for (Permit[] permits : List.of(new Permit[] {Permit.DRY_RUN}, new Permit[0])) {
                MirrorResponse response = world.mirror.operator.command(
                        PrivateApi.UNDO_MIRROR_TOPICS, world.request(BOTH + ",t9", null, permits));

                assertThat(response.topics())
                        .extracting(TopicResult::topic, result -> result.errorCode() == 0)
                        .containsExactlyInAnyOrder(
                                tuple(TOPIC, tie == Tie.NONE), tuple(BUSY, false), tuple("t9", false));
                assertThat(codes(response)).contains(StatusCode.TOPIC_PAUSED);
                assertThat(world.source.topics.containsKey(TOPIC)).isEqualTo(tie == Tie.NONE && permits.length == 0);
            }
        });
    }
}
