package io.kagami.sim.push;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FillerSwarmTest {
    private static final int SEEDS = 15;
    private static final int SEEDS_MAX = 150;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> PushSwarm.runWithFillers(seed, outcome -> {}));
    }

    @Test
    @Tag("full")
    void noFillerIsLeftAtAHandover() {
        Seeds.explore(SEEDS, SEEDS_MAX, FillerOutcome.class, PushSwarm::runWithFillers);
    }
}
