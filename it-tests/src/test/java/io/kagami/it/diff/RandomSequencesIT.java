package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.FullTier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Kagami answers what Apache Kafka 4.4 answers, whatever clients do one after the other. The sequences are the same in every run;
 * {@code -Dsequences.seconds=600} tries new ones for that long, {@code -Dsequences.seed=N} runs one, or begins there. {@code -Ddiff.ports=KAFKA,KAGAMI} takes
 * brokers that run already.
 */
@FullTier
class RandomSequencesIT {
    /** Of both brokers. */
    static final Map<String, String> CONFIG = Map.of(
            "log.retention.ms", "-1",
            "group.initial.rebalance.delay.ms", "0",
            "group.consumer.assignment.interval.ms", "0",
            "offsets.topic.num.partitions", "4",
            "transaction.state.log.num.partitions", "4");

    private static final int WORKERS = 2;
    private static final int SEQUENCES = 100;
    /** A slow machine tries fewer. */
    private static final Duration MOST = Duration.ofSeconds(30);

    private static final Long SEED = Long.getLong("sequences.seed");
    private static final Long SECONDS = Long.getLong("sequences.seconds");

    @Test
    void everySequenceHasTheSameAnswers() throws Exception {
        try (BothBrokers brokers = new BothBrokers("random-sequences", CONFIG)) {
            compare(brokers.kafkaPort(), brokers.kagamiPort());
        }
    }

    private static void compare(int kafkaPort, int kagamiPort) throws Exception {
        RandomSequences sequences = new RandomSequences(kafkaPort, kagamiPort);
        long first = SEED != null ? SEED : SECONDS != null ? System.nanoTime() : 1;
        long last = SECONDS != null ? Long.MAX_VALUE : SEED != null ? SEED : SEQUENCES;
        long end = System.nanoTime() + (SECONDS == null ? MOST : Duration.ofSeconds(SECONDS)).toNanos();
        Announce.say("random sequences: first seed " + first + " (begin there with -Dsequences.seed=" + first + ")");
        AtomicLong next = new AtomicLong(first);
        AtomicInteger done = new AtomicInteger();
        ExecutorService workers = Executors.newFixedThreadPool(WORKERS);
        try {
            List<Future<List<String>>> all = new ArrayList<>();
            for (int i = 0; i < WORKERS; i++) {
                all.add(workers.submit(() -> {
                    List<String> differences = new ArrayList<>();
                    for (long seed = next.getAndIncrement();
                            seed <= last && System.nanoTime() < end;
                            seed = next.getAndIncrement()) {
                        sequences.difference(seed).ifPresent(difference -> {
                            Announce.say(difference);
                            differences.add(difference);
                        });
                        done.incrementAndGet();
                    }
                    return differences;
                }));
            }
            List<String> differences = new ArrayList<>();
            for (Future<List<String>> each : all) {
                differences.addAll(each.get());
            }
            Announce.say("random sequences: " + done + " tried");
            assertThat(differences).isEmpty();
        } finally {
            workers.shutdownNow();
        }
    }
}
