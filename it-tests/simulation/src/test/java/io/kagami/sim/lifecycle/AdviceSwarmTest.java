package io.kagami.sim.lifecycle;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lifecycle swarm with two sources, and an operator who follows every hint. */
class AdviceSwarmTest {
    private static final int SEEDS = 12;
    private static final int SEEDS_MAX = 50;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> AdviceSwarm.run(seed, reached -> {}));
    }

    @Test
    @Tag("full")
    void adviceIsSafeToFollow() {
        Seeds.explore(SEEDS, SEEDS_MAX, AdviceSwarm.Reached.class, AdviceSwarm::run);
    }
}
