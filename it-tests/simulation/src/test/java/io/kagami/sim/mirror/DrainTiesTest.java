package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A drain that times out moves related topics together or not at all. */
class DrainTiesTest {
    private static final String CHANGELOG = "tally-counts-changelog";
    private static final List<String> TOPICS = List.of("t0", "t1", "t2", "t3", CHANGELOG);

    private static void simulate(Consumer<MirrorWorld> prepare, Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(world -> {
            world.source.holes = 0;
            TOPICS.forEach(
                    topic -> world.source.create(topic, 1).partitions.get(0).appendBatch(1, 1));
            prepare.accept(world);
            world.startMirror();
            world.awaitEqual();
            world.run(5_000);
            scenario.accept(world);
        });
    }

    private static void transact(MirrorWorld world, long producerId, String... topics) {
        for (String topic : topics) {
            world.source.log(topic, 0).appendTransactional(producerId);
            world.source.log(topic, 0).endTransaction(producerId, true);
        }
    }

    private static void keepWriting(MirrorWorld world, String topic) {
        world.source.log(topic, 0).appendBatch(1, 1);
        world.world.scheduler().after(1_000, () -> keepWriting(world, topic));
    }

    private static List<String> having(MirrorResponse response, StatusCode code) {
        return response.topics().stream()
                .filter(result -> codes(result.causes()).contains(code))
                .map(result -> result.topic())
                .toList();
    }

    private static List<String> moved(MirrorWorld world) {
        return TOPICS.stream().filter(topic -> world.writable(topic, 0)).toList();
    }

    @Test
    void topicsThatShareTransactionsStayWithABusyOne() {
        simulate(
                world -> {
                    transact(world, 8, "t0", "t1");
                    transact(world, 7, "t1", "t2");
                    transact(world, 9, "t3", CHANGELOG);
                },
                world -> {
                    keepWriting(world, "t0");
                    assertThat(having(
                                    world.operator.stop("all", Permit.DRAIN, Permit.DRY_RUN), StatusCode.DRAIN_BLOCKED))
                            .containsExactlyInAnyOrder("t0", "t1", "t2");

                    assertThat(having(world.operator.drain("all", 15_000), StatusCode.DRAIN_TIED))
                            .containsExactlyInAnyOrder("t1", "t2");
                    assertThat(moved(world)).containsExactly("t3", CHANGELOG);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"t0", CHANGELOG})
    void anApplicationsInputAndChangelogStayTogether(String busy) {
        simulate(
                world -> {
                    world.source.groups.commit("tally", "t0", 0, 1, -1);
                    world.source.groups.commit("tally", "t1", 0, 1, -1);
                    world.source.groups.commit("plain", "t1", 0, 1, -1);
                    world.source.groups.commit("plain", "t2", 0, 1, -1);
                },
                world -> {
                    keepWriting(world, busy);
                    world.operator.drain("all", 15_000);
                    assertThat(moved(world)).containsExactly("t2", "t3");
                });
    }

    @Test
    void aRefusedTopicHoldsBackItsTransactionsOtherTopicUnlessThatIsDrainedByItself() {
        simulate(world -> transact(world, 7, "t0", "t1"), world -> {
            ok(world.operator.pause("t0"));
            assertThat(having(world.operator.drain("all", 15_000), StatusCode.DRAIN_TIED))
                    .containsExactly("t1");
            ok(world.operator.drain("t1", 15_000));
        });
    }
}
