package io.kagami.mirror.core.cut;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteTimesTest {
    private static final long NOON_MS = 1_700_000_000_000L;
    private static final long COPIED_MS = 600_000;
    private static final WriteTimes COMMIT = WriteTimes.NONE.withCommit(NOON_MS);

    @Test
    void theSpanRunsFromTheFirstDiscardedCommitToTheLastDiscardedWrite() {
        assertThat(WriteTimes.NONE.spanMs(COPIED_MS)).isZero();
        assertThat(COMMIT.plus(WriteTimes.NONE).spanMs(COPIED_MS)).isZero();
        assertThat(COMMIT.withPlainRecords(NOON_MS + 9)
                        .withPlainRecords(NOON_MS - 30_000)
                        .spanMs(COPIED_MS))
                .isEqualTo(9);
        assertThat(COMMIT.withCommit(NOON_MS + 5)
                        .plus(WriteTimes.NONE.withCommit(NOON_MS - 2))
                        .spanMs(COPIED_MS))
                .isEqualTo(7);
    }

    @Test
    void withWrongTimestampsAllOfTheCopyingCounts() {
        for (long timestamp : new long[] {Long.MIN_VALUE, -1, NOON_MS - 30_001, Long.MAX_VALUE}) {
            assertThat(COMMIT.withPlainRecords(timestamp).spanMs(COPIED_MS)).isEqualTo(COPIED_MS);
        }
        assertThat(WriteTimes.NONE.withCommit(-1).spanMs(COPIED_MS)).isEqualTo(COPIED_MS);
    }

    @Test
    void theMarkersOfOneLogNeedNoBound() {
        assertThat(COMMIT.withCommit(NOON_MS + 5)
                        .withPlainRecords(-1)
                        .plus(COMMIT)
                        .spanMs(-1))
                .isEqualTo(5);
        assertThat(WriteTimes.NONE.withCommit(-1).withCommit(NOON_MS).spanMs(3)).isEqualTo(3);
    }
}
