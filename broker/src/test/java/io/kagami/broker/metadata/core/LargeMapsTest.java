package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogName;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Counts the steps of operations that must not visit a whole map. */
class LargeMapsTest {
    private static final int KEYS = 5_000;

    private int steps;

    private final class CollidingId extends Uuid {
        CollidingId(int number) {
            super(1, number);
        }

        @Override
        public boolean equals(Object other) {
            steps++;
            return super.equals(other);
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    @Test
    void collidingPartitionsTakeFewComparisons() {
        Set<PartitionId> partitions = new HashSet<>();
        for (int i = 0; i < KEYS; i++) {
            partitions.add(new PartitionId(new CollidingId(i), 0));
        }

        assertThat(partitions).hasSize(KEYS);
        assertThat(steps).isBetween(KEYS, 50 * KEYS);
    }

    @Test
    void logNamesHaveTheStrictOrderThatAHashMapUsesForCollisions() {
        for (LogName later : List.of(new LogName("a", 32), new LogName("b", 0))) {
            assertThat(new LogName("a", 31)).isLessThan(later);
        }
    }

    @Test
    void theWeightVisitsOnlyChangedChunks() {
        ToLongBiFunction<Integer, Integer> weigher = (key, value) -> {
            steps++;
            return value;
        };
        ChunkedMap<Integer, Integer> map = ChunkedMap.empty();
        for (int i = 0; i < KEYS; i++) {
            map = map.with(i, 1);
        }
        assertThat(map.weight(weigher)).isEqualTo(KEYS);

        steps = 0;
        assertThat(map.with(7, 11).without(8).weight(weigher)).isEqualTo(KEYS + 9);
        assertThat(steps).isLessThan(25);
    }
}
