package io.kagami.broker.partition.api.fetch;

import static io.kagami.broker.partition.api.fetch.CompactedReplicas.DELETE_RETENTION_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.core.CompactionGuard;
import io.kagami.log.LogView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever the cleaners remove while a replica is behind, it ends with the same visible records as the others. */
class CompactedReplicationTest {
    private static final String FILLER = "x".repeat(CompactedReplicas.SEGMENT_BYTES / 2);
    private static final Map<String, String> ONLY_FILLER = Map.of("filler", FILLER);
    private static final long LONG_AWAY_MS = CompactionGuard.HOLD_MAX_MS + 1;

    @TempDir
    Path root;

    private CompactedReplicas site;

    @BeforeEach
    void open() {
        site = new CompactedReplicas(root);
    }

    @AfterEach
    void close() {
        site.close();
    }

    /** Runs enough rounds to remove a transaction's records, to set its marker's delete horizon, and to remove the marker. */
    private void cleanThoroughly(int... nodes) {
        for (int round = 0; round < 4; round++) {
            site.put("filler", FILLER);
            site.put("filler", FILLER);
            site.pass(DELETE_RETENTION_MS + 1);
            for (int id : nodes) {
                if (id != site.leader()) {
                    site.catchUp(id);
                }
                site.clean(id, () -> {});
            }
        }
    }

    /** Node 2 has the value of a key and never receives its tombstone, which the given nodes remove. */
    private void missTombstone(int... cleaning) {
        site.put("deleted", "old");
        site.catchUp(2);
        site.pass(LONG_AWAY_MS);
        site.put("deleted", null);
        cleanThoroughly(cleaning);
    }

    private void assertCatchesUpTo(int id, Map<String, String> expected) {
        if (id != site.leader()) {
            site.catchUp(id);
        }
        LogView view = site.replica(id).view();
        assertThat(view.lastStableOffset()).as("last stable offset of %d", id).isEqualTo(view.endOffset());
        assertThat(site.visible(id)).as("records of %d", id).isEqualTo(expected);
    }

