package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MovingMember.GROUP;
import static io.kagami.sim.mirror.MovingMember.TOPIC;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Client;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a drain and its preview make of the groups that remain on the source. */
class SourceReadersTest extends GroupMoveFixture {

    @Test
    void aDrainWaitsForTheSourcesMembersAndTheirFinalOffsets() {
        simulate(2, 1, () -> {
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 60_000));
            member.run(20_000 + world.random.nextInt(1_000));
            assertThat(drain).isNotDone();
            leaveSource(21);
            assertStartsAt(21);
            ok(drain.join());
        });
    }

    @Test
    void describeDoesNotWaitForADeadSource() {
        simulate(1, 1, () -> {
            assertThat(world.operator.describe().forwards().get(0).sourceGroups())
                    .containsExactly(GROUP);
            world.source.stopAll();
            for (int i = 0; i < 10; i++) {
                world.run(1_500);
                long beganMs = world.nowMs();
                assertThat(world.operator.describe().forwards().get(0).notes())
                        .anyMatch(note -> note.is(StatusCode.SOURCE_GROUPS_UNKNOWN));
                assertThat(world.nowMs() - beganMs).isLessThan(2_000);
            }
        });
    }

    @Test
    @Tag("full")
    void aDrainWaitsForAReaderWithoutMembershipButNotForAnUnrelatedRebalance() {
        simulate(2, 1, () -> {
            leaveSource(7);
            source.commit("unrelated", "logs", 0, 1, -1);
            source.active.add("unrelated");
            source.standalone.add("reader");
            for (int offset = 0; offset < 15; offset++) {
                source.commit("reader", TOPIC, 0, offset, -1);
                world.run(10_000);
            }
            assertThat(world.operator.describe().forwards().get(0).sourceGroups())
                    .containsExactly("reader");
            assertThat(Operator.errorOf(world.operator.drain(TOPIC, 10_000))).isNotZero();
            ok(world.operator.drain(TOPIC, 180_000));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void aDrainWatchesAReaderWithoutMembershipThatItHasNotSeenCommit(boolean newCoordinator) {
        simulate(2, 1, () -> {
            leaveSource(7);
            world.run(70_000);
            source.standalone.add("reader");
            source.commit("reader", TOPIC, 0, 1, -1);
            if (newCoordinator) {
                world.run(70_000);
                world.crash();
            }
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 45_000));
            world.run(25_000);
            assertThat(drain).isNotDone();
            assertThat(world.operator.describe().forwards().get(0).moved()).isEmpty();
            source.commit("reader", TOPIC, 0, 2, -1);
            world.await("the drain", drain::isDone);
            assertThat(value(drain.join().topics().get(0).causes(), StatusCode.GROUPS_ON_SOURCE, "groups"))
                    .isEqualTo("reader");
            assertThat(value(
                            ok(world.operator.drain(TOPIC, 120_000)).notices(),
                            StatusCode.SOURCE_GROUPS_UNCONFIRMED,
                            "groups"))
                    .isEqualTo("reader");
        });
    }

    @Test
    void aRebalanceDoesNotHideAReaderWithOffsetsForOtherTopicsOnly() {
        simulate(1, 1, () -> {
            leaveSource(7);
            world.run(15_000);
            source.commit("reader", "logs", 0, 1, -1);
            source.active.add("reader");
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 40_000));
            world.run(8_000);
            source.subscriptions.put("reader", List.of("logs", TOPIC));
            world.run(MOVE_MS);
            source.subscriptions.clear();
            world.await("the drain", drain::isDone);
            assertThat(value(drain.join().topics().get(0).causes(), StatusCode.GROUPS_ON_SOURCE, "groups"))
                    .isEqualTo("reader");
        });
    }

    private void leaveOnlyWorkers() {
        source.protocolTypes.put("workers", "connect");
        source.active.add("workers");
        leaveSource(7);
        assertStartsAt(7);
    }

    @Test
    void aDrainNamesIdleWorkers() {
        simulate(1, 1, () -> {
            leaveOnlyWorkers();
            assertThat(isBlocked()).isFalse();
            assertThat(value(
                            ok(world.operator.drain(TOPIC, 30_000)).notices(),
                            StatusCode.SOURCE_GROUPS_UNCONFIRMED,
                            "groups"))
                    .isEqualTo("workers");
        });
    }

    @Test
    void aDrainDoesNotStartAWorkerWhileOthersAreOnTheSource() {
        simulate(1, 1, () -> {
            leaveOnlyWorkers();
            JoinGroupRequestData join = new JoinGroupRequestData()
                    .setGroupId("workers")
                    .setGroupInstanceId("worker")
                    .setProtocolType("connect")
                    .setSessionTimeoutMs(120_000)
                    .setRebalanceTimeoutMs(120_000);
            join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("sessioned"));
            Client worker = new Client(world.world, "worker", Duration.ofMinutes(2));
            world.operator.async(() -> worker.send(1, join, JoinGroupResponseData.class));
            member.run(MOVE_MS);
            assertThat(isBlocked()).isTrue();
            assertThat(value(
                            await(() -> world.operator.drain(TOPIC, 20_000))
                                    .topics()
                                    .get(0)
                                    .causes(),
                            StatusCode.GROUPS_ON_SOURCE,
                            "groups"))
                    .isEqualTo("workers");
            source.active.remove("workers");
            assertThat(ok(world.operator.drain(TOPIC, 20_000)).notices()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aDrainWaitsForAReaderWhoseGroupOnceHadMembers() {
        simulate(2, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 60_000));
            for (int offset = 1; !drain.isDone(); offset++) {
                source.commit("reader", TOPIC, 0, offset, -1);
                member.run(5_000);
            }
            assertThat(value(drain.join().topics().get(0).causes(), StatusCode.GROUPS_ON_SOURCE, "groups"))
                    .isEqualTo("reader");
            assertThat(TargetWorld.codes(ok(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN))))
                    .contains(StatusCode.DRAIN_AWAITS_QUIET, StatusCode.GROUPS_ON_SOURCE)
                    .doesNotContain(StatusCode.DRAIN_BLOCKED);
            ok(world.operator.drain(TOPIC, 240_000));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void theDefaultTimeoutCoversTheWatchOfAGroup(boolean newCoordinator) {
        simulate(3, 1, () -> {
            member.leave();
            source.standalone.add("reader");
            source.commit("reader", TOPIC, 0, 1, -1);
            source.commit(GROUP, TOPIC, 0, 5, -1);
            world.run(70_000);
            leaveSource(7);
            if (newCoordinator) {
                world.crash();
            }
            ok(world.operator.stop(TOPIC, Permit.DRAIN));
        });
    }

    @Test
    void thePreviewSaysWhatBlocksADrain() {
        simulate(1, 1, () -> {
            assertThat(isBlocked()).isTrue();
            leaveSource(7);
            assertStartsAt(7);
            assertThat(isBlocked()).isFalse();
            forward("off");
            source.denied.add(GROUP);
            member.run(65_000);
            assertThat(isBlocked()).isTrue();
            source.denied.clear();
            member.run(10_000);
            assertThat(isBlocked()).isFalse();
            world.source.stopAll();
            assertThat(isBlocked()).isTrue();
        });
    }
}
