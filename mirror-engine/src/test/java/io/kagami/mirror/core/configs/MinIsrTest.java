package io.kagami.mirror.core.configs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MinIsrTest {
    @ParameterizedTest
    @CsvSource({"1, 3, 1", "2, 1, 1", "2, 2, 2", "2, 5, 3"})
    void aMinimumGetsASpareReplicaIfThereIsABrokerForIt(int minimum, int brokers, int replicas) {
        assertThat(MinIsr.replicasFor(minimum, brokers)).isEqualTo(replicas);
    }

    @ParameterizedTest
    @CsvSource({"1,", "2, 2", "-1,", "many,", "99999999999,"})
    void onlyAValidMinimumAboveOneIsStored(String onSource, String stored) {
        assertThat(MinIsr.toStore(EffectiveConfigs.of(Map.of(MinIsr.KEY, onSource), Set.of())))
                .isEqualTo(stored);
    }
}
