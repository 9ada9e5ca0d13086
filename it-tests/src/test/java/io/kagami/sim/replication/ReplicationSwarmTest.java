package io.kagami.sim.replication;

import io.kagami.sim.Seeds;
import io.kagami.sim.Simulation;
import org.junit.jupiter.api.Test;

@Simulation
class ReplicationSwarmTest {
    @Test
    void clientsSeeNoLossAndMakeProgress() {
        Seeds.forEach(20, seed -> ReplicationSwarm.run(seed, mix -> {}));
    }
}
