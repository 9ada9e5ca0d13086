package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoveryPointTest {
    private static final LogOptions OPTIONS = new LogOptions(100, Long.MAX_VALUE, 100, 1 << 12);

    private final List<String> written = new ArrayList<>();
    private final RecoveryPoint point = new RecoveryPoint(
            new LogName("t", 0),
            new RecoveryPoint.Written() {
                @Override
                public void lower(LogName name, long offset, long start) {
                    written.add(offset + " from " + start);
                }

                @Override
                public void raiseStart(LogName name, long start) {
                    written.add("from " + start);
                }
            },
            2,
            2);

    @ParameterizedTest
    @CsvSource({"1, 0, 1, 0", "5, 3, 2, 2"})
    void aCutNeverRaisesThePointOrTheStart(long end, long start, long expectedPoint, long expectedStart)
            throws IOException {
        point.lowerTo(end, start);
        assertThat(point)
                .returns(expectedPoint, RecoveryPoint::point)
                .returns(expectedStart, RecoveryPoint::startToWrite);
        assertThat(written).containsExactly(end + " from " + start);
    }

    /** The log ends at 6, and its active segment begins at 4. */
    @ParameterizedTest
    @CsvSource({"never, true, 6", "never, false, 4", "earlier, true, 6", "unfinished, true, 2", "meanwhile, true, 2"})
    void aFlushCountsOnlyIfNoCutOverlapsIt(String cut, boolean activeToo, long expected, @TempDir Path root)
            throws IOException {
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            for (long offset = 0; offset < 6; offset += 2) {
                replica.log().appendMirrored(batch(offset, 0, 2));
            }
            if (cut.equals("earlier") || cut.equals("unfinished")) {
                point.lowerTo(3, 0);
            }
            if (cut.equals("earlier")) {
                point.cutIsVisible();
            }
            point.force(((SegmentedLog) replica.log())::view, activeToo, () -> {
                if (cut.equals("meanwhile")) {
                    point.lowerTo(3, 0);
                    point.cutIsVisible();
                }
            });
            assertThat(point.point()).isEqualTo(expected);
        }
    }
}
