package io.kagami.sim.mutant;

import io.kagami.sim.Seeds;
import io.kagami.sim.runtime.SimAgent;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * A bug that is edited into the product's sources, so the product has no switch for it. The edited classes replace the loaded ones while the
 * simulation looks for the bug. An edit may change method bodies only, and must keep each lambda and what it captures.
 *
 * @param expected the invariants of which one must break
 * @param simulation runs one seed
 */
public record Mutant(String name, Set<Invariant> expected, LongConsumer simulation, List<Edit> edits) {
    /** The search does not begin at a recorded seed, because each change of the product gives every seed another run. */
    private static final int SEEDS_MAX = 250;

    /**
     * Replaces every occurrence of a text, whatever its whitespace.
     *
     * @param type the path of the class below {@code io/kagami}
     */
    public record Edit(String type, String original, String replacement) {}

    public static Edit edit(String type, String original, String replacement) {
        return new Edit(type, original, replacement);
    }

    /** Runs seeds until one breaks an expected invariant. */
    void requireDetected() {
        Map<String, byte[]> mutated = MutantCompiler.compile(edits);
        List<String> others = new ArrayList<>();
        redefine(mutated, true);
        try {
            for (long seed : Seeds.range(SEEDS_MAX).toArray()) {
                try {
                    simulation.accept(seed);
                } catch (AssertionError e) {
                    String finding = e.getMessage().lines().findFirst().orElseThrow();
                    if (Violation.of(e).filter(expected::contains).isPresent()) {
                        System.out.println("FOUND " + name + " with " + finding);
                        return;
                    }
                    others.add(finding);
                }
            }
        } finally {
            redefine(mutated, false);
        }
        throw new AssertionError("No seed breaks " + expected + " when " + name + ". Other failures: " + others);
    }

    private static void redefine(Map<String, byte[]> classes, boolean mutated) {
        try {
            List<ClassDefinition> definitions = new ArrayList<>();
            for (Map.Entry<String, byte[]> each : classes.entrySet()) {
                Class<?> type = Class.forName(each.getKey(), false, Mutant.class.getClassLoader());
                definitions.add(new ClassDefinition(type, mutated ? each.getValue() : original(type)));
            }
            SimAgent.instrumentation().redefineClasses(definitions.toArray(ClassDefinition[]::new));
        } catch (ClassNotFoundException | UnmodifiableClassException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] original(Class<?> type) throws IOException {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return file.readAllBytes();
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
