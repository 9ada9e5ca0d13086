package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.offsets.OffsetMoves;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.RecordSizes;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.group.core.share.ShareOffsets.Exchange;
import io.kagami.broker.group.core.share.ShareOffsets.Exchanged;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ShareMembershipTest {
    private static final PartitionName AT = new PartitionName("t", 0);

    private final ShardDriver driver = StreamsRequests.driver();

    ShareMembershipTest() {
        driver.createTopic("t", 3);
    }

    private ShareGroupHeartbeatResponseData beat(String memberId, int epoch) {
        return send(new ShareGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setSubscribedTopicNames(List.of("t")));
    }

    private ShareGroupHeartbeatResponseData send(ShareGroupHeartbeatRequestData request) {
        return driver.ask(
                ShareGroupHeartbeatResponseData.class,
                (shard, token, nowMs) -> shard.onShareHeartbeat(token, request, "client", "/127.0.0.1", nowMs));
    }

    private List<List<Integer>> assignments() {
        return driver.shard.describeShareGroup("g").members().stream()
                .map(member -> member.assignment().topicPartitions().get(0).partitions())
                .toList();
    }

    private static GroupPosition startAt(long offset) {
        return ShareState.at(offset).toOffset();
    }

    private Map<PartitionName, ShareOffsets.Held> exchange(GroupPosition expected, GroupPosition next) {
        return driver.ask(
                        Exchanged.class,
                        (shard, token, nowMs) -> shard.shareOffsets()
                                .exchange(token, "g", List.of(new Exchange(AT, expected, next)), nowMs))
                .held();
    }

    @Test
    void onlyTheLastMemberMovesWhenAnotherLeaves() {
        List.of("d", "c", "b", "a").forEach(member -> beat(member, 0));
        List<List<Integer>> before = assignments();
        beat("c", -1);

        assertThat(assignments()).containsExactly(before.get(2), before.get(1), before.get(3));
    }

    @Test
    void aNewCoordinatorSendsEachAssignmentOnce() {
        ShareGroupHeartbeatRequestData plain = new ShareGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("a")
                .setMemberEpoch(beat("a", 0).memberEpoch());
        assertThat(send(plain).assignment()).isNull();
        driver.restart();

        assertThat(send(plain).assignment().topicPartitions()).hasSize(1);
        assertThat(send(plain).assignment()).isNull();
    }

    @Test
    void aMemberSurvivesARestartButNotItsSessionTimeout() {
        beat("a", 0);
        int epoch = beat("b", 0).memberEpoch();
        driver.restart();
        driver.advance(44_000);
        assertThat(beat("b", epoch).errorCode()).isZero();

        driver.advance(1_000);
        assertThat(assignments()).containsExactly(List.of(0, 1, 2));
        assertThat(beat("a", epoch).errorCode()).isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
    }

    @Test
    void aLeaderDoesNotUndoAResetAndAnOffsetNeverExpires() {
        beat("a", 0);
        assertThat(exchange(null, startAt(5)).get(AT).current()).isEqualTo(startAt(5));
        beat("a", -1);
        driver.ask(
                ShareOffsets.Result.class,
                (shard, token, nowMs) -> shard.shareOffsets().alter(token, "g", Map.of(AT, ShareState.at(2)), nowMs));
        driver.advance(Duration.ofDays(365).toMillis());
        driver.carryOut(
                driver.shard.onExpiry("g", (group, topic, partition) -> OffsetRetention.NO_DELAY, driver.nowMs));

        assertThat(exchange(startAt(5), startAt(9)).get(AT).current()).isEqualTo(startAt(2));
    }

    private GroupPosition read(int partition) {
        PartitionName at = new PartitionName("t", partition);
        return driver.ask(
                        Exchanged.class,
                        (shard, token, nowMs) ->
                                shard.shareOffsets().exchange(token, "g", List.of(new Exchange(at, null, null)), nowMs))
                .held()
                .get(at)
                .current();
    }

    @Test
    void onlyAnAddedPartitionStartsAtItsFirstRecord() {
        beat("a", 0);
        exchange(null, startAt(5));
        beat("a", -1);
        driver.restart();
        driver.happens(new TopicRecord.TopicGrown(ShardDriver.idOf("t"), 3, List.of(0), false));
        beat("b", 0);

        assertThat(read(2)).isNull();
        assertThat(read(3)).isEqualTo(startAt(0));
    }

    @Test
    void aPartitionThatOffsetsFromElsewhereLackStartsAtItsFirstRecord() {
        driver.ask(
                ShareOffsets.Result.class,
                (shard, token, nowMs) -> shard.shareOffsets().alter(token, "g", Map.of(AT, ShareState.at(2)), nowMs));

        assertThat(read(1)).isEqualTo(startAt(0));
    }

    @Test
    void aFullCoordinatorStoresNoNewStateAndTakesNoMember() {
        beat("a", 0);
        driver.allowance = (bytes, existing) -> false;

        assertThat(exchange(null, startAt(5))).isEmpty();
        assertThat(beat("b", 0).errorCode()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    }

    @Test
    void aLaterGroupKeepsTheIdOfAnAdoptedShareGroup() {
        beat("a", 0);
        driver.carryOut(new Outcome.Builder("g", driver.nowMs)
                .append(new Offset("g", "t", 0, new Commit(7, -1, "", driver.nowMs, -1)))
                .build());
        driver.restart();

        assertThat(driver.committed("g").committedOffset()).isEqualTo(7);
        assertThat(driver.shard.list())
                .singleElement()
                .matches(group -> group.groupType().equals("classic"));
    }

    private Errors sync(String group, GroupPosition position) {
        OffsetCommitRequestData request = ShardDriver.commit(group, "", -1, position.offset());
        request.topics().get(0).partitions().get(0).setCommittedMetadata(position.metadata());
        return Errors.forCode(driver.ask(
                        OffsetCommitResponseData.class,
                        (shard, token, nowMs) -> shard.onMirrorCommit(token, request, position.isShare(), nowMs))
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    private GroupPosition position(String group) {
        return driver.shard.position(
                driver.shard.committedBy(group, Set.of("t")).get(0));
    }

    @Test
    void aSyncedGroupKeepsItsTypeWhateverItsMetadataIs() {
        ShareState state =
                ShareState.of(5, List.of(new ShareState.Range(6, 9, ShareState.Delivery.ACKNOWLEDGED, 1)), -1);
        GroupPosition consumer = GroupPosition.consumer(5, 7, state.metadata());
        assertThat(sync("consumer", consumer)).isEqualTo(Errors.NONE);
        assertThat(sync("share", state.toOffset())).isEqualTo(Errors.NONE);
        assertThat(sync("share", consumer)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(sync("consumer", state.toOffset())).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(sync("consumer", GroupPosition.consumer(6, 7, state.metadata() + "A".repeat(5_000))))
                .isEqualTo(Errors.OFFSET_METADATA_TOO_LARGE);

        driver.ask(
                OffsetMoves.class,
                (shard, token, nowMs) -> shard.onMoveBack(token, OffsetMoves.back("t", 0, 7, 1), 10, nowMs));
        driver.restart();
        assertThat(position("consumer")).isEqualTo(consumer);
        assertThat(position("share")).isEqualTo(state.below(7).toOffset());
    }

    private Errors error(String memberId, int epoch) {
        return Errors.forCode(beat(memberId, epoch).errorCode());
    }

    @Test
    void aMemberIsFencedAtAnyEpochButTheLastTwoThatItWasTold() {
        int first = beat("a", 0).memberEpoch();
        beat("b", 0);
        int second = beat("a", first).memberEpoch();
        assertThat(error("a", first)).as("its response was lost").isEqualTo(Errors.NONE);
        assertThat(error("a", second + 1)).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        assertThat(error("a", second)).isEqualTo(Errors.NONE);
        assertThat(error("a", first)).isEqualTo(Errors.FENCED_MEMBER_EPOCH);

        driver.restart();
        assertThat(error("a", second + 1)).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        assertThat(error("a", second)).isEqualTo(Errors.NONE);
    }

    @Test
    void aFullGroupKeepsItsMembersAndTakesNoOther() {
        ConsumerLimits usual = driver.consumerLimits;
        driver.consumerLimits = new ConsumerLimits(
                usual.session(),
                usual.heartbeat(),
                usual.assignmentInterval(),
                usual.membersMax(),
                usual.assignors(),
                usual.migration(),
                new GroupSettings(Map.of("group.share.max.size", "2")));
        driver.restart();

        assertThat(List.of(error("a", 0), error("b", 0), error("c", 0)))
                .containsExactly(Errors.NONE, Errors.NONE, Errors.GROUP_MAX_SIZE_REACHED);
        assertThat(send(new ShareGroupHeartbeatRequestData()
                                .setGroupId("g")
                                .setMemberId("a")
                                .setSubscribedTopicNames(List.of("u")))
                        .errorCode())
                .isZero();
    }

    private ShareOffsets.Result alter(Map<PartitionName, ShareState> states) {
        return driver.ask(
                ShareOffsets.Result.class,
                (shard, token, nowMs) -> shard.shareOffsets().alter(token, "g", states, nowMs));
    }

    private ShareOffsets.Result delete(String topic) {
        return driver.ask(
                ShareOffsets.Result.class,
                (shard, token, nowMs) -> shard.shareOffsets().delete(token, "g", Set.of(topic), nowMs));
    }

    @Test
    void anOperatorChangesOnlyTheNamedOffsetsOfAGroupWithoutMembers() {
        PartitionName other = new PartitionName("u", 0);
        assertThat(delete("t").error()).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        alter(Map.of(AT, ShareState.at(0), other, ShareState.at(3)));
        beat("a", 0);
        assertThat(alter(Map.of(AT, ShareState.at(9))).error()).isEqualTo(Errors.NON_EMPTY_GROUP);
        assertThat(delete("t").error()).isEqualTo(Errors.NON_EMPTY_GROUP);
        beat("a", -1);

        assertThat(delete("t").offsets()).isEqualTo(Map.of(AT, startAt(0)));
        driver.restart();
        assertThat(driver.shard.shareOffsets().all("g")).isEqualTo(Map.of(other, startAt(3)));
    }

    @Test
    void aChangeThatDoesNotFitStoresNothing() {
        alter(Map.of(AT, ShareState.at(2)));
        String name = "t".repeat(30_000);
        Map<PartitionName, ShareState> many = IntStream.range(0, RecordSizes.COMMIT_BYTES_MAX / 30_000)
                .boxed()
                .collect(Collectors.toMap(number -> new PartitionName(name, number), number -> ShareState.at(5)));
        assertThat(alter(many).error()).isEqualTo(Errors.INVALID_REQUEST);
        driver.allowance = (bytes, existing) -> false;
        assertThat(alter(Map.of(AT, ShareState.at(5), new PartitionName("t", 1), ShareState.at(5)))
                        .error())
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);

        assertThat(driver.shard.shareOffsets().all("g")).isEqualTo(Map.of(AT, startAt(2)));
    }

    @Test
    void aLeaderGetsNoRecordsForADeletedGroupAndDoesNotReviveIt() {
        assertThat(exchange(null, startAt(5))).isEqualTo(Map.of(AT, new ShareOffsets.Held(null, true)));
        assertThat(driver.log).isEmpty();
    }
}
