package io.kagami.sim.mutant;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The full tier shows that the simulation detects each mutant. The quick tier only notices one whose line has changed. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class MutantSuite {
    private final List<Mutant> mutants;

    protected MutantSuite(List<Mutant> mutants) {
        this.mutants = mutants;
    }

    /** Those with the text of {@code -Dmutant} in their name. */
    protected List<Mutant> selected() {
        return mutants.stream()
                .filter(mutant -> mutant.name().contains(System.getProperty("mutant", "")))
                .toList();
    }

    @Test
    protected void everyEditMatchesTheProduct() {
        mutants.forEach(mutant -> MutantCompiler.edited(mutant.edits()));
    }

    @Tag("full")
    @ParameterizedTest
    @MethodSource("selected")
    protected void isDetected(Mutant mutant) {
        mutant.requireDetected();
    }
}
