package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompletenessTest {
    @ParameterizedTest
    @CsvSource({
        "1000, 1100, false, false",
        "1000, 1101, false, true",
        "1000, 1100, true, false",
        "0, 1101, false, false"
    })
    void tombstonesMayBeMissingOnceTheirRetentionHasPassed(long atMs, long nowMs, boolean suspect, boolean gap) {
        Completeness completeness = new Completeness(atMs, suspect);
        assertThat(completeness.gap(nowMs, 100)).isEqualTo(gap);
        assertThat(Completeness.of(completeness.toNumber())).isEqualTo(completeness);
    }
}
