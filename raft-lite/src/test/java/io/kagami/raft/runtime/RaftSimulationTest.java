package io.kagami.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.CrashDisk;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs a {@link Scenario} for each of {@code -Dseeds} seeds from {@code -Dseed} on. {@code -Dtrace=true} prints every message and fault. */
class RaftSimulationTest {
    private static final int SEEDS = 200;
    private static final int QUICK_SEEDS = 10;
    private static final int SEEDS_FOR_PLANTED_FAULT_MAX = 500;

    static Map<String, Integer> run(long seed) {
        try (SwallowedFailures swallowed = new SwallowedFailures()) {
            try {
                return new Scenario(seed, UnaryOperator.identity()).run();
            } finally {
                swallowed.check();
            }
        } catch (AssertionError | CrashDisk.PowerLoss | RuntimeException e) {
            throw new AssertionError("replay with -Dseed=" + seed, e);
        }
    }

    /** The first violation whose message contains the text; empty if no seed shows one. */
    private static String find(LateFlushStore.Late late, String text) {
        for (long seed = 1; seed <= SEEDS_FOR_PLANTED_FAULT_MAX; seed++) {
            try {
                new Scenario(seed, store -> new LateFlushStore(store, late)).run();
            } catch (History.Violation violation) {
                System.out.println("late " + late + ", seed " + seed + ": " + violation.getMessage());
                if (violation.getMessage().contains(text)) {
                    return violation.getMessage();
                }
            }
        }
        return "";
    }

    @Test
    void theFirstSeedsPass() {
        Long replayed = Long.getLong("seed");
        (replayed == null ? LongStream.rangeClosed(1, QUICK_SEEDS) : LongStream.of(replayed))
                .forEach(seed -> run(seed));
    }

    @Test
    @Tag("full")
    void aGroupIsSafeUnderFaultsAndMakesProgressAfterHealing() {
        long first = Long.getLong("seed", 1);
        int seeds = Integer.getInteger("seeds", Long.getLong("seed") == null ? SEEDS : 1);
        Map<String, Integer> counts = new TreeMap<>();
        for (long seed = first; seed < first + seeds; seed++) {
            run(seed).forEach((event, count) -> counts.merge(event, count, Integer::sum));
        }
        System.out.println(seeds + " seeds from " + first + ": " + counts);
        if (seeds >= SEEDS) {
            assertThat(counts)
                    .containsKeys(
                            "later snapshot chunks for members",
                            "later snapshot chunks for observers",
                            "leaders removed",
                            "leaders rolled back",
                            "other nodes rolled back",
                            "rollbacks detected",
                            "leaderships handed over",
                            "observers wiped",
                            "power losses inside a store call",
                            "voters added",
                            "voters removed",
                            "voters wiped");
        }
    }

    @Test
    void aSeedDeterminesTheRun() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(run(seed)).isEqualTo(run(seed));
        }
    }

    @Test
    void itCatchesAVoteThatIsNotFlushed() {
        assertThat(find(LateFlushStore.Late.VOTES, "two votes")).isNotEmpty();
    }

    @Test
    void itCatchesAnAcknowledgementBeforeTheFlush() {
        assertThat(find(LateFlushStore.Late.ENTRIES, "the state differs")).isNotEmpty();
    }
}
