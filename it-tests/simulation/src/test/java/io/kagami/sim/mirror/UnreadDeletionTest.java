package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.disk.DiskCall;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The source deletes records of a partition that has ten. The syncs have their default interval, so the synced offsets are stale. */
class UnreadDeletionTest extends PartitionScenarios {
    private static final long HOUR_MS = 3_600_000;
    private static final long SETTLE_MS = 8_000;
    private static final String GROUP = "billing";

    private String topic = "t0";

    UnreadDeletionTest() {
        settings.put("mirror.metadata.refresh.interval.ms", "");
    }

    private void createTopic() {
        world.source.holes = 0;
        world.configs.put("topics.include", topic);
        world.configs.remove("groups.sync.interval.ms");
        source = world.source.create(topic, 1).partitions.get(0);
    }

    private void begin() {
        createTopic();
        fillAndMirror();
    }

    private void fillAndMirror() {
        while (source.end < 10) {
            source.appendBatch(1, 1000);
        }
        world.startMirror();
        world.awaitEqual();
        world.run(SETTLE_MS);
    }

    private void commit(String group, long offset) {
        world.source.groups.commit(group, topic, 0, offset, -1);
    }

    private void deleteBelow(long offset) {
        source.trim(offset);
        awaitStart(offset);
    }

    private void awaitStart(long offset) {
        world.await("the log start", () -> world.log(topic, 0).start() == offset);
    }

    private List<Long> salvagedOffsets() {
        return world.ledger().stream()
                .filter(entry -> entry.salvaged() != null)
                .flatMap(entry -> world.world.salvaged(entry).stream())
                .map(RecordBatch::baseOffset)
                .toList();
    }

