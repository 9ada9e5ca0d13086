package io.kagami.mirror.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TotalLagTest {
    @Test
    void whatANodeDoesNotReportIsUnknown() {
        TotalLag report = new TotalLag(7, 2, 0, 1);
        assertThat(report.expecting(3)).isEqualTo(report);
        assertThat(report.expecting(5)).isEqualTo(new TotalLag(7, 2, 2, 1));
        assertThat(report.expecting(2)).isEqualTo(TotalLag.ofUnknown(2));
    }

    @Test
    void theSumDoesNotOverflow() {
        TotalLag huge = new TotalLag(Long.MAX_VALUE - 1, 1, 0, 0);
        assertThat(huge.plus(huge)).isEqualTo(new TotalLag(Long.MAX_VALUE, 2, 0, 0));
    }
}
