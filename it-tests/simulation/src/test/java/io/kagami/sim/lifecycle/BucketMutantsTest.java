package io.kagami.sim.lifecycle;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;

/** The bucket swarm finds these bugs with its chains of recoveries. */
class BucketMutantsTest extends MutantSuite {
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

    private static Mutant mutant(String name, Mutant.Edit edit) {
        return new Mutant(
                name,
                Set.of(Invariant.BUCKET_OBJECTS, Invariant.BUCKET_POINT),
                seed -> LifecycleSwarm.runBucket(seed, fact -> {}),
                List.of(edit));
    }
}
