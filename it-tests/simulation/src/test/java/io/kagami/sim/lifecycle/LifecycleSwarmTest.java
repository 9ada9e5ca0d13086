package io.kagami.sim.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LifecycleSwarmTest {
    static final int SEEDS = 12;
    private static final int SEEDS_MAX = 50;

    private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
    private final List<Long> hashes = new ArrayList<>();

    @Test
    void applicationsGetWhatTheyWereToldWhateverTheOperatorDoes() {
        try {
            Seeds.forEach(SEEDS, this::run);
            if (!Seeds.chosen()) {
                Seeds.requireReplay(hashes, seed -> LifecycleSwarm.run(seed, outcome -> {}));
                for (int seed = SEEDS + 1; seed <= SEEDS_MAX && outcomes.size() < Outcome.values().length; seed++) {
                    run(seed);
                }
                assertThat(outcomes).containsOnlyKeys(Outcome.values());
            }
        } finally {
            System.out.println(hashes.size() + " seeds passed with " + outcomes);
        }
    }

    private void run(long seed) {
        hashes.add(LifecycleSwarm.run(seed, outcome -> outcomes.merge(outcome, 1, Integer::sum)));
    }
}
