package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.Join;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.RecordSizes;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class RecordSizesTest {
    private static final String LONGEST = "x".repeat(Short.MAX_VALUE);

    /** Each member has two names of the maximum length. */
    private static final int MEMBERS_THAT_FIT = RecordSizes.MEMBER_NAMES_CHARACTERS_MAX / (2 * Short.MAX_VALUE);

    private final ShardDriver driver = new ShardDriver(GroupLimits.DEFAULT);

    private static String name(int number) {
        return (number + LONGEST).substring(0, Short.MAX_VALUE);
    }

    private long joinClassic(int number) {
        JoinGroupRequestData request = ShardDriver.join("g", "").setGroupInstanceId(name(number));
        Join join = new Join(request, (short) 9, LONGEST, "/127.0.0.1", "suffix" + driver.open.size());
        return driver.send((shard, token, now) -> shard.onJoin(token, join, now));
    }

    @Test
    void theNamesOfAClassicGroupsMembersAreBounded() {
        IntStream.rangeClosed(0, MEMBERS_THAT_FIT).forEach(this::joinClassic);
        assertThat(driver.shard.membersOf("g")).isEqualTo(MEMBERS_THAT_FIT);
        long refused = joinClassic(MEMBERS_THAT_FIT);
        assertThat(driver.answer(JoinGroupResponseData.class, refused).errorCode())
                .isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
        assertThat(driver.replies)
                .as("a static member that returns waits for the rebalance")
                .doesNotContainKey(joinClassic(0));
    }

    private Errors joinConsumer(int number) {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(LONGEST)
                .setMemberId(name(number))
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of())
                .setTopicPartitions(List.of());
        return Errors.forCode(driver.beat(request).errorCode());
    }

    @Test
    void theIdsOfAConsumerGroupsMembersAreBounded() {
        assertThat(IntStream.range(0, MEMBERS_THAT_FIT).mapToObj(this::joinConsumer))
                .containsOnly(Errors.NONE);
        assertThat(joinConsumer(MEMBERS_THAT_FIT)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        assertThat(joinConsumer(0)).isEqualTo(Errors.NONE);
    }

    @Test
    void recordsAfterTheLeadingDeletionsStayTogether() {
        List<GroupRecord> records = IntStream.range(0, 140)
                .<GroupRecord>mapToObj(number -> number < 70
                        ? new GroupRecord.Offset(LONGEST, "t", number, null)
                        : new GroupRecord.Metadata(LONGEST, null))
                .toList();
        assertThat(RecordSizes.batches(records).stream().map(List::size)).containsExactly(32, 32, 76);
    }
}
