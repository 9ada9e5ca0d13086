package io.kagami.broker.partition.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommittedPrefixTest {
    /** A transaction begins at offset 2, and its marker is at offset 6. */
    @ParameterizedTest
    @CsvSource({"1, 2, 2", "6, 6, 2", "7, 7, 7", "8, 8, 7", "99, 9, 9"})
    void theLastStableOffsetPassesOnlyACommittedMarker(long replicatedEnd, long high, long lastStable) {
        CommittedPrefix prefix = new CommittedPrefix(new Watermarks(2, 2), 6, 2);
        prefix.appended(7, 7);
        prefix.appended(9, 9);
        prefix.advanceTo(replicatedEnd);
        assertThat(prefix.watermarks()).isEqualTo(new Watermarks(high, lastStable));
    }

    /** The stored watermarks are 8 and 5. */
    @ParameterizedTest
    @CsvSource({
        "0, 10, 10, 8, 5",
        "0, 10, 4, 8, 4",
        "0, 8, 8, 8, 8",
        "0, 7, 6, 7, 6",
        "6, 10, 10, 8, 6",
        "9, 10, 10, 9, 9"
    })
    void storedWatermarksAreLimitedToTheLog(
            long startOffset, long endOffset, long logLastStable, long high, long lastStable) {
        assertThat(new Watermarks(8, 5).within(startOffset, endOffset, logLastStable))
                .isEqualTo(new Watermarks(high, lastStable));
    }
}
