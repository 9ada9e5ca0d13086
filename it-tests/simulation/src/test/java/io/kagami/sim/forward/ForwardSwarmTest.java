package io.kagami.sim.forward;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ForwardSwarmTest {
    private static final int SEEDS = 12;
    private static final int SEEDS_MAX = 200;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> ForwardSwarm.run(seed, outcome -> {}));
    }

    @Test
    @Tag("full")
    void noAcknowledgedWriteIsLostOrRepeated() {
        Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, ForwardSwarm::run);
    }
}
