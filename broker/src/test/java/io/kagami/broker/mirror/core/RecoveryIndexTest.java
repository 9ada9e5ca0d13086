package io.kagami.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import java.util.HashMap;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class RecoveryIndexTest {
    private static final PartitionState MIRRORING = new PartitionState(Phase.MIRRORING, 1, null, 0, null);

    @Test
    void aStateWithoutAnIndexKeepsVersion0() {
        StoredState state = new StoredState(MIRRORING, 3);
        assertThat(StoreRecords.value(state)).startsWith(0, 0);
        assertThat(StoreRecords.state(StoreRecords.value(state))).isEqualTo(state);
    }

    @Test
    void theIndexIsStoredAndSurvivesAWriteWithoutOne() {
        StateTable table =
                new StateTable(new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>());
        StoreKey.OfState key = new StoreKey.OfState("m", new Uuid(1, 2), 1, 0);
        int stateEpoch = 0;
        for (PartitionState next : List.of(MIRRORING.recovered(42), MIRRORING)) {
            StateTable.Batch batch = table.begin();
            stateEpoch = batch.propose(key, next, 3, stateEpoch).stateEpoch();
            batch.apply();
            assertThat(table.states().get(key).state().recoveryIndex()).isEqualTo(42);
        }
    }
}
