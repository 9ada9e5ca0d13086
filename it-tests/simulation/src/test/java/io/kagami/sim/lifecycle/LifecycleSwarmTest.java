package io.kagami.sim.lifecycle;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Test;

class LifecycleSwarmTest {
    static final int SEEDS = 12;
    private static final int SEEDS_MAX = 50;

    @Test
    void applicationsGetWhatTheyWereToldWhateverTheOperatorDoes() {
        Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, LifecycleSwarm::run);
    }
}
