package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TruncationTest {
    /** {@code 10@3} truncates to offset 10 and epoch 3, and {@code 10} restarts the log at offset 10. */
    static Truncation parse(String text) {
        String[] parts = text.split("@", -1);
        long offset = Long.parseLong(parts[0]);
        return parts.length == 1 ? Truncation.restartAt(offset) : new Truncation(offset, Integer.parseInt(parts[1]));
    }

    @ParameterizedTest
    @CsvSource({
        "10@3, 20@5, 10@3",
        "20@5, 10@3, 10@3",
        "10@5, 20@3, 10@3",
        "20@3, 10@5, 10@3",
        "10@-1, 20@0, 10@-1",
        "10@3, 50, 50",
        "10@3, 0, 0",
        "50, 70@3, 50",
        "50, 20@3, 20",
        "50, 70, 70",
        "50, 20, 20"
    })
    void twoTruncationsCombineIntoOne(String first, String second, String combined) {
        assertThat(parse(first).then(parse(second))).isEqualTo(parse(combined));
    }

    @ParameterizedTest
    @CsvSource({"0, true", "10, true", "0@0, false", "10@-1, false"})
    void aLogWithoutEpochsIsNotMistakenForARestart(String truncation, boolean restarts) {
        assertThat(parse(truncation).restarts()).isEqualTo(restarts);
    }
}
