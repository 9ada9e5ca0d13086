package io.kagami.sim.replication;

import io.kagami.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ReplicationSwarmTest {
    private static final int SEEDS = 12;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> run(seed));
    }

    @Test
    @Tag("full")
    void clientsSeeNoLossAndMakeProgress() {
        List<Long> hashes = new ArrayList<>();
        Seeds.forEach(SEEDS, seed -> hashes.add(run(seed)));
        if (!Seeds.chosen()) {
            Seeds.requireReplay(hashes, ReplicationSwarmTest::run);
        }
    }

    private static long run(long seed) {
        return ReplicationSwarm.run(seed, mix -> {});
    }
}
