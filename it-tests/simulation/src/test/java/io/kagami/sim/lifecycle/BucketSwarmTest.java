package io.kagami.sim.lifecycle;

import io.kagami.sim.Seeds;
import io.kagami.sim.bucket.BucketFact;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lifecycle swarm with a backup to a bucket, and with recoveries from it. */
class BucketSwarmTest {
    private static final int SEEDS = 24;
    private static final int SEEDS_MAX = 100;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> LifecycleSwarm.runBucket(seed, fact -> {}));
    }

    @Test
    @Tag("full")
    void everyPointOpensWithTheStateOfItsTime() {
        Seeds.explore(SEEDS, SEEDS_MAX, BucketFact.class, LifecycleSwarm::runBucket);
    }
}
