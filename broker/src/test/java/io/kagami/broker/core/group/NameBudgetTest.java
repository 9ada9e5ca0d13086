package io.kagami.broker.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NameBudgetTest {
    /** Names of the maximum length in one of 50 shards. */
    private static final int FITTING = 20;

    private static final String ORDINARY = "o".repeat(512);

    private final ShardDriver driver = new ShardDriver(GroupLimits.DEFAULT);

    @BeforeEach
    void useOneOfFiftyShards() {
        driver.shards = 50;
        driver.restart();
    }

    private static String name(int number) {
        return "%03d".formatted(number) + "x".repeat(Short.MAX_VALUE - 3);
    }

    private Errors commit(String groupId) {
        return driver.askCommit(ShardDriver.commit(groupId, "", -1, 5), 9);
    }

    private Errors sync(String groupId) {
        OffsetCommitResponseData reply = driver.ask(
                OffsetCommitResponseData.class,
                (shard, token, now) -> shard.onMirrorCommit(token, ShardDriver.commit(groupId, "", -1, 5), now));
        return Errors.forCode(reply.topics().get(0).partitions().get(0).errorCode());
    }

    private static ConsumerGroupHeartbeatRequestData joining(String groupId, String memberId) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(groupId)
                .setMemberId(memberId)
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of())
                .setTopicPartitions(List.of());
    }

    private Errors beat(ConsumerGroupHeartbeatRequestData request) {
        return Errors.forCode(driver.beat(request).errorCode());
    }

    /** A member that waits for the rebalance counts as accepted. */
    private Errors join(JoinGroupRequestData request, String clientId) {
        GroupShard.Join join =
                new GroupShard.Join(request, (short) 3, clientId, "/127.0.0.1", "s" + driver.open.size());
        Object reply = driver.replies.get(driver.send((shard, token, now) -> shard.onJoin(token, join, now)));
        return reply == null ? Errors.NONE : Errors.forCode(((JoinGroupResponseData) reply).errorCode());
    }

    private void fill() {
        assertThat(IntStream.range(0, FITTING).mapToObj(number -> commit(name(number))))
                .containsOnly(Errors.NONE);
    }

    @Test
    void noRequestCreatesAGroupWithALongIdUntilAnotherIsDeleted() {
        fill();
        String id = name(FITTING);
        assertThat(List.of(commit(id), sync(id), beat(joining(id, "m")), join(ShardDriver.join(id, ""), "c")))
                .containsOnly(Errors.COORDINATOR_NOT_AVAILABLE);
        driver.send((shard, token, now) -> shard.onDeleteGroup(token, name(0), now));
        assertThat(commit(id)).isEqualTo(Errors.NONE);
    }

    @Test
    void groupsAboveTheLimitLoadAndLockNobodyOut() {
        fill();
        driver.shards = 100;
        driver.restart();
        assertThat(driver.shard.groupIds().size()).isEqualTo(FITTING);
        assertThat(commit(name(FITTING))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(List.of(
                        commit(name(0)),
                        sync(name(1)),
                        beat(joining(name(2), "m")),
                        join(ShardDriver.join(name(3), ""), "c"),
                        commit(ORDINARY),
                        beat(joining("consumer", ORDINARY)),
                        join(ShardDriver.join("classic", ""), ORDINARY)))
                .containsOnly(Errors.NONE);
    }

    @Test
    void theLongNamesOfMembersCountAcrossGroups() {
        for (int number = 0; number < FITTING / 4; number++) {
            assertThat(beat(joining("consumer" + number, name(number)).setRackId(name(0))))
                    .isEqualTo(Errors.NONE);
            assertThat(join(ShardDriver.join("classic" + number, "").setGroupInstanceId(name(0)), name(1)))
                    .isEqualTo(Errors.NONE);
        }
        assertThat(beat(joining("consumer0", "short"))).isEqualTo(Errors.NONE);
        assertThat(List.of(
                        beat(joining("new", name(0))),
                        beat(joining("new", "m").setInstanceId(name(0))),
                        beat(joining("consumer0", "short").setRackId(name(0))),
                        join(ShardDriver.join("new", ""), name(0)),
                        join(ShardDriver.join("new", "").setProtocolType(name(0)), "c")))
                .containsOnly(Errors.GROUP_MAX_SIZE_REACHED);
        assertThat(beat(joining("consumer0", name(0)))).as("a known member").isEqualTo(Errors.NONE);
        assertThat(join(ShardDriver.join("classic0", "").setGroupInstanceId(name(0)), name(1)))
                .as("a static member that returns")
                .isEqualTo(Errors.NONE);
    }
}
