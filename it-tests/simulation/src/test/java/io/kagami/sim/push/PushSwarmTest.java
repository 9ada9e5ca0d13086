package io.kagami.sim.push;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PushSwarmTest {
    private static final int SEEDS = 25;
    private static final int SEEDS_MAX = 200;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> PushSwarm.run(seed, outcome -> {}));
    }

    @Test
    void theFirstSeedsOfARelayAndABufferPass() {
        Seeds.first(seed -> RelaySwarm.run(seed + 1, outcome -> {}));
    }

    @Test
    @Tag("full")
    void aPushIsIdenticalOrFails() {
        Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, PushSwarm::run);
    }

    @Test
    @Tag("full")
    void aRelayIsIdenticalOrFails() {
        Seeds.explore(SEEDS, SEEDS_MAX, RelaySwarm.Outcome.class, RelaySwarm::run);
    }
}