    @Test
    void aDeletedKeyDoesNotReturnAndTheAbsentReplicaDoesNotHoldTheTombstone() {
        missTombstone(0);
        assertThat(site.replica(0).view().removals().endOffset()).isEqualTo(2);
        assertCatchesUpTo(2, ONLY_FILLER);
        assertThat(site.copies()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissedAbortMarkerNeitherCommitsTheRecordNorBlocksTheLastStableOffset(boolean producerContinues) {
        site.put(7, "aborted", "poison");
        site.catchUp(2);
        site.pass(LONG_AWAY_MS);
        site.end(7, false);
        // The cleaner keeps a producer's last batch, and with it the marker, until the producer expires.
        site.put(7, "filler", FILLER);
        site.end(7, producerContinues);
        cleanThoroughly(0);
        assertCatchesUpTo(2, ONLY_FILLER);
        assertThat(site.copies()).isOne();
    }

    @Test
    void aReplicaThatMissedOnlyValuesKeepsItsLog() {
        site.put("key", "old");
        site.catchUp(2);
        site.pass(LONG_AWAY_MS);
        site.put("key", "new");
        cleanThoroughly(0);
        assertCatchesUpTo(2, Map.of("key", "new", "filler", FILLER));
        assertThat(site.copies()).isZero();
    }

    @Test
    void aShortAbsenceDelaysTheRemovalInsteadOfCostingACopy() {
        site.put("deleted", "old");
        site.catchUp(2);
        site.put("deleted", null);
        cleanThoroughly(0);
        assertCatchesUpTo(2, ONLY_FILLER);
        assertThat(site.copies()).isZero();
        cleanThoroughly(0);
        assertThat(site.replica(0).view().removals().endOffset()).isEqualTo(2);
    }

    @Test
    void aFollowerThatCleanedKnowsItAfterARestartAndAnElection() {
        missTombstone(1);
        site.restart(1);
        site.elect(1);
        assertCatchesUpTo(2, ONLY_FILLER);
    }

    @Test
    void aLeaderThatOnlyCopiedACleanedLogKnowsWhatThatLogLacked() {
        missTombstone(0);
        site.catchUp(1);
        site.restart(1);
        site.elect(1);
        assertCatchesUpTo(2, ONLY_FILLER);
    }

    @Test
    void aLogThatAnEarlierVersionCleanedCountsAsLackingEverythingBelowItsCleanerOffset() {
        missTombstone(0);
        site.restart(0, () -> Files.delete(site.directory(0).resolve("t-0/removed-offset-checkpoint")));
        assertCatchesUpTo(2, ONLY_FILLER);
    }

    @Test
    void aMemberOfTheIsrLeavesItBeforeItsLogIsDiscarded() {
        missTombstone(0);
        site.isr(0, 2);
        assertThat(site.fetch(2, 1)).isEqualTo(Errors.REPLICA_NOT_AVAILABLE);
        assertThat(site.replica(2).view().endOffset()).isOne();
        site.isr(0);
        assertCatchesUpTo(2, ONLY_FILLER);
    }

    /** Node 2 begins a copy of a log that has lost a tombstone at offset 12, and gets the value at offset 0, which is deleted afterwards. */
    private void beginSlowCopy() {
        site.put("early", "value");
        for (int i = 0; i < 11; i++) {
            site.put("deleted", "old");
        }
        site.put("deleted", null);
        cleanThoroughly(0, 1);
        site.fetch(2, 1);
        assertThat(site.visible(2)).containsOnlyKeys("early");
        site.put("early", null);
    }

    @Test
    void aSlowCopyFinishesWhileTheLeaderCleans() {
        beginSlowCopy();
        for (int i = 0; i < 3; i++) {
            cleanThoroughly(0, 1);
            site.fetch(2, 1);
        }
        assertCatchesUpTo(2, ONLY_FILLER);
        assertThat(site.copies()).isZero();
    }

    @Test
    void aCopyStartsAgainUnderALeaderThatHasCleanedFurther() {
        beginSlowCopy();
        cleanThoroughly(1);
        site.elect(1);
        assertCatchesUpTo(2, ONLY_FILLER);
        assertThat(site.copies()).isOne();
    }

    @Test
    void aCopyThatStalledStartsAgain() {
        beginSlowCopy();
        site.pass(LONG_AWAY_MS);
        cleanThoroughly(0);
        assertCatchesUpTo(2, ONLY_FILLER);
    }

    @Test
    void afterAnUncleanElectionAFollowerRegainsWhatItHadCompacted() {
        site.put("key", "old");
        site.catchUp(2);
        site.put("key", "new");
        cleanThoroughly(0);
        site.elect(2);
        site.put("other", "value");
        assertCatchesUpTo(0, Map.of("key", "old", "other", "value"));
    }

    static LongStream seeds() {
        Long seed = Long.getLong("seed");
        return seed == null ? LongStream.rangeClosed(1, Long.getLong("seeds", 4)) : LongStream.of(seed);
    }

    /** @param value null for a tombstone */
    private record Write(int order, String key, String value) {}

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("full")
    void replicasEndEqualWhateverHappens(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        Map<Long, List<Write>> open = new HashMap<>();
        Map<Integer, Write> committed = new TreeMap<>();
        int away = 2;
        for (int step = 0; step < 600; step++) {
            int node = random.nextInt(3);
            boolean follows = node != site.leader() && node != away;
            long producer = random.nextInt(2);
            // Old keys are written no more, so that a later value does not cover up a difference.
            Write write =
                    new Write(step, "k" + (step / 25 + random.nextInt(3)), random.nextBoolean() ? "v" + step : null);
            int action = random.nextInt(100);
            if (action < 22) {
                site.put(write.key(), write.value());
                committed.put(step, write);
            } else if (action < 34) {
                site.put(producer, write.key(), write.value());
                open.computeIfAbsent(producer, id -> new ArrayList<>()).add(write);
            } else if (action < 46) {
                end(producer, random.nextBoolean(), open, committed);
            } else if (action < 62 && follows) {
                site.fetch(node, 1 + random.nextInt(300));
            } else if (action < 70 && follows) {
                site.catchUp(node);
            } else if (action >= 70 && action < 90 && node != away) {
                site.pass(random.nextInt(4) == 0 ? LONG_AWAY_MS : DELETE_RETENTION_MS);
                int copying = (site.leader() + 1 + random.nextInt(2)) % 3;
                boolean fetches = copying != away && node == site.leader() && random.nextBoolean();
                site.clean(node, fetches ? () -> site.fetch(copying, 1) : () -> {});
            } else if (action >= 90 && action < 94 && follows) {
                site.catchUp(node);
                site.elect(node);
            } else if (action == 94) {
                site.restart(node);
            } else if (action == 95 && node != site.leader()) {
                site.loseTail(node);
            } else if (action == 96 && follows) {
                site.loseDisk(node);
            } else if (action > 97 && node != site.leader()) {
                away = node;
            }
        }
        List.copyOf(open.keySet()).forEach(producer -> end(producer, false, open, committed));
        Map<String, String> expected = new TreeMap<>();
        committed.values().forEach(write -> expected.compute(write.key(), (key, old) -> write.value()));
        for (int id = 0; id < 3; id++) {
            assertCatchesUpTo(id, expected);
        }
    }

    private void end(long producer, boolean commit, Map<Long, List<Write>> open, Map<Integer, Write> committed) {
        List<Write> writes = open.remove(producer);
        if (writes != null) {
            site.end(producer, commit);
            writes.stream().filter(write -> commit).forEach(write -> committed.put(write.order(), write));
        }
    }
}
