package io.kagami.sim.bucket;

import io.kagami.sim.Seeds;
import io.kagami.sim.lifecycle.LifecycleSwarm;
import io.kagami.sim.mirror.swarm.MirrorSwarm;
import io.kagami.sim.push.PushSwarm;
import io.kagami.sim.replication.ReplicationSwarm;
import io.kagami.sim.world.World;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The other swarms, with offloaded topics. The last digit of a seed selects one. */
class OffloadSwarmTest {
    private static final int SEEDS = 20;
    private static final int SEEDS_MAX = 100;
    private static final long EVICTION_MS = 5_000;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> run(seed, fact -> {}));
    }

    @Test
    @Tag("full")
    void offloadingChangesNoReadPushReceiptOrRecovery() {
        Seeds.explore(SEEDS, SEEDS_MAX, OffloadFact.class, OffloadSwarmTest::run);
    }

    /** Reports each fact once, so that the totals count seeds. */
    static long run(long seed, Consumer<OffloadFact> facts) {
        Set<OffloadFact> reached = EnumSet.noneOf(OffloadFact.class);

        long hash = World.run(seed, world -> {
            Offloading offloading = new Offloading(world, reached::add);
            int digit = (int) (seed % 10);
            // The swarms derive some choices from the remainders of their seed.
            long variant = seed / 10 + digit;
            if (digit % 3 == 0) {
                LifecycleSwarm.runBucket(world, variant, offloading.bucket, offloading.mix, fact -> {
                    if (fact == BucketFact.LAZY_RECOVERY) {
                        reached.add(OffloadFact.LAZY_RECOVERY);
                    }
                });
            } else {
                offloading.startFaults();
                switch (digit) {
                    case 7 -> PushSwarm.runUncompacted(world, () -> world.sleep(EVICTION_MS));
                    case 2, 8 -> ReplicationSwarm.run(world, variant);
                    case 1, 4 -> MirrorSwarm.runUncompacted(world, variant);
                    default -> LifecycleSwarm.runMistakes(world, variant);
                }
            }
            offloading.finish();
        });

        reached.forEach(facts);
        return hash;
    }
}
