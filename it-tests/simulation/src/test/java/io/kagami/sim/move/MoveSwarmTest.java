package io.kagami.sim.move;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MoveSwarmTest {
    private static final int SEEDS = 25;
    private static final int SEEDS_MAX = 200;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> MoveSwarm.run(seed, reached -> {}));
    }

    @Test
    @Tag("full")
    void applicationsSwitchOnlyToACompleteCopy() {
        Seeds.explore(SEEDS, SEEDS_MAX, MoveSwarm.Reached.class, MoveSwarm::run);
    }
}
