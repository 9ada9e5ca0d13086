package io.kagami.mirror.sync.configs.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceRetentionTest {
    @ParameterizedTest
    @CsvSource({
        "delete, 1000, 999100",
        "'compact,delete', 900000, 160000",
        "delete, 0, 1000000",
        "compact, 1000, -1",
        "delete, -1, -1",
        "delete, soon, -1"
    })
    void timeExplainsADeletionWithATenthOfToleranceAndAtMostAMinute(
            String policy, String retentionMs, long keptFromMs) {
        assertThat(SourceRetention.of(Map.of("cleanup.policy", policy, "retention.ms", retentionMs))
                        .keptFromMs(1_000_000))
                .isEqualTo(keptFromMs);
    }

    @ParameterizedTest
    @CsvSource({
        "delete, 1000, 900, true",
        "delete, 1000, 899, false",
        "delete, 0, 0, true",
        "delete, -1, 900, false",
        "compact, 1000, 900, false"
    })
    void sizeExplainsADeletionOnlyIfNineTenthsOfTheLimitRemain(
            String policy, String retentionBytes, long remaining, boolean expected) {
        assertThat(SourceRetention.of(Map.of("cleanup.policy", policy, "retention.bytes", retentionBytes))
                        .couldLeave(remaining))
                .isEqualTo(expected);
    }
}
