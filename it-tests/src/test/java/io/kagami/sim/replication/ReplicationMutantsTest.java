package io.kagami.sim.replication;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.Simulation;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The swarm finds each of these bugs. To save time, it runs with the faults that matter to the bug; {@code -Dunaimed} lets each seed choose. */
@Simulation
class ReplicationMutantsTest {
    private static final Set<Invariant> LOSS =
            Set.of(Invariant.DURABILITY, Invariant.CONSISTENCY, Invariant.GROUP_OFFSETS);

    private static final List<Mutant> ALL = List.of(mutant(
            "the high watermark rises below the minimum ISR",
            LOSS,
            mix -> mix.only(Fault.STOP, Fault.ISOLATION),
            edit("broker/core/replication/ReplicaState", "return image.isr().size() < minIsr;", "return false;"),
            edit("broker/partition/ReplicaRole", "watermarks != null && image.isr().size() < minIsr", "false")));

    private static Mutant mutant(String name, Set<Invariant> expected, Consumer<Mix> aim, Mutant.Edit... edits) {
        Consumer<Mix> aimed = mix -> {
            mix.plain();
            aim.accept(mix);
        };
        return new Mutant(
                name,
                expected,
                seed -> ReplicationSwarm.run(seed, System.getProperty("unaimed") == null ? aimed : mix -> {}),
                List.of(edits));
    }

    static List<Mutant> mutants() {
        return Mutant.selected(ALL);
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isDetected(Mutant mutant) {
        mutant.requireDetected();
    }
}
