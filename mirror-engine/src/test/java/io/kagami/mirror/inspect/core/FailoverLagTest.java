package io.kagami.mirror.inspect.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.Notice;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailoverLagTest {
    @ParameterizedTest
    @CsvSource({
        "0, 8000, 0, 0,",
        "0, 7000, 1000, 3000, LAG_TOO_HIGH",
        "5, 9000, 1000, 1000,",
        "5, 8999, 1000, 1001, LAG_TOO_HIGH",
        "5, 10000, 0, 1, LAG_TOO_HIGH",
        "5, -1, 1000, -1, NOT_CAUGHT_UP",
        "-1, 10000, 1000, -1, LAG_UNKNOWN"
    })
    void theLagAtTenSeconds(long lag, long caughtUpAtMs, long maxLagMs, long lagMs, String problem) {
        assertThat(FailoverLag.lagMs(lag, caughtUpAtMs, 10_000, 2_000)).isEqualTo(lagMs);
        assertThat(FailoverLag.problem(lag, lagMs, maxLagMs).map(Notice::code)).isEqualTo(Optional.ofNullable(problem));
    }
}
