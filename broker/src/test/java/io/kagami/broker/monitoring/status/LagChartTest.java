package io.kagami.broker.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.Lag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LagChartTest {
    private final LagHistory history = new LagHistory();

    private static Lag exactly(long records) {
        return new Lag(records, 1, 0);
    }

    @Test
    void theHistoryKeepsOneHourHoweverOftenItIsSampled() {
        for (long nowMs = 0; nowMs <= 3 * LagHistory.SPAN_MS; nowMs += 1_000) {
            history.add(nowMs, exactly(nowMs));
        }
        assertThat(history.samples()).hasSizeBetween(720, 721);
        assertThat(history.samples().get(0).atMs()).isGreaterThanOrEqualTo(2 * LagHistory.SPAN_MS);
    }

    @Test
    void unknownLagIsAGapAndALowerBoundHasItsOwnLine() {
        history.add(0, exactly(100));
        history.add(15_000, exactly(50));
        history.add(30_000, Lag.UNKNOWN);
        history.add(45_000, exactly(0));
        history.add(60_000, new Lag(25, 2, 1));
        LagChart chart = LagChart.of(history.samples(), 60_000);
        assertThat(chart.exact()).isEqualTo("M0 0L0 0" + "M0 0L250 100" + "M750 200L750 200");
        assertThat(chart.lowerBound()).isEqualTo("M750 200L1000 150");
    }

    @Test
    void missedSamplesAreAGap() {
        history.add(0, exactly(10));
        history.add(600_000, exactly(10));
        assertThat(LagChart.of(history.samples(), 600_000).exact()).isEqualTo("M0 0L0 0" + "M1000 0L1000 0");
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "11, 20", "4000, 4000", "90001, 100000", "9223372036854775807, 9223372036854775807"})
    void theScaleIsARoundNumber(long lag, long top) {
        history.add(0, exactly(lag));
        assertThat(LagChart.of(history.samples(), 0).top()).isEqualTo(top);
    }
}
