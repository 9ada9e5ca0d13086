package io.kagami.mirror.failover.stop.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.failover.stop.core.StopState.Step;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopStateTest {
    private static final long START_MS = 500_000;
    private final StopState recorded = StopState.recorded(START_MS);

    @Test
    void undecidedPartitionsAreAwaitedUntilTheLimit() {
        StopState first = StopState.begin(START_MS);
        assertThat(first.patienceMs(12_000, START_MS)).isZero();
        StopState again = first.afterUndecided(12_000, START_MS + 11_999).orElseThrow();
        assertThat(again.step()).isEqualTo(Step.READMIT);
        assertThat(again.patienceMs(12_000, START_MS + 3_000)).isEqualTo(9_000);
        assertThat(again.afterUndecided(12_000, START_MS + 12_000)).isEmpty();
    }

    @Test
    void onlyTheWaitForReceiptsIsInterrupted() {
        assertThat(StopState.begin(0).interruption(0, START_MS)).isEmpty();
        assertThat(recorded.finished().step()).isEqualTo(Step.REPORT);
        assertThat(recorded.finished().interruption(0, 2 * START_MS)).isEmpty();
        assertThat(recorded.finished().ended().step()).isEqualTo(Step.END);
    }

    @ParameterizedTest
    @CsvSource({"0, 1000, 2000, 30000", "3000, 1000, 5000, 36000", "30000, 3000, 10000, 90000"})
    void aLargerMirrorIsAskedLessOftenAndGetsMoreTime(long allowanceMs, long pollMs, long inspectMs, long idleMs) {
        assertThat(recorded.interruption(allowanceMs, START_MS + pollMs - 1)).isEmpty();
        assertThat(recorded.interruption(allowanceMs, START_MS + pollMs).map(StopState::step))
                .contains(Step.POLL);
        assertThat(Stream.of(inspectMs - 1, inspectMs, idleMs - 1, idleMs)
                        .map(ms -> recorded.afterPoll(0, allowanceMs, START_MS + ms)
                                .step()))
                .containsExactly(Step.AWAIT, Step.INSPECT, Step.INSPECT, Step.REPORT);
    }

    @Test
    void eachReleaseExtendsTheTimeoutOnce() {
        StopState state = recorded.afterPoll(2, 0, START_MS + 30_000);
        assertThat(state.step()).isEqualTo(Step.AWAIT);
        assertThat(state.afterPoll(1, 0, START_MS + 40_000)
                        .afterPoll(2, 0, START_MS + 60_000)
                        .step())
                .isEqualTo(Step.REPORT);
    }

    @Test
    void stepsThatANewLeaderRepeatsAreNoProgress() {
        StopState state = recorded.afterInspection(3, START_MS + 20_000)
                .afterInspection(0, START_MS + 30_000)
                .afterInspection(3, START_MS + 49_000);
        assertThat(state.afterPoll(0, 0, START_MS + 49_999).step()).isEqualTo(Step.AWAIT);
        assertThat(state.afterPoll(0, 0, START_MS + 50_000).step()).isEqualTo(Step.REPORT);
    }
}
