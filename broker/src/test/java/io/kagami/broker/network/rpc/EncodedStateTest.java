package io.kagami.broker.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EncodedStateTest {
    @ParameterizedTest
    @CsvSource({
        "MIRRORING, -1, , false, false",
        "MIRRORING, 3, , true, false",
        "EPOCH_FENCING, 0, , false, true",
        "FAILED, 0, ALIGNMENT, false, false",
        "FAILED, 1, EPOCH_BUMP, false, false",
        "FAILED, 2, UNCLEAN_ELECTION, false, false",
        "FAILED, 3, FETCH, false, false",
        "PAUSED, 4, UNSETTLED_RECOVER, false, false",
        "LOG_ALIGNMENT, 7, START, false, false",
        "LOG_ALIGNMENT, 8, FAILURE, false, false"
    })
    void releasedValuesKeepTheirMeaning(
            Phase phase, byte previous, Origin origin, boolean recopied, boolean acceptsEpochJump) {
        PartitionState state = new PartitionState(phase, 5, origin, recopied, acceptsEpochJump, 2, null, 9);
        assertThat(EncodedState.of(state).previousValue()).isEqualTo(previous);
        assertThat(EncodedState.of(state).decode()).isEqualTo(state);
    }

    @Test
    void everyPairThatWriteMirrorStatesAcceptsIsReadBackUnchanged() {
        for (Phase phase : Phase.values()) {
            for (Phase previous : Phase.values()) {
                EncodedState written = new EncodedState(phase, 5, previous, 2, null, 9);
                assertThat(EncodedState.of(written.decode())).isEqualTo(written);
            }
        }
    }
}
