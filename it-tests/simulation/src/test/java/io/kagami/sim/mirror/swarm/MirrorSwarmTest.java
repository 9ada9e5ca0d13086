package io.kagami.sim.mirror.swarm;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MirrorSwarmTest {
    private static final int SEEDS = 6;
    private static final int SEEDS_MAX = 50;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> MirrorSwarm.run(seed, mix -> {}));
    }

    @Test
    @Tag("full")
    void aMirrorKeepsItsPromises() {
        Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, (seed, reached) -> MirrorSwarm.run(seed, mix -> {}, reached));
    }
}
