package io.kagami.mirror.sync.configs.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.configs.DestinationConfigs;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StricterLimitsTest {
    /** Every other limit is 100. */
    private static DestinationConfigs topic(Map<String, String> overrides) {
        return new DestinationConfigs(overrides, key -> "100", key -> false, (key, value) -> null);
    }

    @ParameterizedTest
    @CsvSource({
        "delete, delete, retention.ms, 99, true, , false", "delete, delete, retention.ms, 100, false, , false",
                "delete, delete, retention.ms, -1, false, , false",
        "delete, delete, retention.bytes, 99, false, 99, false", "delete, delete, retention.bytes, 101, false, , false",
                "delete, delete, delete.retention.ms, 99, false, , false",
        "compact, compact, retention.ms, 99, false, , false",
                "compact, compact, delete.retention.ms, 99, false, , true",
                "compact, compact, min.compaction.lag.ms, 99, false, , true",
        "compact, delete, retention.bytes, 500, true, 500, false",
                "delete, compact, delete.retention.ms, 500, false, , true"
    })
    void aLimitCountsOnlyUnderItsPolicy(
            String before, String after, String key, String value, boolean age, Long bytes, boolean compaction) {
        assertThat(StricterLimits.between(
                        topic(Map.of("cleanup.policy", before)), topic(Map.of("cleanup.policy", after, key, value))))
                .isEqualTo(new StricterLimits(age, bytes == null ? Long.MAX_VALUE : bytes, compaction));
    }
}
