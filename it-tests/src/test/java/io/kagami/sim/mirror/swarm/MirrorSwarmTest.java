package io.kagami.sim.mirror.swarm;

import io.kagami.sim.Seeds;
import io.kagami.sim.Simulation;
import org.junit.jupiter.api.Test;

@Simulation
class MirrorSwarmTest {
    @Test
    void aMirrorKeepsItsPromises() {
        Seeds.forEach(10, seed -> MirrorSwarm.run(seed, mix -> {}));
    }
}
