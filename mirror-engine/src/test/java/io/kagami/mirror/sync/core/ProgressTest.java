package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ProgressTest {
    private static final PartitionState MIRRORING = state(Phase.MIRRORING, null);

    private static PartitionState state(Phase phase, Origin origin) {
        return new PartitionState(phase, 1, origin, 0, null);
    }

    @Test
    void anUnalignedLogCoversOnlyWhatWasHandedOver() {
        for (PartitionState state :
                Arrays.asList(null, state(Phase.LOG_ALIGNMENT, Origin.START), state(Phase.STOPPED, null))) {
            assertThat(Progress.of(state, false, 50, -1, -1, 7)).isEqualTo(new Progress(0, 0, 7, null));
            assertThat(Progress.of(state, false, 50, -1, 20, 7)).isEqualTo(new Progress(20, 20, 7, null));
        }
    }

    @Test
    void anAlignedLogIsStableUpToItsFirstOpenTransaction() {
        assertThat(Progress.of(MIRRORING, false, 50, -1, -1, 7)).isEqualTo(new Progress(50, 50, 7, null));
        assertThat(Progress.of(MIRRORING, false, 50, 0, -1, 7)).isEqualTo(new Progress(0, 50, 7, null));
        assertThat(Progress.of(MIRRORING, false, 0, 3, -1, 7)).isEqualTo(new Progress(0, 0, 7, null));
    }

    @Test
    void anOfflineLogStillSaysWhyItIsHalted() {
        PartitionState failed = state(Phase.FAILED, null);
        assertThat(Progress.of(MIRRORING, false, -1, -1, 20, 7)).isEqualTo(Progress.UNKNOWN);
        assertThat(Progress.of(failed, false, -1, -1, -1, 7).halted()).isEqualTo(Shortfall.FAILED);
        assertThat(Progress.of(failed, true, -1, -1, -1, 7).halted()).isEqualTo(Shortfall.PAUSED);
    }
}