    private void assertSalvagedBelow(long offset) {
        assertThat(world.ledger())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(LedgerEntry.Kind.UNREAD_DELETED, 0L, offset - 1));
        assertThat(salvagedOffsets())
                .isEqualTo(LongStream.range(0, offset).boxed().toList());
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "1, 7", "3, 10"})
    void aDeletionThatPassesAGroupIsSalvagedEvenBeforeItsFirstSync(int nodes, long offset) {
        simulate(1, nodes, () -> {
            begin();
            commit(GROUP, 6);
            deleteBelow(offset);
            assertSalvagedBelow(offset);

            produce(3);
            world.awaitEqual();
        });
    }

    @Test
    void aSecondDeletionAboveTheSameGroupIsSalvagedToo() {
        simulate(() -> {
            begin();
            commit(GROUP, 2);
            deleteBelow(4);
            deleteBelow(6);
            assertThat(salvagedOffsets()).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
        });
    }

    @Test
    void aDeletionThatEndsInsideTheNextBatchLeavesNoGap() {
        simulate(() -> {
            begin();
            commit(GROUP, 2);
            ok(world.operator.pause(topic));
            source.appendBatch(3, 10);
            source.trim(11);
            ok(world.operator.resume(topic));
            world.await("the batch", () -> copy().end() == 13);

            assertThat(world.ledger()).extracting(LedgerEntry::kind).containsOnly(LedgerEntry.Kind.UNREAD_DELETED);
            assertThat(salvagedOffsets())
                    .startsWith(LongStream.range(0, 10).boxed().toArray(Long[]::new));
        });
    }

    @Test
    void aPurgeUpToTheCurrentOffsetsOfTheSelectedGroupsIsSilent() {
        simulate(() -> {
            world.configs.put("groups.exclude", "debug");
            commit(GROUP, 2);
            commit("debug", 1);
            begin();
            commit(GROUP, 8);
            deleteBelow(8);
            assertThat(world.committed(GROUP, topic, 0)).isBetween(0L, 2L);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "by-key-repartition, true",
        "by-key-repartition, false",
        "KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic, true"
    })
    void onlyItsApplicationCountsForARepartitionTopic(String name, boolean committed) {
        topic = GROUP + "-" + name;
        simulate(() -> {
            commit(GROUP, 2);
            commit("debug", 1);
            begin();
            source.trim(8);
            world.run(1_500);
            commit(GROUP, committed ? 8 : 3);
            awaitStart(8);
            assertThat(salvagedOffsets()).hasSize(committed ? 0 : 8);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 3600000, 4, 0",
        "retention.ms, 3600000, 5, 5",
        "retention.bytes, 5000, 5, 0",
        "retention.bytes, 5000, 6, 6"
    })
    void retentionIsSilentAlthoughItPassesAGroup(String key, String value, long offset, int salvaged) {
        simulate(() -> {
            createTopic();
            world.source.configs.put(topic, Map.of(key, value));
            while (source.end < 4) {
                source.appendAt(world.source.env.wallMs() - 2 * HOUR_MS);
            }
            commit(GROUP, 1);
            fillAndMirror();
            deleteBelow(offset);
            assertThat(salvagedOffsets()).hasSize(salvaged);
        });
    }

    @Test
    void aGroupThatTheSourceHasDeletedCountsOnce() {
        simulate(() -> {
            commit(GROUP, 2);
            begin();
            world.source.groups.committed.clear();
            deleteBelow(4);
            deleteBelow(6);
            assertSalvagedBelow(4);
        });
    }

    @Test
    void aHoldThatBeginsDuringTheSalvageKeepsTheRecords() {
        simulate(() -> {
            begin();
            source.appendTransactional(7);
            world.awaitEqual();
            commit(GROUP, 2);
            source.trim(11);
            world.run(SETTLE_MS);
            world.source.configs.put(topic, Map.of("retention.ms", "1000"));
            world.await("the hold", 70_000, () -> world.topic(topic).configs().containsKey(RetentionRules.START_HELD));
            source.endTransaction(7, true);
            world.run(SETTLE_MS);

            assertThat(salvagedOffsets()).hasSize(12);
            assertThat(copy().start()).isZero();
        });
    }

    @Test
    void aCopyThatBeginsInsideABatchReportsNoEarlierDeletion() {
        simulate(() -> {
            createTopic();
            source.appendBatch(5, 10);
            commit(GROUP, 1);
            source.trim(3);
            fillAndMirror();
            ok(world.operator.recover(topic, Permit.RECOPY));
            world.run(SETTLE_MS);

            assertThat(copy().start()).isEqualTo(3);
            assertThat(world.ledger()).extracting(LedgerEntry::kind).containsExactly(LedgerEntry.Kind.FAILBACK_CUT);
        });
    }

    @Test
    void aCompactedTopicThatARevertedPolicyHasEmptiedIsSalvagedWithoutAGroup() {
        simulate(() -> {
            createTopic();
            world.source.configs.put(topic, Map.of("cleanup.policy", "compact"));
            fillAndMirror();
            deleteBelow(10);
            assertSalvagedBelow(10);
        });
    }

    @Test
    void aMarkerIsNoUnreadRecord() {
        simulate(() -> {
            begin();
            source.appendTransactional(7);
            source.endTransaction(7, true);
            world.awaitEqual();
            commit(GROUP, 11);
            deleteBelow(12);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void theRangeHasTheLaterMarkerOfItsTransactionAlthoughTheGroupResetsMeanwhile() {
        simulate(() -> {
            begin();
            deleteBelow(9);
            source.appendTransactional(7);
            source.appendTransactional(7);
            world.awaitEqual();
            commit(GROUP, 10);
            source.trim(11);
            world.run(SETTLE_MS);
            commit(GROUP, 11);
            source.endTransaction(7, true);
            awaitStart(11);
            assertThat(salvagedOffsets()).containsExactly(9L, 10L, 12L);
        });
    }

    @Test
    void aDeniedGroupCountsWithItsSyncedOffset() {
        simulate(() -> {
            commit(GROUP, 6);
            begin();
            world.source.groups.denied.add(GROUP);
            deleteBelow(10);
            assertSalvagedBelow(10);
        });
    }

    @Test
    void aGroupThatCannotBeReadCountsAsPassed() {
        simulate(() -> {
            begin();
            commit(GROUP, 6);
            world.source.groups.loading.add(GROUP);
            source.trim(10);
            world.run(120_000);
            awaitStart(10);
            assertSalvagedBelow(10);
        });
    }

    @Test
    @Tag("full")
    void aCrashAtAnyTimeLeavesTheRecordsAndOneEntry() {
        simulate(6, 1, () -> {
            commit(GROUP, 6);
            begin();
            source.trim(10);
            world.run(world.random.nextInt(900));
            world.crash(false);
            world.run(SETTLE_MS);
            awaitStart(10);
            assertSalvagedBelow(10);
        });
    }

    @Test
    void recordsThatCannotBeSalvagedAreHeldUntilTheirDeletionIsAccepted() {
        simulate(() -> {
            begin();
            commit(GROUP, 0);
            deleteBelow(1);
            world.run(60_000); // The log start offset survives the crash only after a checkpoint.
            world.world.node(1).data().under("__mirror_kept").fail(DiskCall::changes);
            source.trim(10);
            world.run(SETTLE_MS);
            commit(GROUP, 10);
            world.crash(false);
            produce(3);
            world.world.node(1).data().repair();
            world.run(4 * SETTLE_MS);

            assertThat(copy().start()).isEqualTo(1);
            assertThat(copy().end()).isEqualTo(source.end);
            assertThat(world.ledger())
                    .last()
                    .extracting(LedgerEntry::kind, LedgerEntry::lastOffset, LedgerEntry::salvaged)
                    .containsExactly(LedgerEntry.Kind.UNREAD_DELETED, 9L, null);

            ok(world.operator.recover(topic, Permit.ACCEPT_CONFIG));
            awaitStart(10);
        });
    }

    enum Absence {
        DRILL,
        PAUSE,
        LAG
    }

    /** The source gets offsets 10 to 19 in two batches, and deletes before the mirror has them. */
    private void deleteDuring(Absence absence, long offset) {
        if (absence == Absence.DRILL) {
            ok(world.operator.stop(topic));
            world.applications.produce(topic, 0);
        } else if (absence == Absence.PAUSE) {
            ok(world.operator.pause(topic));
        }
        source.appendBatch(5, 1000);
        source.appendBatch(5, 1000);
        source.trim(offset);
        if (absence == Absence.DRILL) {
            ok(world.operator.restore(topic));
        } else if (absence == Absence.PAUSE) {
            ok(world.operator.resume(topic));
        }
        world.run(SETTLE_MS);
        awaitStart(offset);
        assertThat(world.log(topic, 0).end()).isEqualTo(20);
    }

    private List<LedgerEntry> entries(LedgerEntry.Kind kind) {
        return world.ledger().stream().filter(entry -> entry.kind() == kind).toList();
    }

    private String ranges(LedgerEntry.Kind kind) {
        return entries(kind).stream()
                .map(entry -> entry.firstOffset() + "-" + entry.lastOffset())
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "DRILL, 3, 12, 0-9 10-11, ''",
        "DRILL, 1, 20, 0-9, 10-19",
        "PAUSE, 1, 17, 0-9 15-16, 10-14",
        "LAG, 1, 12, 0-9 10-11, ''",
        "LAG, 3, 15, 0-9, 10-14"
    })
    @Tag("full")
    void aDeletionBeyondTheMirroredEndNamesAllUnreadRecords(
            Absence absence, int nodes, long offset, String unread, String lost) {
        simulate(1, nodes, () -> {
            begin();
            commit(GROUP, 6);
            deleteDuring(absence, offset);

            assertThat(ranges(LedgerEntry.Kind.UNREAD_DELETED)).isEqualTo(unread);
            assertThat(ranges(LedgerEntry.Kind.RETENTION_GAP)).isEqualTo(lost);
            LedgerEntry first = entries(LedgerEntry.Kind.UNREAD_DELETED).get(0);
            assertThat(first.action()).contains(GROUP).containsPattern("\\b6\\b");
            assertThat(world.world.salvaged(first))
                    .extracting(RecordBatch::baseOffset)
                    .isEqualTo(LongStream.range(0, 10).boxed().toList());
            assertThat(entries(LedgerEntry.Kind.RETENTION_GAP))
                    .allMatch(gap -> first.salvaged().equals(gap.salvaged()));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "billing-by-key-repartition, retention.ms, -1, 15, ''",
        "t0, retention.ms, -1, 15, ''",
        "t0, retention.ms, 5000, 6, ''",
        "t0, retention.bytes, 5000, 6, ''",
        "t0, retention.bytes, 9000, 6, 0-9"
    })
    @Tag("full")
    void aPurgeOrRetentionDuringADrillIsOnlyAGap(String name, String key, String value, long committed, String unread) {
        topic = name;
        simulate(() -> {
            world.source.configs.put(topic, Map.of(key, value));
            commit(GROUP, 2);
            begin();
            commit(GROUP, committed);
            deleteDuring(Absence.DRILL, 15);
            assertThat(ranges(LedgerEntry.Kind.UNREAD_DELETED)).isEqualTo(unread);
            assertThat(ranges(LedgerEntry.Kind.RETENTION_GAP)).isEqualTo("10-14");
        });
    }

    @ParameterizedTest
    @CsvSource({
        "billing-by-key-repartition, LAG, 15, false",
        "billing-by-key-repartition, PAUSE, 15, false",
        "billing-by-key-repartition, LAG, 14, true",
        "other-by-key-repartition, LAG, 15, true",
        "t0, LAG, 15, true"
    })
    void aGapNeedsNoDecisionIfKafkaStreamsHasPurgedWhatItHadRead(
            String name, Absence absence, long committed, boolean loss) {
        topic = name;
        simulate(() -> {
            commit(GROUP, 2);
            begin();
            commit(GROUP, committed);
            deleteDuring(absence, 15);
            assertThat(ranges(LedgerEntry.Kind.RETENTION_GAP)).isEqualTo("10-14");
            assertThat(world.ledger().stream().anyMatch(LedgerEntry::needsDecision))
                    .isEqualTo(loss);
            assertThat(world.operator.kept(topic).items())
                    .extracting(KeptItem::cause)
                    .isEqualTo(loss ? List.of(KeptItem.Cause.BEFORE_GAP) : List.of());
        });
    }

    @Test
    void aPurgeOfKafkaStreamsNeedsNoDecisionBesideACutEither() {
        topic = GROUP + "-by-key-repartition";
        simulate(() -> {
            world.configs.put("failover.consistent", "true");
            commit(GROUP, 2);
            begin();
            commit(GROUP, 15);
            deleteDuring(Absence.LAG, 15);
            assertThat(world.ledger()).singleElement().satisfies(gap -> {
                assertThat(gap.groups()).containsOnlyKeys(GROUP);
                assertThat(gap.needsDecision()).isFalse();
            });
        });
    }

    @Test
    void theRecopyOfARestoreNamesUnreadRecords() {
        simulate(() -> {
            world.source.configs.put(topic, Map.of("cleanup.policy", "compact,delete"));
            begin();
            commit(GROUP, 6);
            deleteDuring(Absence.DRILL, 8);
            assertThat(entries(LedgerEntry.Kind.FAILBACK_CUT)).anyMatch(entry -> entry.firstOffset() == 0);
            assertThat(ranges(LedgerEntry.Kind.UNREAD_DELETED)).isEqualTo("0-7");
        });
    }
}
