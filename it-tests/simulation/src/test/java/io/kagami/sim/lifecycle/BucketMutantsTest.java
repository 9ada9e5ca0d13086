package io.kagami.sim.lifecycle;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.bucket.BucketMix;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/** The bucket swarm finds these bugs with its chains of recoveries. */
class BucketMutantsTest extends MutantSuite {
    private static final int SMALL_CHUNK_BYTES = 2_048;

    BucketMutantsTest() {
        super(List.of(
                mutant(
                        "a collector ignores what later clusters reference",
                        edit(
                                "broker/bucket/collect/Collector",
                                "ObjectKey key) { needed.add(key); }",
                                "ObjectKey key) {}")),
                mutant(
                        "a deletion ignores what later clusters reference",
                        edit(
                                "broker/bucket/collect/Dependents",
                                "ObjectKey key) { found.add(holder); }",
                                "ObjectKey key) {}"))));
    }

    /** Saves the time of the seeds whose recoveries leave no chunks in the bucket, and thus begin no chain. */
    private static void runIfChained(long seed) {
        AtomicReference<BucketMix> mix = new AtomicReference<>();
        World.run(seed, world -> mix.set(BucketMix.draw(world.scheduler().newRandom(), false)));
        if (seed % 2 == 1 && !mix.get().damages() && mix.get().objectBytes() <= SMALL_CHUNK_BYTES) {
            LifecycleSwarm.runBucket(seed, fact -> {});
        }
    }

    private static Mutant mutant(String name, Mutant.Edit edit) {
        return new Mutant(
                name,
                Set.of(Invariant.BUCKET_OBJECTS, Invariant.BUCKET_POINT),
                BucketMutantsTest::runIfChained,
                List.of(edit));
    }
}
