package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.offsets.OffsetMoves;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What mirrors, truncations and expiry do to the offsets of each type of group. */
class OffsetRulesTest {
    private static final Set<String> TOPICS = Set.of("t", "u");
    private static final Outcome.Producer PRODUCER = new Outcome.Producer(5, (short) 0);

    private final ShardDriver driver = StreamsRequests.driver();

    OffsetRulesTest() {
        driver.createTopic("t", 2);
    }

    private static Errors errorOf(OffsetCommitResponseData response) {
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    private Errors sync(String group, GroupPosition position) {
        OffsetCommitRequestData request = ShardDriver.commit(group, "", -1, position.offset());
        request.topics()
                .get(0)
                .partitions()
                .get(0)
                .setCommittedMetadata(position.metadata())
                .setCommittedLeaderEpoch(position.leaderEpoch());
        return errorOf(driver.ask(
                OffsetCommitResponseData.class,
                (shard, token, nowMs) -> shard.onMirrorCommit(token, request, position.isShare(), nowMs)));
    }

    private Errors commitInTransaction(String group, String member, int generation) {
        OffsetCommitRequestData request = ShardDriver.commit(group, member, generation, 99);
        return errorOf(driver.ask(
                OffsetCommitResponseData.class,
                (shard, token, nowMs) -> shard.onCommit(token, request, (short) 9, PRODUCER, nowMs)));
    }

    private static GroupPosition consumer(long offset) {
        return GroupPosition.consumer(offset, 7, "m");
    }

    /** It starts at offset 2, and has acknowledged the offsets from 4 up to this one. */
    private static GroupPosition share(long lastAcknowledged) {
        return ShareState.of(
                        2, List.of(new ShareState.Range(4, lastAcknowledged, ShareState.Delivery.ACKNOWLEDGED, 1)), -1)
                .toOffset();
    }

    private List<GroupPosition> positions(String group) {
        return driver.shard.committedBy(group, Set.of("t")).stream()
                .map(driver.shard::position)
                .toList();
    }

    private Map<String, Long> truncateTo(long offset, int groupsMax) {
        return driver.ask(
                        OffsetMoves.class,
                        (shard, token, nowMs) ->
                                shard.onMoveBack(token, OffsetMoves.back("t", 0, offset, 3), groupsMax, nowMs))
                .moved();
    }

    private int joinConsumerGroup() {
        return driver.beat(new ConsumerGroupHeartbeatRequestData()
                        .setGroupId("g")
                        .setMemberId("a")
                        .setRebalanceTimeoutMs(5_000)
                        .setSubscribedTopicNames(List.of("t"))
                        .setTopicPartitions(List.of()))
                .memberEpoch();
    }

    private void leaveConsumerGroup() {
        driver.beat(new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("a")
                .setMemberEpoch(-1));
    }

    private void beatAsShareMember(String group, int epoch) {
        var request = new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("a")
                .setMemberEpoch(epoch)
                .setSubscribedTopicNames(List.of("t"));
        driver.send((shard, token, nowMs) -> shard.onShareHeartbeat(token, request, "client", "/127.0.0.1", nowMs));
    }

    /** No member's session ends meanwhile. */
    private void expireAfter(long ms) {
        driver.send((shard, token, nowMs) ->
                shard.onMirrorExpiry(token, "g", (group, topic, partition) -> OffsetRetention.NO_DELAY, nowMs + ms));
    }

    @Test
    void aTruncationDropsTheAcknowledgementsAboveItSoThatNewRecordsThereAreDelivered() {
        sync("g", share(9));
        assertThat(truncateTo(6, 10)).isEqualTo(Map.of("g", 2L));
        driver.restart();
        assertThat(positions("g")).containsExactly(share(5));
    }

    @Test
    void aTruncationRewindsOnlyTheGroupsAboveItInBoundedSteps() {
        sync("a", consumer(6));
        sync("b", consumer(7));
        sync("c", consumer(8));
        assertThat(truncateTo(6, 1)).isEqualTo(Map.of("b", 7L));
        assertThat(truncateTo(6, 1)).isEqualTo(Map.of("c", 8L));
        assertThat(positions("a")).containsExactly(consumer(6));
        assertThat(positions("c")).containsExactly(GroupPosition.consumer(6, 3, "m"));
    }

    @Test
    void aMirrorNeverChangesTheTypeOfAGroup() {
        assertThat(sync("consumers", consumer(1))).isEqualTo(Errors.NONE);
        assertThat(sync("queue", share(5))).isEqualTo(Errors.NONE);
        assertThat(sync("consumers", share(5))).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(sync("queue", consumer(1))).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(positions("queue")).containsExactly(share(5));
        assertThat(driver.committed("queue").committedOffset()).isEqualTo(-1);
        assertThat(sync("consumers", GroupPosition.consumer(1, 7, "x".repeat(4097))))
                .isEqualTo(Errors.OFFSET_METADATA_TOO_LARGE);
    }

    @Test
    void aMirrorLeavesRoomForTheGroupsOfClients() {
        for (int i = 0; i < Allowance.syncedShare(driver.limits.groupsMax()); i++) {
            assertThat(sync("g" + i, consumer(1))).isEqualTo(Errors.NONE);
        }
        assertThat(sync("another", consumer(1))).isEqualTo(Errors.POLICY_VIOLATION);
        assertThat(sync("g0", consumer(2))).isEqualTo(Errors.NONE);
        assertThat(driver.askCommit(ShardDriver.commit("another", "", -1, 1), 9))
                .isEqualTo(Errors.NONE);
    }

    @Test
    void aCommitRequestsExactlyTheHeapThatItTakes() {
        List<Map.Entry<Long, Boolean>> requests = new ArrayList<>();
        driver.allowance = (bytes, existing) -> requests.add(Map.entry(bytes, existing));
        sync("g", consumer(1));
        long first = driver.shard.bytes();
        sync("g", consumer(2));
        sync("g", GroupPosition.consumer(3, 7, "x".repeat(500)));
        long second = driver.shard.bytes();
        commitInTransaction("g", "", -1);
        assertThat(requests)
                .containsExactly(
                        Map.entry(first, false),
                        Map.entry(second - first, true),
                        Map.entry(driver.shard.bytes() - second, true));

        driver.allowance = (bytes, existing) -> false;
        assertThat(sync("new", consumer(1))).isEqualTo(Errors.POLICY_VIOLATION);
        assertThat(driver.askCommit(ShardDriver.commit("new", "", -1, 1), 9))
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    @Test
    void onlyAGroupWithMembersSubscribes() {
        sync("idle", consumer(1));
        driver.stable("unreadable", 1);
        joinConsumerGroup();
        beatAsShareMember("queue", 0);
        assertThat(driver.shard.subscribed("idle", TOPICS)).isEmpty();
        assertThat(driver.shard.subscribed("unreadable", TOPICS)).isEqualTo(TOPICS);
        assertThat(driver.shard.subscribed("g", TOPICS)).containsExactly("t");
        assertThat(driver.shard.subscribed("queue", TOPICS)).containsExactly("t");
    }

    @Test
    void aTransactionNeedsNoMembershipButMayNotClaimAFalseOne() {
        assertThat(commitInTransaction("g", "", 0)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        sync("g", consumer(1));
        assertThat(commitInTransaction("g", "", 0)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        driver.stable("g", 1);
        assertThat(commitInTransaction("g", "ghost", -1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(commitInTransaction("g", "", -1)).isEqualTo(Errors.NONE);
    }

    @Test
    void aConsumerGroupChecksTheEpochOfAMemberThatFetchesAllOffsets() {
        sync("g", consumer(4));
        int epoch = joinConsumerGroup();
        var request = new OffsetFetchRequestData.OffsetFetchRequestGroup()
                .setGroupId("g")
                .setMemberId("a")
                .setTopics(null);
        assertThat(driver.shard.fetchOffsets(request.setMemberEpoch(epoch + 1)).errorCode())
                .isEqualTo(Errors.STALE_MEMBER_EPOCH.code());
        assertThat(driver.shard
                        .fetchOffsets(request.setMemberEpoch(epoch))
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .committedOffset())
                .isEqualTo(4);
        assertThat(driver.askCommit(ShardDriver.commit("g", "", -1, 1), 9)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aRewriteOmitsTheOffsetsOfOpenTransactions() {
        sync("a", consumer(1));
        sync("b", consumer(1));
        commitInTransaction("b", "", -1);
        assertThat(driver.shard.onRewrite(0, driver.nowMs).records())
                .extracting(GroupRecord::groupId)
                .containsExactly("a");
    }

    @Test
    void deletionsLeaveTheOpenCommitsOfOtherGroupsAndTopics() {
        joinConsumerGroup();
        leaveConsumerGroup();
        commitInTransaction("other", "", -1);
        driver.send((shard, token, nowMs) -> shard.onDeleteGroup(token, "g", nowMs));
        driver.carryOut(driver.shard.onTopicsDeleted(Set.of("u"), driver.nowMs));
        driver.endTransaction(PRODUCER.id(), true);
        assertThat(driver.shard.groupIds()).containsExactly("other");
        assertThat(positions("other")).containsExactly(consumer(99));
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 0, 1_000})
    void aConsumerGroupKeepsItsOffsetsWhileItReadsThemAndEndsWithThem(long retentionMs) {
        long lifeMs = retentionMs < 0 ? driver.limits.offsetsRetentionMs() : retentionMs;
        driver.askCommit(ShardDriver.commit("g", "", -1, 1).setRetentionTimeMs(retentionMs), 2);
        joinConsumerGroup();
        expireAfter(lifeMs);
        leaveConsumerGroup();
        expireAfter(lifeMs - 1);
        assertThat(positions("g")).hasSize(1);
        expireAfter(lifeMs);
        assertThat(driver.shard.has("g")).isFalse();
    }

    @Test
    void aConsumerGroupWithoutOffsetsEndsAfterItsLastMember() {
        joinConsumerGroup();
        expireAfter(0);
        assertThat(driver.shard.has("g")).isTrue();
        leaveConsumerGroup();
        expireAfter(0);
        assertThat(driver.shard.has("g")).isFalse();
    }

    @Test
    void aMirrorExpiresAShareGroupOnlyWithoutMembers() {
        sync("g", share(5));
        beatAsShareMember("g", 0);
        expireAfter(driver.limits.offsetsRetentionMs());
        assertThat(positions("g")).hasSize(1);
        beatAsShareMember("g", -1);
        expireAfter(driver.limits.offsetsRetentionMs());
        assertThat(driver.shard.has("g")).isFalse();
    }

    @Test
    void aClassicGroupLosesTheOffsetsOfTopicsThatItNoLongerReadsButNotDuringARebalance() {
        sync("g", consumer(1));
        String member = driver.newId("g");
        var join = ShardDriver.join("g", member);
        var subscription = new ConsumerProtocolSubscription().setTopics(List.of("u"));
        join.protocols().find("range").setMetadata(MessageUtil.toVersionPrefixedBytes((short) 0, subscription));
        driver.sendJoin(join, 9);
        driver.untilJoined("g");
        expireAfter(driver.limits.offsetsRetentionMs());
        assertThat(positions("g")).hasSize(1);
        driver.askSync("g", member, driver.generation("g"), member);
        assertThat(driver.shard.subscribed("g", TOPICS)).containsExactly("u");
        expireAfter(driver.limits.offsetsRetentionMs());
        assertThat(positions("g")).isEmpty();
    }

    /** The error of the group, or else of the partition. */
    private Errors deleteOffset(String group, String topic) {
        OffsetDeleteRequestData request = new OffsetDeleteRequestData().setGroupId(group);
        request.topics()
                .add(new OffsetDeleteRequestData.OffsetDeleteRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(new OffsetDeleteRequestData.OffsetDeleteRequestPartition())));
        OffsetDeleteResponseData response = driver.ask(
                OffsetDeleteResponseData.class, (shard, token, nowMs) -> shard.onDeleteOffsets(token, request, nowMs));
        return Errors.forCode(
                response.errorCode() != 0
                        ? response.errorCode()
                        : response.topics().find(topic).partitions().find(0).errorCode());
    }

    private Errors deleteGroup(String group) {
        return Errors.forCode(driver.ask(
                        DeletableGroupResult.class, (shard, token, nowMs) -> shard.onDeleteGroup(token, group, nowMs))
                .errorCode());
    }

    /** Its only member subscribes to u, if the group has the protocol type of consumers. */
    private String joinClassicGroup(String protocolType) {
        var join = ShardDriver.join("g", "").setProtocolType(protocolType);
        join.protocols()
                .find("range")
                .setMetadata(MessageUtil.toVersionPrefixedBytes(
                        (short) 0, new ConsumerProtocolSubscription().setTopics(List.of("u"))));
        long token = driver.sendJoin(join, 3);
        driver.untilJoined("g");
        String member = driver.answer(JoinGroupResponseData.class, token).memberId();
        var sync =
                new SyncGroupRequestData().setGroupId("g").setMemberId(member).setGenerationId(driver.generation("g"));
        driver.send((shard, id, nowMs) -> shard.onSync(id, sync, nowMs));
        assertThat(driver.phase("g")).isEqualTo(GroupPhase.STABLE);
        return member;
    }

    @Test
    void aConsumerGroupRefusesOnlyTheDeletionOfOffsetsThatItReads() {
        joinConsumerGroup();
        assertThat(deleteOffset("g", "u")).isEqualTo(Errors.NONE);
        sync("g", consumer(1));
        assertThat(deleteOffset("g", "t")).isEqualTo(Errors.GROUP_SUBSCRIBED_TO_TOPIC);
        assertThat(positions("g")).hasSize(1);
        leaveConsumerGroup();
        assertThat(deleteOffset("g", "t")).isEqualTo(Errors.NONE);
        assertThat(positions("g")).isEmpty();
    }

    @Test
    void aClassicGroupWithUnreadableSubscriptionsKeepsAllOffsets() {
        sync("g", consumer(1));
        driver.stable("g", 1);
        assertThat(deleteOffset("g", "t")).isEqualTo(Errors.GROUP_SUBSCRIBED_TO_TOPIC);
        assertThat(positions("g")).hasSize(1);
    }

    @Test
    void aGroupOfAnotherProtocolTypeKeepsAllOffsetsWhileItHasMembers() {
        sync("g", consumer(1));
        String member = joinClassicGroup("connect");
        assertThat(deleteOffset("g", "t")).isEqualTo(Errors.NON_EMPTY_GROUP);
        expireAfter(driver.limits.offsetsRetentionMs());
        assertThat(positions("g")).hasSize(1);
        assertThat(driver.leave("g", member, null).errorCode()).isZero();
        assertThat(deleteOffset("g", "t")).isEqualTo(Errors.NONE);
        assertThat(positions("g")).isEmpty();
    }

    @Test
    void aShareGroupTakesNoCommitAndIsDeletedOnlyWithoutMembers() {
        beatAsShareMember("queue", 0);
        assertThat(driver.askCommit(ShardDriver.commit("queue", "", -1, 1), 9)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(deleteGroup("queue")).isEqualTo(Errors.NON_EMPTY_GROUP);
        beatAsShareMember("queue", -1);
        assertThat(deleteGroup("queue")).isEqualTo(Errors.NONE);
        assertThat(deleteGroup("queue")).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
    }

    @Test
    void aMirrorCreatesAShareGroupOnlyWithOffsetsAndRoom() {
        driver.send((shard, token, nowMs) ->
                shard.onMirrorCommit(token, new OffsetCommitRequestData().setGroupId("queue"), true, nowMs));
        driver.allowance = (bytes, existing) -> false;
        assertThat(sync("queue", share(5))).isEqualTo(Errors.POLICY_VIOLATION);
        assertThat(driver.shard.has("queue")).isFalse();
    }

    @Test
    void aTransactionThatNamesAnInstanceMustBeItsMember() {
        driver.stable("g", 1);
        OffsetCommitRequestData request = ShardDriver.commit("g", "", -1, 1).setGroupInstanceId("ghost");
        assertThat(errorOf(driver.ask(
                        OffsetCommitResponseData.class,
                        (shard, token, nowMs) -> shard.onCommit(token, request, (short) 9, PRODUCER, nowMs))))
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void nullMetadataIsStoredAsEmpty() {
        OffsetCommitRequestData request = ShardDriver.commit("g", "", -1, 1);
        request.topics().get(0).partitions().get(0).setCommittedMetadata(null);
        assertThat(driver.askCommit(request, 9)).isEqualTo(Errors.NONE);
        assertThat(driver.committed("g").metadata()).isEmpty();
    }

    @Test
    void anOpenCommitKeepsAnEmptyConsumerGroupUntilItsTopicIsDeleted() {
        joinConsumerGroup();
        leaveConsumerGroup();
        assertThat(commitInTransaction("g", "", -1)).isEqualTo(Errors.NONE);
        expireAfter(0);
        assertThat(driver.shard.describeConsumerGroup("g").errorCode()).isZero();
        driver.carryOut(driver.shard.onTopicsDeleted(Set.of("t"), driver.nowMs));
        driver.endTransaction(PRODUCER.id(), true);
        assertThat(positions("g")).isEmpty();
    }

    @Test
    void aMirrorCanDelayTheExpiryOfAnOffset() {
        sync("g", consumer(1));
        long startMs = driver.nowMs + 5;
        for (long ms : new long[] {4, 5}) {
            assertThat(positions("g")).hasSize(1);
            driver.send((shard, token, nowMs) -> shard.onMirrorExpiry(
                    token, "g", (group, topic, partition) -> startMs, nowMs + ms + driver.limits.offsetsRetentionMs()));
        }
        assertThat(positions("g")).isEmpty();
    }
}
