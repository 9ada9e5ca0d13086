package io.kagami.sim.bucket;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;

/** The swarm finds each of these bugs with the faults that its seeds choose. */
class OffloadMutantsTest extends MutantSuite {
    OffloadMutantsTest() {
        super(List.of(
                mutant(
                        "a replica evicts what only packs have",
                        Set.of(Invariant.OFFLOADED_COPY),
                        edit(
                                "broker/bucket/offload/Licences",
                                "Math.min(kept.offloadedEnd(), head.offloadedEnd())",
                                "head.endOffset()")),
                mutant(
                        "a chunk is not read back",
                        Set.of(Invariant.OFFLOADED_COPY),
                        edit(
                                "broker/bucket/upload/ReadBack",
                                "read(partition, chunk, arena, batches -> {});",
                                "if (chunk == null) { read(partition, chunk, arena, batches -> {}); }")),
                mutant(
                        "a fetch omits the aborts of an evicted range",
                        Set.of(Invariant.OFFLOADED_READS, Invariant.ISOLATION),
                        edit("log/SegmentedView", "if (isEvicted(fromOffset))", "if (countMax < 0)")),
                mutant(
                        "a time lookup skips the evicted range",
                        Set.of(Invariant.OFFLOADED_READS),
                        edit("log/SegmentedView", "timestampMs <= evicted.maxTimestampMs()", "timestampMs < 0")),
                mutant(
                        "offloading ends when one replica has the whole log",
                        Set.of(Invariant.OFFLOADED_COPY),
                        edit("broker/bucket/download/OffloadEnd", "allMatch(node ->", "anyMatch(node ->"))));
    }

    private static Mutant mutant(String name, Set<Invariant> expected, Mutant.Edit edit) {
        return new Mutant(name, expected, seed -> OffloadSwarmTest.run(seed, fact -> {}), List.of(edit));
    }
}
