package io.kagami.broker.server.coordinators;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Rewound;
import io.kagami.mirror.ports.LocalGroups.Standing;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalGroupsTest {
    private static final PartitionName T0 = new PartitionName("t", 0);
    private static final PartitionName T1 = new PartitionName("t", 1);

    @TempDir
    private Path directory;

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        try {
            return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw (Exception) e.getCause();
        } catch (TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    private static JoinGroupResponseData join(GroupWorld world, String group) {
        return join(world, group, new byte[0]);
    }

    private static JoinGroupResponseData join(GroupWorld world, String group, byte[] subscription) {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId("")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        request.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(subscription));
        return world.ask(JoinGroupResponseData.class, request, 3);
    }

    @Test
    void aClusterThatNeverSawAGroupAnswersWithNothingAndTakesACommit() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            assertThat(get(groups.standing("g", List.of(T0)))).isEqualTo(Standing.NONE);
            assertThat(get(groups.committed("t", 0))).isEmpty();
            assertThat(get(groups.rewind("t", 0, 0, -1))).isEmpty();
            get(groups.commit(
                    "g",
                    Map.of(
                            T0,
                            to(-1, GroupPosition.consumer(0, 3, "from there")),
                            T1,
                            to(-1, GroupPosition.consumer(9, -1, "")))));
            assertThat(get(groups.standing("g", List.of(T0, T1, new PartitionName("u", 0)))))
                    .isEqualTo(new Standing(
                            Set.of(),
                            Map.of(
                                    T0,
                                    GroupPosition.consumer(0, 3, "from there"),
                                    T1,
                                    GroupPosition.consumer(9, -1, ""))));
        }
    }

    @Test
    void aCommitAboveTheMemoryLimitFails() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0, 1)) {
            assertThatThrownBy(() ->
                            get(world.local().commit("g", Map.of(T0, to(-1, GroupPosition.consumer(5, -1, ""))))))
                    .isInstanceOf(Refused.class);
            assertThat(get(world.local().standing("g", List.of(T0)))).isEqualTo(Standing.NONE);
        }
    }

    private static Change to(long from, GroupPosition to) {
        return new Change(from, to, false, Integer.MAX_VALUE);
    }

    @Test
    void whatSomebodyElseCommittedMeanwhileStays() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            get(groups.commit("g", Map.of(T0, to(-1, GroupPosition.consumer(5, -1, "")))));
            get(groups.commit(
                    "g",
                    Map.of(
                            T0,
                            to(3, GroupPosition.consumer(4, -1, "")),
                            T1,
                            to(-1, GroupPosition.consumer(6, -1, "")))));
            assertThat(get(groups.standing("g", List.of(T0, T1))).offsets())
                    .isEqualTo(Map.of(T0, GroupPosition.consumer(5, -1, ""), T1, GroupPosition.consumer(6, -1, "")));
        }
    }

    @Test
    void aMemberWithAnUnreadableSubscriptionBlocksEveryTopic() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            get(groups.commit("g", Map.of(T0, to(-1, GroupPosition.consumer(5, -1, "")))));
            assertThat(join(world, "g").errorCode()).isZero();
            assertThat(get(groups.standing("g", List.of(T0))))
                    .isEqualTo(new Standing(Set.of("t"), Map.of(T0, GroupPosition.consumer(5, -1, ""))));
            assertThat(get(groups.commit("g", Map.of(T0, to(5, GroupPosition.consumer(7, -1, ""))))))
                    .isEmpty();
            assertThat(get(groups.committed("t", 0))).isEqualTo(Map.of("g", GroupPosition.consumer(5, -1, "")));
        }
    }

    @Test
    void aLiveGroupTakesOffsetsOfTopicsThatNoMemberSubscribesTo() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            GroupPosition five = GroupPosition.consumer(5, -1, "");
            GroupPosition six = GroupPosition.consumer(6, -1, "");
            PartitionName other = new PartitionName("u", 0);
            get(groups.commit("g", Map.of(T0, to(-1, five))));
            join(
                    world,
                    "g",
                    MessageUtil.toVersionPrefixedBytes(
                            (short) 0, new ConsumerProtocolSubscription().setTopics(List.of("t"))));
            assertThat(get(groups.commit("g", Map.of(T0, to(5, six), other, to(-1, six)))))
                    .containsExactly(other);
            assertThat(get(groups.standings(Set.of("t", "u"))))
                    .isEqualTo(Map.of("g", new Standing(Set.of("t"), Map.of(T0, five, other, six))));
            assertThat(get(groups.standings(Set.of("v")))).isEmpty();
            assertThat(get(groups.commit("g", Map.of(T0, new Change(5, six, true, Integer.MAX_VALUE)))))
                    .containsExactly(T0);
        }
    }

    @Test
    void aCutMovesWhatLiesAboveItInEveryGroupAndSurvivesARestart() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            get(groups.commit(
                    "a",
                    Map.of(
                            T0,
                            to(-1, GroupPosition.consumer(10, 2, "ma")),
                            T1,
                            to(-1, GroupPosition.consumer(10, 2, "")))));
            get(groups.commit("b", Map.of(T0, to(-1, GroupPosition.consumer(11, 2, "mb")))));
            get(groups.commit("c", Map.of(T0, to(-1, GroupPosition.consumer(4, 1, "mc")))));
            get(groups.commit("live", Map.of(T0, to(-1, GroupPosition.consumer(20, 2, "")))));
            join(world, "live");
            assertThat(get(groups.rewind("t", 0, 7, 1)))
                    .containsExactlyInAnyOrder(new Rewound("a", 10), new Rewound("b", 11), new Rewound("live", 20));
            assertThat(get(groups.rewind("t", 0, 7, 1))).isEmpty();
        }
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            assertThat(get(groups.committed("t", 0)))
                    .isEqualTo(Map.of(
                            "a", GroupPosition.consumer(7, 1, "ma"),
                            "b", GroupPosition.consumer(7, 1, "mb"),
                            "c", GroupPosition.consumer(4, 1, "mc"),
                            "live", GroupPosition.consumer(7, 1, "")));
            assertThat(get(groups.committed("t", 1))).isEqualTo(Map.of("a", GroupPosition.consumer(10, 2, "")));
        }
    }

    @Test
    void moreGroupsThanOneAppendTakesAreAllMoved() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            for (int i = 0; i < 1700; i++) {
                get(groups.commit("g" + i, Map.of(T0, to(-1, GroupPosition.consumer(100 + i, -1, "")))));
            }
            assertThat(get(groups.rewind("t", 0, 100, -1))).hasSize(1699);
            assertThat(get(groups.committed("t", 0)).values()).hasSize(1700).allMatch(at -> at.offset() == 100);
        }
    }

    @Test
    void aDiskThatTakesNoWriteFailsTheRewindAndMovesNothing() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            get(groups.commit("g", Map.of(T0, to(-1, GroupPosition.consumer(10, -1, "")))));
            world.appendFailure = new KafkaStorageException("disk");
            assertThatThrownBy(() -> get(groups.rewind("t", 0, 7, -1))).hasMessageContaining("t-0");
            assertThatThrownBy(() -> get(groups.commit("g", Map.of(T0, to(10, GroupPosition.consumer(11, -1, ""))))))
                    .isInstanceOf(Refused.class);
            world.appendFailure = null;
            assertThat(get(groups.committed("t", 0))).isEqualTo(Map.of("g", GroupPosition.consumer(10, -1, "")));
        }
    }

    @ParameterizedTest
    @CsvSource({"5, 0, true", "4, 0, false", "5, -1, false"})
    void aChangeThatACommitOrAFenceHasOvertakenNeitherMovesNorDeletesAnOffset(
            long from, int partitionEpoch, boolean applies) throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            GroupPosition five = GroupPosition.consumer(5, -1, "");
            get(groups.commit("g", Map.of(T0, to(-1, five))));
            Map<PartitionName, Change> change = Map.of(T0, new Change(from, five, false, partitionEpoch));

            assertThat(get(groups.commit("g", change))).hasSize(applies ? 1 : 0);
            assertThat(get(groups.delete("g", change))).hasSize(applies ? 1 : 0);
            assertThat(get(groups.committed("t", 0))).hasSize(applies ? 0 : 1);
        }
    }

    @Test
    void anExpiryTakesOnlyTheNamedOffsetsThatAreOldAndNotFenced() throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            LocalGroups groups = world.local();
            GroupPosition five = GroupPosition.consumer(5, -1, "");
            PartitionName unnamed = new PartitionName("u", 0);
            get(groups.commit("g", Map.of(T0, to(-1, five), T1, to(-1, five), unnamed, to(-1, five))));
            Map<PartitionName, Change> changes = Map.of(T0, to(5, null), T1, new Change(5, null, false, -1));

            get(groups.expire("g", changes));
            assertThat(get(groups.committed("t", 0))).hasSize(1);
            world.clockAhead = Duration.ofDays(8);
            get(groups.expire("g", changes));

            assertThat(get(groups.standing("g", List.of(T0, T1, unnamed))).offsets())
                    .containsOnlyKeys(T1, unnamed);
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, false", "1, true"})
    void aPushLearnsWhichOffsetsWereCommittedBeforeTheStop(long releasedInDays, boolean beforeStop) throws Exception {
        try (GroupWorld world = new GroupWorld(directory, 0)) {
            Uuid id = PARTITION.topicId();
            world.propose(new MirrorRecord.MirrorCreated("m", Map.of()));
            world.propose(new TopicRecord.TopicCreated("t", id, List.of(0), Map.of(), "m", id));
            LocalGroups groups = world.local();
            get(groups.commit("g", Map.of(T0, to(-1, GroupPosition.consumer(5, -1, "")))));
            long stopId = world.propose(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()))
                    .index();
            long releasedAtMs =
                    Instant.now().plus(Duration.ofDays(releasedInDays)).toEpochMilli();
            world.propose(new ReplicationChange.MirrorsReleased(
                    List.of(new ReplicationChange.Release(PARTITION, 0, stopId, releasedAtMs))));
            Push.Target target = new Push.Target(id, 8, 9, 10, new TargetConfigs(Map.of(), Set.of()), 12);
            world.propose(new PushRecord.Started(
                    id, -1, new Push("m", 0, 0, Push.Stage.PREPARING, false, target, List.of(PushProgress.NEW))));

            assertThat(get(groups.standings(Set.of("t"))).get("g").beforeStop().contains(T0))
                    .isEqualTo(beforeStop);
        }
    }
}
