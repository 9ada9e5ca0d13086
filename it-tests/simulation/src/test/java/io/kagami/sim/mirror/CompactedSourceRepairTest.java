package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source has compacted away records that this cluster still needs, and then the batch at offset 4 decays. */
class CompactedSourceRepairTest extends DamageScenarios {
    private boolean topicIds = true;

    @Override
    void create(int partitions) {
        if (topicIds) {
            super.create(partitions);
        } else {
            world.source.fetchVersion = 12;
            source = world.source
                    .create("t0", partitions, Uuid.ZERO_UUID)
                    .partitions
                    .get(0);
        }
    }

    private void mirrorKeys(String cleanupPolicy) {
        configure(cleanupPolicy);
        put("a", "b", "c");
        endSegment();
        put("d", "e", "f");
        endSegment();
        assertThat(scrub()).isZero();
        acceptLoss();
    }

    private void put(String... keys) {
        for (String key : keys) {
            source.put(new SimpleRecord(world.source.env.wallMs(), Utils.utf8(key), new byte[40]));
        }
    }

    private void overwrite(boolean mirrored) {
        if (!mirrored) {
            Operator.ok(world.operator.pause("t0"));
        }
        put("a", "b", "d", "e", "g");
        if (mirrored) {
            world.awaitEqual();
        }
        Cleaner.compact(source, 1);
    }

