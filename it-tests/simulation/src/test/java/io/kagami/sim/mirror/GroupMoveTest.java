package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MovingMember.GROUP;
import static io.kagami.sim.mirror.MovingMember.TOPIC;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceGroups;
import io.kagami.sim.source.Target;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each test starts with 30 records in a forwarded topic, a member on the source that has not committed, and one that waits on the destination. */
class GroupMoveTest {
    private static final At PARTITION = new At(TOPIC, 0);
    private static final long MOVE_MS = 3_000;

    private MirrorWorld world;
    private SourceGroups source;
    private Target target;
    private MovingMember member;

    private void simulate(int seeds, int nodes, Runnable scenario) {
        MirrorWorld.simulate(seeds, nodes, Map.of(), started -> {
            world = started;
            source = world.source.groups;
            target = new Target(world.source);
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", world.random.nextBoolean() ? "1000" : "60000");
            world.source.create(TOPIC, 1);
            append(30);
            source.active.add(GROUP);
            world.startMirror();
            world.awaitEqual();
            world.run(2_000);
            forward();
            member = new MovingMember(world);
            member.run(MOVE_MS);
            scenario.run();
        });
    }

    private void append(int records) {
        IntStream.range(0, records).forEach(i -> world.source.log(TOPIC, 0).appendBatch(1, 10));
    }

    private void forward(String... options) {
        ok(world.operator.send(
                PrivateApi.FORWARD_MIRROR_TOPICS,
                new MirrorTopicsRequest(MirrorWorld.MIRROR, List.of(TOPIC), List.of(), List.of(options)),
                MirrorResponse.class));
    }

    private void leaveSource(long offset) {
        source.commit(GROUP, TOPIC, 0, offset, -1);
        source.active.remove(GROUP);
    }

    private void assertStartsAt(long offset) {
        member.mayStartAt = offset;
        member.run(MOVE_MS);
        assertThat(member.consumes()).isTrue();
        member.mayStartAt = -1;
    }

    private long onSource() {
        return source.committed.get(GROUP).get(PARTITION).offset();
    }

    private void assertWarns(StatusCode code) {
        assertThat(world.operator.sync("groups").details().warnings())
                .singleElement()
                .matches(notice -> notice.is(code));
    }

    private void restart(int node) {
        member.run(world.random.nextInt(1_500));
        world.kill(world.world.node(node), false);
        member.run(world.random.nextInt(15_000));
        world.restartAll();
        member.run(20_000);
    }

    @Test
    void aGroupMovesBackAndForthWhileNodesFail() {
        simulate(3, 3, () -> {
            for (int offset = 5; offset < 30; offset += 10) {
                restart(1 + world.random.nextInt(3));
                leaveSource(offset);
                member.mayStartAt = offset;
                restart(1 + world.random.nextInt(3));
                assertStartsAt(offset);
                member.commit(offset + 3);
                member.run(MOVE_MS);
                assertThat(onSource()).isEqualTo(offset + 3);
                source.active.add(GROUP);
                member.run(MOVE_MS);
                assertThat(member.consumes()).isFalse();
            }
        });
    }

    @Test
    void aMovedGroupOutlivesTheSourceAndItsCoordinator() {
        simulate(1, 3, () -> {
            leaveSource(7);
            assertStartsAt(7);
            world.source.stopAll();
            restart(member.coordinator());
            assertThat(member.consumes()).isTrue();
        });
    }

