package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailoverLagTest {
    @ParameterizedTest
    @CsvSource({
        "0, 8000, 0, 0,",
        "0, 7000, 1000, 3000, above --max-lag",
        "5, 9000, 1000, 1000,",
        "5, 8999, 1000, 1001, above --max-lag",
        "5, 10000, 0, 1, above --max-lag",
        "5, -1, 1000, -1, not caught up",
        "-1, 10000, 1000, -1, unknown"
    })
    void theLagAtTenSeconds(long lag, long caughtUpAtMs, long maxLagMs, long lagMs, String problem) {
        assertThat(FailoverLag.lagMs(lag, caughtUpAtMs, 10_000, 2_000)).isEqualTo(lagMs);
        Optional<String> found = FailoverLag.problem(lag, lagMs, maxLagMs);
        assertThat(found.isPresent()).isEqualTo(problem != null);
        found.ifPresent(text -> assertThat(text).contains(problem));
    }
}
