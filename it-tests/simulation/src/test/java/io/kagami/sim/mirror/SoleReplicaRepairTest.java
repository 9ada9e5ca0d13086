package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the source can repair a partition with one replica. What it cannot repair is named, and the rest stays readable. */
class SoleReplicaRepairTest extends DamageScenarios {
    private void onOneNode(Runnable scenario) {
        simulate(() -> {
            mirrorSegments();
            scenario.run();
        });
    }

    /** Until the recovery point is stored, a start after a crash takes missing bytes for a torn write. */
    private void awaitCheckpoint() {
        world.run(60_000);
    }

    private void failOverWithoutSource() {
        acceptLoss();
        world.source.stopAll();
        ok(world.operator.stop("all", Permit.FORCE));
    }

    private static Predicate<Notice> naming(StatusCode code, RecordBatch batch) {
        return notice(code)
                .and(notice -> notice.values().get("firstOffset").equals(Long.toString(batch.baseOffset()))
                        && notice.values().get("lastOffset").equals(Long.toString(batch.lastOffset())));
    }

    private void assertOnlyLoss(long firstOffset, long lastOffset) {
        world.await("the ledger entry", () -> !world.ledger().isEmpty());
        assertThat(world.operator.ledger())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(LedgerEntry.Kind.DAMAGED, firstOffset, lastOffset));
        NavigableMap<Long, SimpleRecord> rest = produced();
        rest.subMap(firstOffset, lastOffset + 1).clear();
        acknowledgeLosses();
        assertThat(consume(0, source.end)).isEqualTo(rest);
    }

    @Test
    void damageThatPassesForATornWriteIsSavedAndIsNoLoss() {
        onOneNode(() -> {
            produce(2);
            world.awaitEqual();
            Node node = leader();
            node.kill();
            // The auditor expects no truncation after a kill, so the scenario compares what a consumer gets.
            world.auditor.waive(Invariant.NO_UNASKED_TRUNCATION);
            Located last = batch(node, SEGMENTS, 1);
            Harm.VALUE.to(last);
            Decay.flip(last.file(), last.endPosition() - 3, 0);
            world.restartAll();
            world.awaitEqual();

            assertRepaired();
            assertThat(world.operator.check("all").findings())
                    .anyMatch(found -> found.notice().is(StatusCode.RECOVERY_SALVAGED));
            assertThat(checkErrors()).noneMatch(notice(StatusCode.RECOVERY_SALVAGED));
        });
    }

    @Test
    void theSourceRepairsSealedSegmentsAndTheTail() {
        onOneNode(() -> {
            for (Harm harm : Harm.values()) {
                harm.to(batch(leader(), SEGMENTS - 1, 8));
                harm.to(batch(leader(), 1, 5));
                assertThat(scrub()).as("after %s", harm).isZero();
                assertRepaired();
            }
            produce(2);
            world.awaitEqual();
            assertRepaired();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theSourceRepairsWhatDecayedBeforeAStart(boolean crashed) {
        onOneNode(() -> {
            awaitCheckpoint();
            Node node = leader();
            for (Harm harm : Harm.values()) {
                for (int segment : List.of(0, 1, SEGMENTS - 1)) {
                    if (crashed) {
                        node.kill();
                    } else {
                        node.stop().join();
                    }
                    world.world.note("FAULT", harm + " in segment " + segment);
                    harm.to(batch(node, segment, 5));
                    world.restartAll();
                    scrub();
                    world.awaitEqual();
                    assertRepaired();
                }
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {".log", ""})
    @Tag("full")
    void aFirstSegmentThatIsLostWithItsMarkDoesNotPassForDeleted(String suffix) {
        onOneNode(() -> {
            awaitCheckpoint();
            Node node = leader();
            Located first = batch(node, 0, 0);
            node.kill();
            NodeFiles.of(node, T0, suffix).stream()
                    .filter(file -> file.getFileName().toString().startsWith("0".repeat(20)))
                    .forEach(Decay::remove);
            Decay.remove(first.file().resolveSibling("first-segment-0"));
            world.restartAll();
            assertRepaired();
        });
    }

    @Test
    @Tag("full")
    void damageInASegmentThatNeverRolledDoesNotPassForATornWrite() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(5);
            world.run(12 * 60_000);
            world.source.stopAll();
            Located lost = batch(leader(), 0, 1);
            leader().kill();
            Harm.VALUE.to(lost);
            world.restartAll();
            failOverWithoutSource();
            assertOnlyLoss(lost.batch().baseOffset(), lost.batch().lastOffset());
        });
    }

    @Test
    void damageAboveTheRecoveryPointLosesOnlyItsBatch() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(5);
            world.source.stopAll();
            Located lost = batch(leader(), 0, 1);
            leader().kill();
            Harm.VALUE.to(lost);
            world.restartAll();
            failOverWithoutSource();
            assertOnlyLoss(lost.batch().baseOffset(), lost.batch().lastOffset());
        });
    }

    @Test
    void aLostSoleSegmentIsRepairedAlthoughTheLogStartsWithinABatch() {
        simulate(() -> {
            configure("delete");
            source.appendBatch(3, 10);
            world.awaitEqual();
            source.trim(1);
            world.awaitEqual();
            assertThat(scrub()).isZero();
            Node node = leader();
            node.stop().join();
            NodeFiles.of(node, T0, ".log").forEach(Decay::remove);
            world.restartAll();
            assertThat(consume(1, source.end)).isEqualTo(produced().tailMap(1L));
            assertThat(scrub()).isZero();
        });
    }

    @Test
    void aRangeThatTheSourceHasDeletedIsNamedAndSkipped() {
        simulate(() -> {
            world.configs.put("topic.properties.exclude", "retention.ms");
            mirrorSegments();
            world.setTopicConfig("t0", "retention.ms", "-1");
            source.trim(batch(leader(), 2, 0).batch().baseOffset());
            Located lost = batch(leader(), 1, 1);
            Harm.VALUE.to(lost);

            assertThat(scrub()).isOne();

            for (int starts = 0; starts < 2; starts++) {
                assertThat(checkErrors()).anyMatch(naming(StatusCode.DAMAGE_LOST, lost.batch()));
                world.crash();
                produce(1);
                world.await("the next batch", () -> copy().end() == source.end);
            }
            assertOnlyLoss(lost.batch().baseOffset(), lost.batch().lastOffset());
        });
    }

    @Test
    void theEmptyResponsesOfAQuotaAreNoLoss() {
        simulate(() -> {
            configure("delete");
            produce(3);
            endSegment();
            produce(1);
            world.awaitEqual();
            world.source.throttleMs = 500;
            world.source.emptied = 1;
            Harm.VALUE.to(batch(leader(), 0, 1));

            assertThat(scrub()).isOne();
            assertThat(leader().repairs().damage())
                    .singleElement()
                    .matches(damage -> damage.range().isPending());

            world.source.env.after(2_000, () -> world.source.throttleMs = 0);
            assertThat(scrub()).isZero();
            assertRepaired();
        });
    }

    @Test
    void aRangeIsPendingUntilTheSourceReturnsAlsoWithoutItsCheckpoint() {
        onOneNode(() -> {
            world.source.stopAll();
            Located pending = batch(leader(), 1, 1);
            Harm.VALUE.to(pending);
            assertThat(scrub()).isOne();
            Decay.remove(pending.file().resolveSibling("damage-checkpoint"));
            // A power failure could take the copy too.
            world.crash(false);

            poll(
                    "the finding",
                    () -> checkErrors().stream().anyMatch(naming(StatusCode.DAMAGE_PENDING, pending.batch())));
            long start = pending.batch().baseOffset();
            long end = pending.batch().nextOffset();
            assertThat(consume(0, start)).isEqualTo(produced().headMap(start));
            assertThat(consume(end, source.end)).isEqualTo(produced().tailMap(end));
            assertThatExceptionOfType(RequestFailed.class)
                    .isThrownBy(() -> world.applications.records.consume(T0, 0, source.end))
                    .matches(failure -> failure.error() == Errors.KAFKA_STORAGE_ERROR);

            world.source.startAll();
            poll("a passed check", () -> checkErrors().isEmpty());
            assertRepaired();
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "3, 8"})
    void aFailoverWithoutTheSourceGivesUpAPendingRange(int segment, int index) {
        onOneNode(() -> {
            world.source.stopAll();
            Located lost = batch(leader(), segment, index);
            Harm.VALUE.to(lost);
            assertThat(scrub()).isOne();

            failOverWithoutSource();

            assertOnlyLoss(lost.batch().baseOffset(), lost.batch().lastOffset());
            assertThat(world.applications.produce("t0", 0)).isGreaterThanOrEqualTo(source.end);
        });
    }

    /** The transaction index still knows the outcome, and the producer's later transactions keep theirs. */
    @ParameterizedTest
    @ValueSource(ints = {5, 6})
    void aLostMarkerChangesNoOutcome(int index) {
        onOneNode(() -> {
            failOverWithoutSource();
            Located marker = batch(leader(), 1, index);
            Harm.VALUE.to(marker);
            scrub();
            assertOnlyLoss(marker.batch().baseOffset(), marker.batch().lastOffset());
            world.crash();
            assertAllRecords();
        });
    }

    @Test
    void transactionsOfUnknownOutcomeAreHiddenAndNamed() {
        onOneNode(() -> {
            failOverWithoutSource();
            Node node = leader();
            long firstOpen = batch(node, 1, 2).batch().baseOffset();
            long committed = batch(node, 1, 3).batch().baseOffset();
            long end = batch(node, 2, 0).batch().baseOffset();
            Located marker = batch(node, 1, 5);
            node.stop().join();
            Harm.SHORTENED.to(marker);
            Decay.remove(NodeFiles.of(node, T0, ".txnindex").get(1));
            world.restartAll();

            world.await("the ledger entry", () -> !world.ledger().isEmpty());
            assertThat(world.ledger())
                    .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(firstOpen, end - 1));
            NavigableMap<Long, SimpleRecord> rest = produced();
            rest.subMap(marker.batch().baseOffset(), end).clear();
            rest.remove(committed);
            acknowledgeLosses();
            assertThat(consume(0, source.end)).isEqualTo(rest);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aCrashDuringARepairLosesNothing(boolean losePower) {
        CrashPoint.sweep((started, crash) -> {
            world = started;
            mirrorSegments();
            awaitCheckpoint();
            Node node = leader();
            Harm.VALUE.to(batch(node, 1, 5));
            crash.during(this::assertAllRecords, () -> node.repairs().totals().repairedSegments() > 0, losePower);
            scrub();
            assertRepaired();
        });
    }
}
