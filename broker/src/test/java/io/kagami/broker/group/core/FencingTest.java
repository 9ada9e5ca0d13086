package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.core.TopicRecord;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The exact limits of who is a member, who may commit, and when an offset or a group ends. */
class FencingTest {
    private static final Outcome.Producer PRODUCER = new Outcome.Producer(5, (short) 0);
    private static final long RETENTION_MS = ShardDriver.LIMITS.offsetsRetentionMs();

    private final ShardDriver driver = new ShardDriver();

    FencingTest() {
        driver.createTopic("t", 1);
    }

    private static ConsumerGroupHeartbeatRequestData beat(String member, int epoch, Integer... owned) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId(member)
                .setMemberEpoch(epoch)
                .setRebalanceTimeoutMs(5_000)
                .setSubscribedTopicNames(List.of("t"))
                .setTopicPartitions(
                        owned.length == 0
                                ? List.of()
                                : List.of(new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                                        .setTopicId(ShardDriver.idOf("t"))
                                        .setPartitions(List.of(owned))));
    }

    private Errors send(ConsumerGroupHeartbeatRequestData request) {
        return Errors.forCode(driver.beat(request).errorCode());
    }

    /** The member "m" has had partition 0 for three epochs. Returns the last. */
    private int consumer() {
        int epoch = driver.beat(beat("m", 0)).memberEpoch();
        for (int partitions = 1; partitions <= 2; partitions++) {
            driver.happens(new TopicRecord.TopicGrown(ShardDriver.idOf("t"), partitions, List.of(0), false));
            driver.advance(2_000);
            assertThat(driver.beat(beat("m", epoch, 0)).memberEpoch()).isEqualTo(++epoch);
        }
        return epoch;
    }

    private Errors commit(OffsetCommitRequestData request, int version, boolean transactional) {
        OffsetCommitResponseData response = driver.ask(
                OffsetCommitResponseData.class,
                (shard, token, nowMs) ->
                        shard.onCommit(token, request, (short) version, transactional ? PRODUCER : null, nowMs));
        return Errors.forCode(
                response.topics().getFirst().partitions().getFirst().errorCode());
    }

    private void commit(String topic, int partition) {
        OffsetCommitRequestData request = ShardDriver.commit("g", "", -1, 5);
        request.topics().getFirst().setName(topic).partitions().getFirst().setPartitionIndex(partition);
        assertThat(commit(request, 9, false)).isEqualTo(Errors.NONE);
    }

    private void expire() {
        driver.carryOut(
                driver.shard.onExpiry("g", (group, topic, partition) -> OffsetRetention.NO_DELAY, driver.nowMs));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, NONE",
        "-1, 0, NONE",
        "-1, , FENCED_MEMBER_EPOCH",
        "-1, 7, FENCED_MEMBER_EPOCH",
        "-2, 0, FENCED_MEMBER_EPOCH",
        "1, 0, FENCED_MEMBER_EPOCH"
    })
    void aConsumerMayMissOneEpochIfItShowsThatItOwnsNothingElse(int epochs, Integer owned, Errors expected) {
        int epoch = consumer() + epochs;

        assertThat(send(owned == null ? beat("m", epoch).setTopicPartitions(null) : beat("m", epoch, owned)))
                .isEqualTo(expected);
    }

    /** An epoch after a plus sign is relative to the member's. */
    @ParameterizedTest
    @CsvSource({
        "'', , -1, t, 9, true, NONE",
        "'', , -1, t, 9, false, UNKNOWN_MEMBER_ID",
        "'', , 0, t, 9, true, UNKNOWN_MEMBER_ID",
        "'', i, -1, t, 9, true, UNKNOWN_MEMBER_ID",
        "gone, , -1, t, 9, true, UNKNOWN_MEMBER_ID",
        "m, , +0, t, 5, true, NONE",
        "m, , +0, t, 8, false, UNSUPPORTED_VERSION",
        "m, , +0, u, 9, false, NONE",
        "m, , +-1, t, 9, false, NONE",
        "m, , +-1, u, 9, false, STALE_MEMBER_EPOCH",
        "m, , +1, t, 9, false, STALE_MEMBER_EPOCH",
        "m, , +1, t, 5, true, ILLEGAL_GENERATION"
    })
    void aConsumerGroupTakesCommitsOfItsMembersAndOfNamelessTransactions(
            String member,
            String instance,
            String epoch,
            String topic,
            int version,
            boolean transactional,
            Errors expected) {
        int current = consumer();
        int sent = epoch.startsWith("+") ? current + Integer.parseInt(epoch.substring(1)) : Integer.parseInt(epoch);
        OffsetCommitRequestData request =
                ShardDriver.commit("g", member, sent, 5).setGroupInstanceId(instance);
        request.topics().getFirst().setName(topic);

        assertThat(commit(request, version, transactional)).isEqualTo(expected);
    }

    @Test
    void aClassicGroupTakesNamelessCommitsOnlyInTransactionsOrWhileItIsEmpty() {
        String member = driver.newId("g");
        driver.sendJoin(ShardDriver.join("g", member), 9);
        driver.untilJoined("g");
        OffsetCommitRequestData own = ShardDriver.commit("g", member, driver.generation("g"), 5);
        assertThat(commit(own, 9, false)).isEqualTo(Errors.REBALANCE_IN_PROGRESS);
        assertThat(commit(own, 9, true)).isEqualTo(Errors.NONE);
        assertThat(commit(ShardDriver.commit("g", "", -1, 5), 9, false)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);

        driver.leave("g", member, null);
        assertThat(commit(ShardDriver.commit("g", member, 0, 5), 9, false)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(commit(ShardDriver.commit("g", member, -1, 5), 9, false)).isEqualTo(Errors.NONE);
    }

    @Test
    void anInstanceIdIsFreeOnlyAfterItsMemberHasLeft() {
        int epoch = driver.beat(beat("m", 0).setInstanceId("i")).memberEpoch();
        assertThat(send(beat("next", 0).setInstanceId("i"))).isEqualTo(Errors.UNRELEASED_INSTANCE_ID);
        send(beat("m", -2).setInstanceId("i"));

        assertThat(send(beat("next", 0).setInstanceId("i"))).isEqualTo(Errors.NONE);
        assertThat(send(beat("m", epoch).setInstanceId("i"))).isEqualTo(Errors.FENCED_INSTANCE_ID);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aConsumerIsRemovedOnlyIfItKeepsWhatItMustRevokeAlsoAfterARestart(boolean revokes, boolean restarts) {
        int epoch = consumer();
        send(beat("other", 0));
        driver.advance(2_000);
        send(beat("other", 0));
        List<Integer> kept = driver.beat(beat("m", epoch, 0, 1, 2))
                .assignment()
                .topicPartitions()
                .getFirst()
                .partitions();
        if (restarts) {
            driver.restart();
        }
        driver.advance(4_999);
        assertThat(send(revokes ? beat("m", epoch, kept.toArray(Integer[]::new)) : beat("m", epoch, 0, 1, 2)))
                .isEqualTo(Errors.NONE);
        driver.advance(1);

        assertThat(driver.shard.describeConsumerGroup("g").members()).hasSize(revokes ? 2 : 1);
    }

    @ParameterizedTest
    @CsvSource({
        "5999, INVALID_SESSION_TIMEOUT",
        "6000, MEMBER_ID_REQUIRED",
        "1800000, MEMBER_ID_REQUIRED",
        "1800001, INVALID_SESSION_TIMEOUT"
    })
    void aSessionTimeoutMayBeEitherOfItsLimits(int timeoutMs, Errors expected) {
        assertThat(driver.askJoin(ShardDriver.join("g", "").setSessionTimeoutMs(timeoutMs), 9)
                        .errorCode())
                .isEqualTo(expected.code());
    }

    @Test
    void theIdOfADynamicMemberOrOfNoGroupAdmitsNobodyElse() {
        assertThat(driver.askJoin(ShardDriver.join("g", "made-up"), 9).errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        assertThat(driver.askJoin(ShardDriver.join("g", driver.newId("g")).setGroupInstanceId("i"), 9)
                        .errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
    }

    @Test
    void aFullShardTakesNoFurtherConsumerGroup() {
        for (int i = 0; i < ShardDriver.LIMITS.groupsMax(); i++) {
            assertThat(send(beat("m", 0).setGroupId("g" + i))).isEqualTo(Errors.NONE);
        }
        assertThat(send(beat("m", 0))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    @Test
    void aListingHasEachOffsetUnderItsOwnTopic() {
        commit("t", 0);
        commit("t", 1);
        commit("u", 2);

        assertThat(driver.shard
                        .fetchOffsets(
                                new OffsetFetchRequestGroup().setGroupId("g").setTopics(null))
                        .topics())
                .map(topic -> topic.name()
                        + topic.partitions().stream()
                                .map(row -> row.partitionIndex())
                                .toList())
                .containsExactlyInAnyOrder("t[0, 1]", "u[2]");
    }

    @Test
    void aDeletedOffsetDoesNotReturnWithAnOpenTransaction() {
        commit("u", 0);
        commit(ShardDriver.commit("g", "", -1, 9), 9, true);
        OffsetDeleteRequestData request = new OffsetDeleteRequestData().setGroupId("g");
        request.topics()
                .add(new OffsetDeleteRequestData.OffsetDeleteRequestTopic()
                        .setName("t")
                        .setPartitions(List.of(new OffsetDeleteRequestData.OffsetDeleteRequestPartition())));
        driver.send((shard, token, nowMs) -> shard.onDeleteOffsets(token, request, nowMs));
        driver.endTransaction(PRODUCER.id(), true);

        assertThat(driver.committed("g").committedOffset()).isEqualTo(-1);
    }

    @Test
    void aGroupWithMembersOutlastsItsLastOffset() {
        commit("u", 0);
        int epoch = consumer();
        driver.setClock(RETENTION_MS);
        expire();

        assertThat(driver.shard.committedBy("g", Set.of("u"))).isEmpty();
        assertThat(send(beat("m", epoch, 0))).isEqualTo(Errors.NONE);
    }

    @Test
    void theRetentionOfAClassicGroupBeginsWhenItsLastMemberLeaves() {
        String member = driver.stable("g", 1).getFirst();
        expire();
        assertThat(commit(ShardDriver.commit("g", member, driver.generation("g"), 5), 9, false))
                .isEqualTo(Errors.NONE);
        driver.advance(5_000);
        driver.leave("g", member, null);
        driver.advance(RETENTION_MS - 1);
        expire();
        assertThat(driver.committed("g").committedOffset()).isEqualTo(5);

        driver.advance(1);
        expire();
        assertThat(driver.shard.groupIds()).isEmpty();
    }
}
