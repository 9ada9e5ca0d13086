package io.kagami.sim.mirror.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MirrorSwarmTest {
    private static final int SEEDS = 6;
    private static final int SEEDS_MAX = 50;

    private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
    private final List<Long> hashes = new ArrayList<>();

    @Test
    void aMirrorKeepsItsPromises() {
        try {
            Seeds.forEach(SEEDS, this::run);
            if (!Seeds.chosen()) {
                Seeds.requireReplay(hashes, seed -> MirrorSwarm.run(seed, mix -> {}));
                reachEveryOutcome();
            }
        } finally {
            System.out.println(hashes.size() + " seeds passed with " + outcomes);
        }
    }

    /** Each change of the product gives every seed another run, so no fixed set of seeds is sure to reach all. */
    private void reachEveryOutcome() {
        for (int seed = SEEDS + 1; seed <= SEEDS_MAX && outcomes.size() < Outcome.values().length; seed++) {
            run(seed);
        }
        assertThat(outcomes).containsOnlyKeys(Outcome.values());
    }

    private void run(long seed) {
        hashes.add(MirrorSwarm.run(seed, mix -> {}, outcome -> outcomes.merge(outcome, 1, Integer::sum)));
    }
}
