package io.kagami.sim.undo;

import io.kagami.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The swarm of mistakes, with {@code kept}, {@code accept}, {@code undo} and expiry. */
class UndoSwarmTest {
    private static final int SEEDS = 12;
    private static final int SEEDS_MAX = 40;

    @Test
    void theFirstSeedPasses() {
        Seeds.first(1, seed -> UndoSwarm.run(seed, reached -> {}));
    }

    @Test
    @Tag("full")
    void aMistakeIsKeptUntilItIsUndoneOrAccepted() {
        Seeds.explore(SEEDS, SEEDS_MAX, UndoSwarm.Reached.class, UndoSwarm::run);
    }
}
