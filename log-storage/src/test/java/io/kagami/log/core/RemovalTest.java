package io.kagami.log.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal.Extent;
import io.kagami.log.core.Removal.Reason;
import io.kagami.log.core.Removal.Shape;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemovalTest {
    @ParameterizedTest
    @CsvSource({
        "HEAD, 5, 10, 10",
        "HEAD, 15, 10, 15",
        "HEAD, 25, 10, 20",
        "TAIL, 5, 10, 20",
        "TAIL, 15, 15, 20",
        "TAIL, 25, 20, 20",
        "ALL, 5, 10, 20",
        "ALL, 25, 10, 20"
    })
    void aRemovalTakesOnlyOffsetsThatTheLogHas(Shape shape, long offset, long start, long end) {
        assertThat(new Removal(Reason.SOURCE_START, shape, offset, Long.MAX_VALUE).extentIn(10, 20))
                .isEqualTo(new Extent(start, end));
    }

    @Test
    void everyHoldLimitsSomeReason() {
        assertThat(Stream.of(Reason.values()).flatMap(reason -> reason.holds().stream()))
                .containsOnly(Hold.values());
    }

    @Test
    void anExtentExcludesItsEndOffset() {
        Extent extent = Removal.below(15, Reason.RETENTION).extentIn(10, 20);
        assertThat(extent.lastOffset()).isEqualTo(14);
        assertThat(extent.isEmpty()).isFalse();
        assertThat(Removal.from(20, Reason.SOURCE_TRUNCATION).extentIn(10, 20).isEmpty())
                .isTrue();
    }

    @Test
    void aRestartBeyondTheLogEndAlsoLosesTheOffsetsBetween() {
        Removal restart = Removal.restartAt(30, Reason.SOURCE_START).announcedUpTo(20);
        assertThat(restart.extentIn(10, 20).extendedTo(restart.offset())).isEqualTo(new Extent(10, 30));
        assertThat(restart.reason().scope()).isEqualTo(Removal.Scope.PARTITION);
    }
}