    @Test
    void aGroupWaitsForItsAclAStableOffsetAndTheRecords() {
        simulate(1, 1, () -> {
            source.denied.add(GROUP);
            leaveSource(7);
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);
            source.denied.clear();
            source.pending.put(GROUP, PARTITION);
            member.run(10_000);
            source.pending.clear();
            leaveSource(35);
            member.run(10_000);
            append(10);
            assertStartsAt(35);
        });
    }

    @Test
    void aFailoverStartsAWaitingGroupAtTheClampedOffset() {
        simulate(1, 3, () -> {
            source.commit(GROUP, TOPIC, 0, 35, -1);
            member.run(8_000);
            world.source.stopAll();
            member.run(60_000);
            member.mayStartAt = 30;
            var stop = world.operator.async(() -> world.operator.stop(TOPIC));
            member.run(10_000);
            ok(stop.join());
            assertThat(member.consumes()).isTrue();
        });
    }

    @Test
    void theEndOfForwardingStartsAWaitingGroup() {
        simulate(1, 1, () -> {
            source.commit(GROUP, TOPIC, 0, 9, -1);
            member.run(8_000);
            forward("off");
            assertStartsAt(9);
        });
    }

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
    void theLastCommitReachesTheSource() {
        simulate(1, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.commit(12);
            member.leave();
            world.run(MOVE_MS);
            assertThat(onSource()).isEqualTo(12);
        });
    }

    @Test
    void progressThatTheSourceRefusesIsReportedAndSurvivesTheDrain() {
        simulate(1, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.commit(12);
            member.run(MOVE_MS);
            target.deny(ResourceType.GROUP, AclOperation.READ);
            member.commit(20);
            member.run(MOVE_MS);
            assertWarns(StatusCode.OFFSETS_NOT_WRITTEN_BACK);
            assertThat(world.operator.sync("groups").details().differences()).isEmpty();
            member.leave();
            ok(world.operator.drain(TOPIC, 60_000));
            assertThat(onSource()).isEqualTo(12);
            assertThat(world.operator.receipts().get(0).groups())
                    .singleElement()
                    .matches(group -> group.difference() == null);
            assertStartsAt(20);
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

    @ParameterizedTest
    @CsvSource({"25, true", "25, false", "3, false", "9, false"})
    void anOffsetThatSomebodyElseHasCommittedOnTheSourceWins(long foreign, boolean duringOutage) {
        simulate(2, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.commit(12);
            member.run(MOVE_MS);
            if (duringOutage) {
                world.kill(world.world.node(1), false);
            }
            leaveSource(foreign);
            if (duringOutage) {
                world.restartAll();
            } else {
                member.commit(14);
            }
            member.mayStartAt = foreign;
            member.run(15_000);
            assertThat(onSource()).isEqualTo(foreign);
            assertThat(world.committed(GROUP, TOPIC, 0)).isEqualTo(foreign);
            assertThat(member.consumes()).isTrue();
            assertWarns(StatusCode.OFFSETS_CHANGED_ON_SOURCE);
        });
    }

    @Test
    void aMovedGroupMayRewindItself() {
        simulate(1, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.commit(2);
            member.run(MOVE_MS);
            assertThat(onSource()).isEqualTo(2);
        });
    }

    @Test
    void aGroupWaitsUntilItsChangelogIsMirroredAndHasCaughtUp() {
        simulate(1, 1, () -> {
            String changelog = GROUP + "-counts-changelog";
            ok(world.operator.alter("topics.include", TOPIC));
            world.source.create(changelog, 1);
            leaveSource(7);
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);

            source.active.add(GROUP);
            ok(world.operator.start(changelog));
            ok(world.operator.pause(changelog));
            member.run(MOVE_MS);
            world.source.produce(world.source.log(changelog, 0));
            leaveSource(9);
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);
            ok(world.operator.resume(changelog));
            assertStartsAt(9);
        });
    }

    @Test
    void aTopicThatIsCreatedOnBothClustersIsNamed() {
        simulate(1, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            ok(world.operator.alter("topics.include", TOPIC));
            world.source.create("forgotten", 1);
            world.applications.admin.createTopic("forgotten", 1, 1, Map.of());
            member.run(MOVE_MS);
            assertWarns(StatusCode.TOPICS_ON_BOTH_CLUSTERS);
        });
    }

    @Test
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
}
