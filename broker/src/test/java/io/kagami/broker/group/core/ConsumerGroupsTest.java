package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.ConsumerLimits.Span;
import io.kagami.broker.core.group.MigrationPolicy;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.broker.group.core.consumer.RegexLookup;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.BoundedRegex;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ConsumerGroupsTest {
    private final ShardDriver driver = new ShardDriver();
    private final SimConsumer one = new SimConsumer("g", "m1", null, "t");
    private final SimConsumer two = new SimConsumer("g", "m2", null, "t");

    @BeforeEach
    void aTopic() {
        driver.createTopic("t", 4);
    }

    private void settle(SimConsumer... members) {
        for (int i = 0; i < 8; i++) {
            for (SimConsumer member : members) {
                member.beat(driver, true);
                member.reconcile();
            }
            driver.advance(1_000);
        }
    }

    private String state() {
        DescribedGroup group = driver.shard.describeConsumerGroup("g");
        return group.groupState() + " " + group.groupEpoch() + " " + group.assignmentEpoch();
    }

    private static ConsumerGroupHeartbeatRequestData join() {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("m9")
                .setMemberEpoch(0)
                .setRebalanceTimeoutMs(5_000)
                .setSubscribedTopicNames(List.of("t"))
                .setTopicPartitions(List.of());
    }

    static Stream<Arguments> badRequests() {
        return Stream.of(
                bad(Errors.INVALID_REQUEST, r -> r.setGroupId("")),
                bad(Errors.INVALID_REQUEST, r -> r.setMemberId("")),
                bad(Errors.INVALID_REQUEST, r -> r.setInstanceId("")),
                bad(Errors.INVALID_REQUEST, r -> r.setRackId("")),
                bad(Errors.INVALID_REQUEST, r -> r.setMemberEpoch(-3)),
                bad(Errors.INVALID_REQUEST, r -> r.setMemberEpoch(-2)),
                bad(Errors.INVALID_REQUEST, r -> r.setRebalanceTimeoutMs(-1)),
                bad(Errors.INVALID_REQUEST, r -> r.setTopicPartitions(null)),
                bad(Errors.INVALID_REQUEST, r -> r.setSubscribedTopicNames(null)),
                bad(Errors.UNSUPPORTED_ASSIGNOR, r -> r.setServerAssignor("sticky")),
                bad(Errors.INVALID_REGULAR_EXPRESSION, r -> r.setSubscribedTopicRegex("(")),
                bad(Errors.GROUP_ID_NOT_FOUND, r -> r.setMemberEpoch(1)),
                bad(Errors.GROUP_ID_NOT_FOUND, r -> r.setMemberEpoch(-1)));
    }

    private static Arguments bad(Errors error, UnaryOperator<ConsumerGroupHeartbeatRequestData> change) {
        return Arguments.of(error, change.apply(join()));
    }

    @ParameterizedTest
    @MethodSource("badRequests")
    void whatCannotBeIsRefusedAndLeavesNothing(Errors error, ConsumerGroupHeartbeatRequestData request) {
        assertThat(Errors.forCode(driver.beat(request).errorCode())).isEqualTo(error);
        assertThat(driver.shard.groupIds()).isEmpty();
        assertThat(driver.shard.timers()).isZero();
        assertThat(driver.log).isEmpty();
    }

    @Test
    void theSecondMemberGetsWhatTheFirstHasGivenUp() {
        one.beat(driver, true);
        one.reconcile();
        assertThat(one.partitions()).hasSize(4);
        assertThat(state()).isEqualTo("Stable 2 2");

        driver.advance(1_000);
        two.beat(driver, true);
        two.reconcile();
        assertThat(two.partitions()).as("all is still with the first").isEmpty();
        one.beat(driver, true);
        two.beat(driver, true);
        two.reconcile();
        assertThat(two.partitions()).as("told to give up is not given up").isEmpty();
        assertThat(state()).isEqualTo("Reconciling 3 3");

        one.reconcile();
        one.beat(driver, true);
        two.beat(driver, true);
        two.reconcile();
        assertThat(one.partitions()).hasSize(2);
        assertThat(two.partitions()).hasSize(2).doesNotContainAnyElementsOf(one.partitions());
        assertThat(state()).isEqualTo("Stable 3 3");
    }

    @Test
    void targetsAreMadeAtMostOnceInTheirInterval() {
        one.beat(driver, true);
        two.beat(driver, true);
        assertThat(state()).isEqualTo("Assigning 3 2");
        driver.advance(999);
        two.beat(driver, true);
        assertThat(state()).isEqualTo("Assigning 3 2");
        driver.advance(1);
        two.beat(driver, true);
        assertThat(state()).isEqualTo("Reconciling 3 3");
    }

    @Test
    void whoIsSilentOrKeepsWhatItMustGiveUpIsDropped() {
        one.beat(driver, true);
        one.reconcile();
        driver.advance(1_000);
        two.beat(driver, true);
        for (int i = 0; i < 4; i++) {
            one.beat(driver, true); // and never gives up
            driver.advance(5_000);
        }
        assertThat(one.beat(driver, true)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        two.beat(driver, true);
        two.reconcile();
        assertThat(two.partitions()).hasSize(4);

        driver.advance(44_999);
        assertThat(two.beat(driver, true)).isEqualTo(Errors.NONE);
        driver.advance(45_000);
        assertThat(driver.shard.describeConsumerGroup("g").groupState()).isEqualTo("Empty");
        assertThat(driver.shard.timers()).isZero();
    }

    @Test
    void anAnswerThatGotLostIsNoReasonToFence() {
        one.beat(driver, true);
        one.reconcile();
        driver.createTopic("u", 1);
        one.subscribe("t", "u");
        driver.advance(1_000);
        assertThat(one.beat(driver, false)).isEqualTo(Errors.NONE);
        assertThat(one.epoch).isEqualTo(2);
        assertThat(one.beat(driver, true)).isEqualTo(Errors.NONE);
        assertThat(one.epoch).isEqualTo(3);
        one.epoch = 2;
        one.owned.put(new Uuid(9, 9), java.util.Set.of(0));
        assertThat(one.beat(driver, true)).as("but it has what it never got").isEqualTo(Errors.FENCED_MEMBER_EPOCH);
    }

    @Test
    void aStaticMemberComesBackToWhatItHad() {
        SimConsumer fixed = new SimConsumer("g", "m1", "i", "t");
        SimConsumer again = new SimConsumer("g", "m3", "i", "t");
        settle(fixed, two);
        String before = state();
        assertThat(again.beat(driver, true)).isEqualTo(Errors.UNRELEASED_INSTANCE_ID);
        var had = fixed.partitions();
        fixed.leave(driver, -2);
        again.beat(driver, true);
        again.reconcile();
        assertThat(again.partitions()).isEqualTo(had);
        assertThat(state()).isEqualTo(before);
        fixed.epoch = 3;
        assertThat(fixed.beat(driver, true)).isEqualTo(Errors.FENCED_INSTANCE_ID);
        SimConsumer stranger = new SimConsumer("g", "m4", "j", "t");
        stranger.epoch = 3;
        assertThat(stranger.beat(driver, true)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void topicsThatComeGrowAndGoLeadToNewTargets() {
        one.regex = "x-.*";
        settle(one);
        driver.createTopic("x-1", 2);
        settle(one);
        assertThat(one.partitions()).hasSize(6);
        driver.happens(new TopicRecord.TopicGrown(ShardDriver.idOf("t"), 4, List.of(0, 0), false));
        settle(one);
        assertThat(one.partitions()).hasSize(8);
        driver.happens(new TopicRecord.TopicDeleted(ShardDriver.idOf("x-1")));
        settle(one);
        assertThat(one.partitions()).hasSize(6);
        assertThat(driver.shard.consumerGroup("g").regexes().get("x-.*").topics())
                .isEmpty();
    }

    @Test
    void aNewExpressionRaisesTheEpochWhenItMatchesAnything() {
        SimConsumer matching = new SimConsumer("g", "m1", null);
        matching.regex = "x-.*";
        matching.beat(driver, true);
        assertThat(state()).isEqualTo("Stable 1 1");
        assertThat(driver.replayed().describeConsumerGroup("g"))
                .as("also without an epoch of its own it is in the log")
                .isEqualTo(driver.shard.describeConsumerGroup("g"));
        matching.regex = "t.*";
        matching.subscribe();
        matching.beat(driver, true);
        assertThat(driver.shard.describeConsumerGroup("g").groupEpoch()).isEqualTo(2);
    }

    @Test
    void allIsThereAgainAfterACrash() {
        settle(one, two);
        DescribedGroup before = driver.shard.describeConsumerGroup("g");
        driver.restart();
        assertThat(driver.shard.describeConsumerGroup("g")).isEqualTo(before);
        assertThat(one.beat(driver, true)).isEqualTo(Errors.NONE);
        driver.advance(45_000);
        assertThat(driver.shard.describeConsumerGroup("g").members())
                .as("one session for all")
                .isEmpty();
    }

    @Test
    void whatCannotBeWrittenHasNotHappened() {
        one.beat(driver, true);
        driver.refuseAppends = Errors.KAFKA_STORAGE_ERROR;
        assertThat(two.beat(driver, true)).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(driver.shard.describeConsumerGroup("g").members()).hasSize(1);
        driver.refuseAppends = Errors.NONE;
        driver.advance(1_000);
        settle(one, two);
        assertThat(two.partitions()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({
        "m1, 3, 9, NONE",
        "m1, 2, 9, NONE",
        "m1, 1, 9, STALE_MEMBER_EPOCH",
        "m1, 4, 9, STALE_MEMBER_EPOCH",
        "m1, 3, 8, UNSUPPORTED_VERSION",
        "m7, 3, 9, UNKNOWN_MEMBER_ID",
        "'', -1, 9, UNKNOWN_MEMBER_ID"
    })
    void aCommitIsGoodFromTheEpochOnAtWhichThePartitionCame(String member, int epoch, int version, Errors expected) {
        one.beat(driver, true);
        one.reconcile();
        driver.advance(1_000);
        settle(two, one);
        assertThat(one.epoch).isEqualTo(3);
        assertThat(driver.askCommit(ShardDriver.commit("g", member, epoch, 5), version))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({", -1, NONE", "m1, 2, NONE", "m1, 1, STALE_MEMBER_EPOCH", "m7, 2, UNKNOWN_MEMBER_ID"})
    void offsetsAreReadByMembersAndTools(String member, int epoch, Errors expected) {
        one.beat(driver, true);
        OffsetFetchRequestGroup request = new OffsetFetchRequestGroup()
                .setGroupId("g")
                .setMemberId(member)
                .setMemberEpoch(epoch)
                .setTopics(null);
        assertThat(Errors.forCode(driver.shard.fetchOffsets(request).errorCode()))
                .isEqualTo(expected);
    }

    @Test
    void onlyAnEmptyGroupIsDeletedAndLeavesNothing() {
        settle(one);
        driver.askCommit(ShardDriver.commit("g", "m1", one.epoch, 5), 9);
        assertThat(delete()).isEqualTo(Errors.NON_EMPTY_GROUP);
        assertThat(driver.shard.describe("g")).as("not a classic group").isNull();
        assertThat(driver.shard.list().get(0).groupType()).isEqualTo("consumer");
        one.leave(driver, -1);
        assertThat(delete()).isEqualTo(Errors.NONE);
        assertThat(driver.shard.groupIds()).isEmpty();
        assertThat(driver.replayed().groupIds()).isEmpty();
    }

    private Errors delete() {
        return Errors.forCode(
                driver.ask(DeletableGroupResult.class, (s, token, now) -> s.onDeleteGroup(token, "g", now))
                        .errorCode());
    }

    @Test
    void anEmptyGroupTakesEitherProtocol() {
        List<String> ids = driver.stable("g", 1);
        driver.leave("g", ids.get(0), null);
        settle(one);
        assertThat(driver.shard.list().get(0).groupType()).isEqualTo("consumer");
        one.leave(driver, -1);
        driver.stable("g", 1);
        assertThat(driver.shard.list()).hasSize(1);
        assertThat(driver.shard.list().get(0).groupType()).isEqualTo("classic");
        assertThat(driver.replayed().list()).isEqualTo(driver.shard.list());
    }

    @Test
    void aMirrorSeesTheSubscriptionsAndCommitsWithoutBeingAMember() {
        driver.beat(join().setSubscribedTopicNames(List.of("u")));
        assertThat(driver.shard.subscribed("g", Set.of("t", "u"))).containsExactly("u");
        driver.send((shard, token, nowMs) ->
                shard.onMirrorCommit(token, ShardDriver.commit("g", "", -1, 42), false, nowMs));
        driver.restart();
        assertThat(driver.committed("g").committedOffset()).isEqualTo(42);
        assertThat(driver.shard.membersOf("g")).isEqualTo(1);
    }

    @Test
    void aGroupMayHaveItsOwnTimes() {
        assertThat(driver.beat(join()).heartbeatIntervalMs()).isEqualTo(5_000);
        driver.happens(new ConfigRecord.GroupConfigChanged(
                "g", Map.of(ConsumerLimits.HEARTBEAT, "7000", ConsumerLimits.SESSION, "50000", "consumer.other", "1")));
        assertThat(one.beat(driver, true)).isEqualTo(Errors.NONE);
        assertThat(one.last.heartbeatIntervalMs()).isEqualTo(7_000);
        driver.advance(49_999);
        assertThat(driver.shard.membersOf("g")).isEqualTo(1);
        driver.advance(1);
        assertThat(driver.shard.membersOf("g")).isZero();
    }

    @Test
    void limitsHold() {
        driver.consumerLimits = new ConsumerLimits(
                new Span(10_000, 10_000, 10_000),
                new Span(700, 1, 5_000),
                new Span(0, 0, 0),
                1,
                List.of(Assignor.RANGE),
                MigrationPolicy.DISABLED);
        driver.restart();
        assertThat(driver.beat(join()).heartbeatIntervalMs()).isEqualTo(700);
        assertThat(one.beat(driver, true)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        assertThat(Errors.forCode(
                        driver.beat(join().setServerAssignor("uniform")).errorCode()))
                .isEqualTo(Errors.UNSUPPORTED_ASSIGNOR);
        driver.advance(10_000);
        assertThat(driver.shard.describeConsumerGroup("g").members()).isEmpty();
    }

    @Test
    void whileLookupsAreSkippedMembersKeepTheirTopicsAndNewExpressionsAreRetried() {
        one.regex = "x-.*";
        driver.createTopic("x-1", 1);
        settle(one);
        driver.resolver = RegexLookup::skip;
        driver.createTopic("x-2", 1);
        settle(one);
        assertThat(one.partitions()).hasSize(5);
        assertThat(driver.beat(join().setSubscribedTopicRegex("y.*")).errorCode())
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());

        List<RegexLookup> lookups = new ArrayList<>();
        driver.resolver = lookup -> {
            lookups.add(lookup);
            return lookup.resolve(BoundedRegex::matches);
        };
        settle(one);
        assertThat(one.partitions()).hasSize(6);
        assertThat(lookups).hasSize(1);
    }

    @Test
    void aStoredExpressionBeyondTheLimitsKeepsItsTopicsAndBlocksNoOtherMember() {
        driver.createTopic("a", 2);
        one.regex = "a?".repeat(8_000);
        driver.resolver = lookup -> new RegexLookup.Result(lookup, new TreeSet<>(List.of("a")), null);
        settle(one);
        driver.resolver = lookup -> lookup.resolve(BoundedRegex::matches);
        driver.restart();
        settle(one, two);
        assertThat(one.partitions()).hasSize(3);
        assertThat(two.partitions()).hasSize(3);
    }
}
