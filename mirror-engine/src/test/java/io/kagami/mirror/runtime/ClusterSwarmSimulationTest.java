package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.runtime.ClusterAuditor.Seen;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Three nodes keep every {@link Auditor.Promise} through crashes, pauses and elections. {@code -Dseeds=N} runs more seeds, {@code -Dseed=N} one. */
class ClusterSwarmSimulationTest {
    private static final int SEEDS_IN_THE_BUILD = 200;

    @Test
    void everyPromiseHoldsAndAfterHealingEverythingIsCopiedAndEveryStopIsFinished() {
        Map<Seen, Integer> seen = new EnumMap<>(Seen.class);
        int drains = 0;
        int zeroLags = 0;
        List<Long> seeds = SimWorld.seeds(SEEDS_IN_THE_BUILD);
        for (long seed : seeds) {
            ClusterWorld world = ClusterSwarm.run(seed);
            world.auditor.seen.forEach((situation, count) -> seen.merge(situation, count, Integer::sum));
            drains += world.claims.drains;
            zeroLags += world.claims.zeroLags;
        }
        System.out.println(seen + ", " + drains + " drains, " + zeroLags + " lags of 0");
        if (seeds.size() >= SEEDS_IN_THE_BUILD) {
            assertThat(seen).containsOnlyKeys(Seen.values());
            assertThat(drains).as("successful drains that were checked").isGreaterThan(50);
            assertThat(zeroLags).as("lags of 0 that were checked").isGreaterThan(500);
        }
    }
}