    private void assertOnlyTheDamagedBatchIsLost() {
        world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 1)));
        for (int pass = 0; pass < 2; pass++) {
            assertThat(scrub()).isOne();
            world.await(
                    "the ledger entry",
                    () -> world.ledger().stream().anyMatch(entry -> entry.kind() == LedgerEntry.Kind.DAMAGED));
            assertThat(consume(0, 4)).containsOnlyKeys(0L, 1L, 2L, 3L);
            assertThat(consume(5, 6)).containsOnlyKeys(5L);
            assertThat(world.ledger())
                    .filteredOn(entry -> entry.kind() != LedgerEntry.Kind.SOURCE_RECREATED)
                    .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(LedgerEntry.Kind.DAMAGED, 4L, 4L));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void aPausedTopicKeepsItsIntactRecords(int nodes) {
        simulate(1, nodes, () -> {
            mirrorKeys("compact");
            overwrite(false);
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void aTopicThatIsNotCompactedHereReportsTheSourcesGap() {
        simulate(() -> {
            mirrorKeys("delete");
            overwrite(true);
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void aRecreatedTopicIsNeitherUsedNorAwaited() {
        simulate(() -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            mirrorKeys("compact");
            create(1);
            put("u", "v", "w", "x", "y", "z");
            world.await(
                    "the failure",
                    () -> world.state("t0", 0).error() != null
                            && world.state("t0", 0).error().is(StatusCode.TOPIC_RECREATED));
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    @Tag("full")
    void replicasWithTheSameDamageDoNotWaitForEachOther() {
        simulate(1, 3, () -> {
            mirrorKeys("compact");
            overwrite(false);
            world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 2)));
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void recordsWithinThisTopicsCompactionLagStay() {
        simulate(() -> {
            world.configs.put("topic.properties.exclude", "min.compaction.lag.ms");
            mirrorKeys("compact");
            world.setTopicConfig("t0", "min.compaction.lag.ms", "3600000");
            overwrite(true);
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void aLogThatHasTheNewerRecordsLosesNothing() {
        settings.put("log.cleaner.backoff.ms", "3600000");
        simulate(() -> {
            mirrorKeys("compact");
            overwrite(true);
            Harm.VALUE.to(batch(leader(), 1, 1));

            assertThat(scrub()).isZero();
            assertThat(consume(0, source.end)).containsOnlyKeys(2L, 5L, 6L, 7L, 8L, 9L, 10L);
            assertThat(world.ledger()).isEmpty();
        });
    }

    /** Deletes the key during a pause that outlasts the tombstone. */
    private void missTombstone(String key) {
        Operator.ok(world.operator.pause("t0"));
        long offset = source.end;
        source.put(new SimpleRecord(world.source.env.wallMs(), Utils.utf8(key), null));
        put("x", "y");
        Cleaner.compact(source, 1);
        Cleaner.expire(source, offset);
        Operator.ok(world.operator.resume("t0"));
        world.awaitEqual();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anIntactValueWhoseTombstoneWasNeverMirroredStays(int nodes) {
        settings.put("log.cleaner.backoff.ms", "3600000");
        simulate(1, nodes, () -> {
            mirrorKeys("compact");
            put("e");
            missTombstone("a");
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void aDamagedValueWhoseTombstoneWasNeverMirroredIsReported() {
        settings.put("log.cleaner.backoff.ms", "3600000");
        simulate(() -> {
            mirrorKeys("compact");
            missTombstone("e");
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    void aMissedTombstoneNextToItsDamagedValueIsReported() {
        settings.put("log.cleaner.backoff.ms", "3600000");
        simulate(() -> {
            mirrorKeys("compact");
            put("g");
            world.awaitEqual();
            missTombstone("g");
            endSegment();
            Harm.VALUE.to(batch(leader(), 2, 0));

            assertThat(scrub()).isOne();
            world.await(
                    "the ledger entry",
                    () -> world.ledger().stream()
                            .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.DAMAGED && entry.firstOffset() == 6));
        });
    }

    /** The gap lies before the damage, so only the keys tell whether the first value of "a" may go. */
    @ParameterizedTest
    @ValueSource(strings = {"none", "open", "aborted", "committed"})
    void onlyACommittedRecordOfItsKeyReplacesAValue(String newer) {
        settings.put("log.cleaner.backoff.ms", "3600000");
        simulate(() -> {
            mirrorKeys("compact");
            missTombstone("a");
            endSegment();
            put("p", "q");
            endSegment();
            put("p", "r", "s");
            world.awaitEqual();
            Cleaner.compact(source, 1);
            boolean replaced = newer.equals("committed");
            if (!newer.equals("none")) {
                SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), Utils.utf8("a"), new byte[1]);
                source.put(MemoryRecords.withTransactionalRecords(
                        source.end, Compression.NONE, 1, (short) 0, 0, source.epoch, record));
                if (!newer.equals("open")) {
                    source.endTransaction(1, replaced);
                }
            }
            world.await("the newer record", () -> copy().end() == source.end);
            Harm.VALUE.to(batch(leader(), 3, 0));

            assertThat(scrub()).isEqualTo(replaced ? 0 : 1);
            assertThat(consume(0, 6).containsKey(0L)).isEqualTo(!replaced);
        });
    }

    @Test
    void aRecreatedTopicWithoutAnIdIsNotAwaited() {
        topicIds = false;
        simulate(() -> {
            mirrorKeys("compact");
            SourceLog old = source;
            create(1);
            source.epochStarts.clear();
            source.lead(old.leader, old.epoch - source.epoch);
            put("u");
            world.await(
                    "the failure",
                    () -> world.state("t0", 0).error() != null
                            && world.state("t0", 0).error().is(StatusCode.SOURCE_OFFSET_DECREASED));
            world.source.stopAll();
            assertOnlyTheDamagedBatchIsLost();
        });
    }

    @Test
    @Tag("full")
    void aReplicaThatIsDownIsAwaited() {
        simulate(1, 3, () -> {
            mirrorKeys("compact");
            overwrite(false);
            List<Node> followers = followers(T0);
            followers.get(0).stop().join();
            Harm.VALUE.to(batch(leader(), 1, 1));
            Harm.VALUE.to(batch(followers.get(1), 1, 1));
            assertThat(scrub()).isOne();

            world.restartAll();
            assertThat(consume(0, 6)).containsOnlyKeys(0L, 1L, 2L, 3L, 4L, 5L);
            assertThat(world.ledger()).isEmpty();
        });
    }
}
