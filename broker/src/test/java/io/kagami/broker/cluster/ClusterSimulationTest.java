package io.kagami.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.kagami.broker.cluster.ReplicationAuditor.Occurrence;
import io.kagami.broker.cluster.SimCluster.Fault;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Runs {@link SimCluster}. {@code -Dseed} replays one seed, and {@code -Dseeds} with {@code -Dseeds.from} runs more. */
class ClusterSimulationTest {
    private static final int SEEDS = 200;
    private static final List<String> NOISY = List.of("io.microraft", "io.kagami.raft");

    @BeforeAll
    static void silenceRaft() {
        NOISY.forEach(name -> ((Logger) LoggerFactory.getLogger(name)).setLevel(Level.OFF));
    }

    @AfterAll
    static void restoreLogging() {
        NOISY.forEach(name -> ((Logger) LoggerFactory.getLogger(name)).setLevel(null));
    }

    private static Set<Occurrence> run(long seed, Fault planted) {
        try {
            SimCluster cluster = new SimCluster(seed, planted);
            cluster.run();
            return cluster.auditor.occurred;
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("-Dseed=" + seed + ": " + e.getMessage(), e);
        }
    }

    @Test
    void noCommittedRecordIsLostAndTheClusterHeals() {
        long from = Long.getLong("seed", Long.getLong("seeds.from", 1));
        long count = System.getProperty("seed") != null ? 1 : Integer.getInteger("seeds", SEEDS);
        Map<Occurrence, Integer> seedsWith = new EnumMap<>(Occurrence.class);
        LongStream.range(from, from + count)
                .forEach(seed -> run(seed, null).forEach(occurrence -> seedsWith.merge(occurrence, 1, Integer::sum)));
        System.out.println("Of " + count + " seeds from " + from + ": " + seedsWith);
        if (count >= SEEDS) {
            assertThat(seedsWith).containsOnlyKeys(Occurrence.values());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "ACKNOWLEDGE_BEFORE_APPEND, too few copies",
        "HIGH_WATERMARK_BELOW_MIN_ISR, too few copies",
        "NO_TRUNCATION, committed",
        "POWER_LOSS_COUNTS_AS_CLEAN, committed",
        "OLDER_COPY_COUNTS_AS_CURRENT, committed",
        "NO_POINT_AFTER_ELECTION, committed",
        "NO_POINT_AT_START, committed",
        "REPORT_BEFORE_TRUNCATION, committed",
        "REPORT_BEFORE_FLUSH, committed",
        "RECREATED_TOPIC_KEEPS_LOG, committed",
        "RELEASE_BEFORE_RESET_IS_COMMITTED, before the reset"
    })
    void aPlantedFaultIsDetected(Fault planted, String finding) {
        assertThatThrownBy(() -> LongStream.rangeClosed(1, SEEDS).forEach(seed -> run(seed, planted)))
                .hasMessageContaining(finding);
    }
}
