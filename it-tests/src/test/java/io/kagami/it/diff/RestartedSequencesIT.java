package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.FullTier;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * After a crash Kagami knows what Apache Kafka 4.4 knows then: sequences as in {@link RandomSequencesIT}, with a restart in the midst of them.
 * {@code -Drestarts=N} does it more often, with new sequences, {@code -Drestarts.seed=N} begins there.
 */
@FullTier
class RestartedSequencesIT {
    private static final int TOGETHER = 60;
    /** So many at once are slow, and Kafka may not have followed a change yet; what counts shows itself again. */
    private static final int TIMES = 3;

    private static final int ROUNDS = Integer.getInteger("restarts", 1);
    private static final long FIRST = Long.getLong("restarts.seed", 1);

    @Test
    void everySequenceGoesOnInTheSameWay() throws Exception {
        try (BothBrokers brokers = new BothBrokers("restarted-sequences", RandomSequencesIT.CONFIG)) {
            RandomSequences sequences = new RandomSequences(brokers.kafkaPort(), brokers.kagamiPort());
            int differences = 0;
            for (int round = 0; round < ROUNDS; round++) {
                long first = FIRST + (long) round * TOGETHER;
                List<Long> seeds =
                        LongStream.range(first, first + TOGETHER).boxed().toList();
                Map<Long, String> found = Map.of();
                for (int time = 0; time < TIMES && !seeds.isEmpty(); time++) {
                    found = sequences.acrossRestart(seeds, time, brokers::killAndStart);
                    seeds = List.copyOf(found.keySet());
                }
                found.values().forEach(Announce::say);
                differences += found.size();
            }
            assertThat(differences).isZero();
        }
    }
}
