package io.kagami.broker.partition.shard;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class CoordinatorMemoryTest {
    private final CoordinatorMemory memory = new CoordinatorMemory(1000, () -> 0);
    private final CoordinatorMemory.Share one = memory.newShare();
    private final CoordinatorMemory.Share other = memory.newShare();

    @Test
    void oneShardMayTakeEverythingAndAGrantIsReservedUntilItSettles() {
        assertThat(one.admits(1000, false)).isTrue();
        assertThat(other.admits(1, false)).isFalse();
        one.settle(400, 0);
        assertThat(other.admits(600, false)).isTrue();
        assertThat(memory.used()).isEqualTo(1000);
    }

    @Test
    void onlyExistingStateMayUseTheReserve() {
        one.settle(1000, 0);
        assertThat(other.admits(251, true)).isFalse();
        assertThat(other.admits(250, true)).isTrue();
        one.settle(5000, 0);
        assertThat(other.admits(0, false)).isTrue();
        assertThat(memory.used()).isEqualTo(5250);
    }

    @Test
    void eachShardOfTheMirrorsIsCountedByItself() {
        TopicPartition first = new TopicPartition("states", 0);
        TopicPartition second = new TopicPartition("states", 1);
        memory.settleMirrors(first, () -> 100);
        memory.settleMirrors(second, () -> 20);
        memory.settleMirrors(first, () -> 300);
        assertThat(memory.used()).isEqualTo(320);

        memory.settleMirrors(first, () -> 0);
        assertThat(memory.used()).isEqualTo(20);
        assertThat(memory.mirrorShards()).containsOnlyKeys(second);
    }

    @Test
    void theLargestLimitDoesNotOverflow() {
        assertThat(new CoordinatorMemory(Long.MAX_VALUE, () -> 0).newShare().admits(1, true))
                .isTrue();
    }
}
