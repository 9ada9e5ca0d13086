package io.kagami.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

/** The seeds of a test. {@code -Dseed} replays one, and {@code -Dseeds} with {@code -Dseeds.from} runs a range. */
public final class Seeds {
    private static final int REPLAYS = 2;

    private Seeds() {}

    /** Whether a property overrides the test's default seeds. */
    public static boolean chosen() {
        return System.getProperty("seed") != null
                || System.getProperty("seeds") != null
                || System.getProperty("seeds.from") != null;
    }

    public static LongStream range(int countByDefault) {
        long from = Long.getLong("seed", Long.getLong("seeds.from", 1));
        return LongStream.range(
                from, from + (System.getProperty("seed") != null ? 1 : Integer.getInteger("seeds", countByDefault)));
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
