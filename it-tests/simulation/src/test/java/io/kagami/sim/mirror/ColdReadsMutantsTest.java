package io.kagami.sim.mirror;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;

/** Each of these bugs lets a network thread wait for a disk. */
class ColdReadsMutantsTest extends MutantSuite {
    ColdReadsMutantsTest() {
        super(List.of(
                mutant(
                        "appends count as cached forever",
                        edit("log/segment/CachedTail", "nowNanos - writtenNanos < AGE_NANOS_MAX", "true")),
                mutant("a load reads only headers", edit("log/segment/SegmentFiles", "log.load(position, bytes);", "")),
                mutant(
                        "a search of the tail begins at an old index entry",
                        edit(
                                "log/segment/CachedTail",
                                "Optional.of(mark.start())",
                                "Optional.of(ScanStart.SEGMENT)"))));
    }

    private static Mutant mutant(String name, Mutant.Edit edit) {
        return new Mutant(
                name, Set.of(Invariant.NETWORK_THREADS), seed -> new ColdReadsTest().hangOneDirectory(), List.of(edit));
    }
}
