package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoverRequestTest {
    @ParameterizedTest
    @CsvSource({
        "FAILED, false, LOG_ALIGNMENT",
        "FAILED, true, LOG_ALIGNMENT",
        "MIRRORING, false, MIRRORING",
        "MIRRORING, true, FAILED",
        "EPOCH_FENCING, false, EPOCH_FENCING",
        "EPOCH_FENCING, true, FAILED",
        "ULE_RECOVERY, false, ULE_RECOVERY",
        "ULE_RECOVERY, true, FAILED",
        "LOG_ALIGNMENT, false, LOG_ALIGNMENT",
        "LOG_ALIGNMENT, true, LOG_ALIGNMENT"
    })
    void aRequestAppliesOnce(Phase from, boolean recopy, Phase to) {
        PartitionState next = ((Decision.Step) Lifecycle.onRecoverRequest(state(from), 9, recopy)).next();
        assertThat(next.phase()).isEqualTo(to);
        assertThat(next.recoveryIndex()).isEqualTo(9);
        assertThat(Lifecycle.onRecoverRequest(next, 9, recopy)).isEqualTo(new Decision.Step(next, List.of()));
    }

    @ParameterizedTest
    @CsvSource({"PAUSING", "PAUSED", "STOPPING", "STOPPED"})
    void aRequestStaysPendingUntilThePartitionRuns(Phase phase) {
        assertThat(Lifecycle.onRecoverRequest(state(phase), 9, true)).isInstanceOf(Decision.Illegal.class);
    }

    private static PartitionState state(Phase phase) {
        return new PartitionState(phase, 5, null, 0, null).recovered(8);
    }

    @Test
    void aStoredRecopyIsRecognizedByItsCode() {
        assertThat(Lifecycle.awaitsRecopy(failedWith(StatusCode.RECOPYING.of())))
                .isTrue();
        assertThat(Lifecycle.awaitsRecopy(failedWith(StatusCode.LOG_OFFLINE.of())))
                .isFalse();
    }

    private static PartitionState failedWith(Notice error) {
        return new PartitionState(Phase.FAILED, 3, Origin.FAILURE, 1, error);
    }
}
