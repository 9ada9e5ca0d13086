package io.kagami.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

/** The seeds of a test. {@code -Dseed} replays one, and {@code -Dseeds} with {@code -Dseeds.from} runs a range. */
public final class Seeds {
    private static final int REPLAYS = 2;
    private static final int QUICK = 2;

    private Seeds() {}

    /** Whether a property overrides the test's default seeds. */
    public static boolean chosen() {
        return System.getProperty("seed") != null
                || System.getProperty("seeds") != null
                || System.getProperty("seeds.from") != null;
    }

    public static LongStream range(int countByDefault) {
        long from = Long.getLong("seed", Long.getLong("seeds.from", 1));
        return LongStream.iterate(from, seed -> seed + Long.getLong("seeds.step", 1))
                .limit(System.getProperty("seed") != null ? 1 : Integer.getInteger("seeds", countByDefault));
    }

    /** The quick tier's share of a swarm whose test is in the full tier. Chosen seeds are left to that test. */
    public static void first(LongConsumer run) {
        first(QUICK, run);
    }

    public static void first(int count, LongConsumer run) {
        if (!chosen()) {
            forEach(count, run);
        }
    }

    /** One seed of a swarm. It reports each outcome that it reaches, and returns a hash of all events and disks. */
    public interface Swarm<O> {
        long run(long seed, Consumer<O> reached);
    }

    /**
     * Runs the seeds of a swarm. The default ones must also replay, and are followed by more until each outcome has been reached, because a
     * change of the product gives every seed another run.
     */
    public static <O extends Enum<O>> void explore(int countByDefault, int countMax, Class<O> type, Swarm<O> swarm) {
        Map<O, Integer> outcomes = new EnumMap<>(type);
        List<Long> hashes = new ArrayList<>();
        LongConsumer run = seed -> hashes.add(swarm.run(seed, outcome -> outcomes.merge(outcome, 1, Integer::sum)));
        try {
            forEach(countByDefault, run);
            if (!chosen()) {
                requireReplay(hashes, seed -> swarm.run(seed, outcome -> {}));
                O[] all = type.getEnumConstants();
                for (int seed = countByDefault + 1; seed <= countMax && outcomes.size() < all.length; seed++) {
                    run.accept(seed);
                }
                assertThat(outcomes).containsOnlyKeys(all);
            }
        } finally {
            System.out.println(hashes.size() + " seeds passed with " + outcomes);
        }
    }

    /** Runs the first seeds again, after others have left their static state behind, and compares the hashes of the runs. */
    public static void requireReplay(List<Long> hashes, LongUnaryOperator run) {
        assertThat(range(REPLAYS).map(run).boxed())
                .as("A seed determines all events and disks")
                .doesNotHaveDuplicates()
                .isEqualTo(hashes.subList(0, REPLAYS));
    }

    /** Runs all seeds even if some fail, prints each failure, and throws the first. */
    public static void forEach(int countByDefault, LongConsumer run) {
        List<AssertionError> failures = new ArrayList<>();
        range(countByDefault).forEach(seed -> {
            try {
                run.accept(seed);
                if (chosen()) {
                    System.out.println("PASSED -Dseed=" + seed);
                }
            } catch (AssertionError e) {
                System.out.print("FAILED ");
                e.printStackTrace(System.out);
                failures.add(e);
            }
        });
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }
}
