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
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The admission of a group, and the write-back of its offsets. */
class GroupMoveTest extends GroupMoveFixture {
    @Test
    @Tag("full")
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
    void aFailoverDoesNotUndoTheProgressThatWasWrittenBack() {
        simulate(1, 1, () -> {
            ok(world.operator.alter("groups.sync.interval.ms", "1000"));
            leaveSource(7);
            assertStartsAt(7);
            ok(world.operator.alter("throttle.rate", "1"));
            append(300);
            member.commit(20);
            member.run(3 * MOVE_MS);
            assertThat(onSource()).isEqualTo(20);
            world.source.stopAll();
            member.leave();
            ok(world.operator.stop(TOPIC));
            assertThat(world.committed(GROUP, TOPIC, 0)).isEqualTo(20);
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
    @Tag("full")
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

    @ParameterizedTest
    @CsvSource({"25, true", "25, false", "3, true", "3, false", "9, false", "9, true", "10, true"})
    @Tag("full")
    void anOffsetThatSomebodyElseHasCommittedOnTheSourceWins(long foreign, boolean duringOutage) {
        simulate(2, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.commit(10);
            member.run(MOVE_MS);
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

    @ParameterizedTest
    @CsvSource({"15, false", "7, false", "15, true"})
    void aResetOfAStoppedGroupBetweenTwoSyncsWins(long reset, boolean restarted) {
        simulate(1, 1, () -> {
            ok(world.operator.alter("groups.sync.interval.ms", "600000"));
            leaveSource(7);
            assertStartsAt(7);
            member.commit(25);
            member.leave();
            world.await("the write-back", () -> onSource() == 25);
            world.run(MOVE_MS);

            leaveSource(reset);
            if (restarted) {
                world.crash(false);
                world.run(20_000);
            }
            member = new MovingMember(world);

            assertStartsAt(reset);
            assertThat(onSource()).isEqualTo(reset);
            assertThat(world.committed(GROUP, TOPIC, 0)).isEqualTo(reset);
        });
    }

    @Test
    void aRewindThatOnlyTheSyncHasSeenSurvivesTheCoordinator() {
        simulate(1, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            member.run(MOVE_MS);
            leaveSource(3);
            member.mayStartAt = 3;
            member.run(70_000);
            world.crash();
            member.run(15_000);
            assertThat(onSource()).isEqualTo(3);
            assertThat(world.committed(GROUP, TOPIC, 0)).isEqualTo(3);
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
            member.commit(4);
            world.crash(false);
            member.run(15_000);
            assertThat(onSource()).isEqualTo(4);
            assertThat(warnings()).isEmpty();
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
    void theTopicsThatAMovedGroupHasReadAreNamedUntilTheyAreForwarded() {
        simulate(1, 1, () -> {
            createUnmirrored("t1");
            createMirrored("t2");
            source.commit(GROUP, "t1", 0, 0, -1);
            source.commit(GROUP, "t2", 0, 0, -1);
            leaveSource(7);
            assertStartsAt(7);
            member.run(MOVE_MS);
            assertThat(value(warnings(), StatusCode.GROUP_TOPICS_NOT_FORWARDED, "topics"))
                    .isEqualTo("t1, t2");
            assertThat(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN).notices())
                    .isEqualTo(warnings());
            ok(world.operator.start("t1"));
            member.run(MOVE_MS);
            ok(world.operator.forward("t1,t2"));
            assertThat(warnings()).isEmpty();
        });
    }

    @Test
    void aGroupThatWaitsForTheReadersOfOtherTopicsIsNamed() {
        simulate(1, 1, () -> {
            source.subscriptions.put(GROUP, List.of("logs"));
            member.run(MOVE_MS);
            assertThat(value(warnings(), StatusCode.GROUP_IDS_SHARED, "groups")).isEqualTo(GROUP);
            source.subscriptions.put(GROUP, List.of("logs", TOPIC));
            member.run(MOVE_MS);
            assertWarns(StatusCode.GROUPS_WAITING);
        });
    }

    @Test
    void aStaleOffsetForAnotherForwardedTopicDoesNotHoldAGroup() {
        simulate(1, 1, () -> {
            createMirrored("t1");
            ok(world.operator.forward("t1"));
            source.commit(GROUP, "t1", 0, 500, -1);
            leaveSource(7);
            assertStartsAt(7);
        });
    }

    @Test
    void aRepointedMemberOfASyncedGroupIsToldToRejoin() {
        simulate(1, 1, () -> {
            ok(world.operator.alter("groups.exclude", "local"));
            source.commit("synced", TOPIC, 0, 7, -1);
            world.await("the sync", 120_000, () -> world.committed("synced", TOPIC, 0) == 7);
            Client client = new Client(world.world, "repointed", Duration.ofSeconds(3));
            assertThat(List.of("synced", "without-offsets", "local"))
                    .map(group -> Errors.forCode(client.send(
                                    1,
                                    new ConsumerGroupHeartbeatRequestData()
                                            .setGroupId(group)
                                            .setMemberId("member")
                                            .setMemberEpoch(5),
                                    ConsumerGroupHeartbeatResponseData.class)
                            .errorCode()))
                    .containsExactly(Errors.UNKNOWN_MEMBER_ID, Errors.UNKNOWN_MEMBER_ID, Errors.GROUP_ID_NOT_FOUND);
            assertThat(ok(world.operator.forward(TOPIC, Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .anyMatch(cause -> cause.is(StatusCode.FORWARD_NO_REPOINTING_BACK))
                    .anyMatch(cause -> cause.is(StatusCode.FORWARD_NO_REPOINTED_TRANSACTIONS));
        });
    }

    /** The member checks that it never starts while the source has members. */
    @Test
    @Tag("full")
    void faultsNeitherOverwriteASourceOffsetNorLeaveAGroupOnBothSides() {
        simulate(4, 3, () -> {
            append(100);
            for (long step = 1; step <= 6; step++) {
                long offset = 20 * step;
                if (!member.consumes()) {
                    member.mayStartAt = offset;
                    duringFault(() -> leaveSource(offset));
                    assertStartsAt(offset);
                } else if (world.random.nextBoolean()) {
                    duringFault(() -> {
                        source.active.add(GROUP);
                        source.commit(GROUP, TOPIC, 0, offset, -1);
                    });
                    assertThat(member.consumes()).isFalse();
                    assertThat(onSource()).isEqualTo(offset);
                } else {
                    long foreign = List.of(offset, offset - 12, 10 - step).get(world.random.nextInt(3));
                    member.mayStartAt = foreign;
                    duringFault(() -> {
                        leaveSource(foreign);
                        member.commit(offset - 10);
                    });
                    assertThat(onSource()).isEqualTo(foreign);
                    assertThat(world.committed(GROUP, TOPIC, 0)).isEqualTo(foreign);
                    assertStartsAt(foreign);
                }
                if (member.consumes()) {
                    duringFault(() -> member.commit(offset + 5));
                    assertThat(onSource()).isEqualTo(offset + 5);
                }
            }
        });
    }

    private void duringFault(Runnable change) {
        change.run();
        member.run(world.random.nextInt(1_500));
        switch (world.random.nextInt(4)) {
            case 0 -> source.movedTo.put(GROUP, 1 + source.coordinator(GROUP) % 3);
            case 1 -> {
                world.source.stopAll();
                member.run(world.random.nextInt(10_000));
                world.source.startAll();
            }
            default -> world.kill(world.world.node(1 + world.random.nextInt(3)), false);
        }
        member.run(world.random.nextInt(15_000));
        world.restartAll();
        member.run(25_000);
    }

    @Test
    void aNewCoordinatorRecognizesACommitWhoseResponseWasLost() {
        simulate(2, 1, () -> {
            leaveSource(7);
            assertStartsAt(7);
            world.source.intercept = (request, response) -> {
                if (response instanceof OffsetCommitResponseData commit) {
                    commit.topics().get(0).partitions().get(0).setErrorCode(Errors.REQUEST_TIMED_OUT.code());
                }
                return response;
            };
            member.commit(12);
            world.await("the commit", () -> onSource() == 12);
            member.commit(14);
            world.crash(false);
            world.source.intercept = (request, response) -> response;
            member.run(15_000);
            assertThat(onSource()).isEqualTo(14);
            assertThat(warnings()).isEmpty();
        });
    }
}
