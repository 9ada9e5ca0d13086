package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

/** Records that the source has removed, and what that does to a cut which another partition holds back. */
class CutGapsTest extends DamageScenarios {
    private static final long CUT_END = 2;

    /** Leaves a cut at {@link #CUT_END} that cannot advance. */
    private void mirrorWithCut(String cleanupPolicy) {
        new Target(world.source);
        new Transactions(world.source).register("bank", 7_000, 0, 2).initialize();
        world.source.create("t1", 1);
        world.configs.put("failover.consistent", "true");
        configure(cleanupPolicy);
        put("a", "b");
        world.run(10_000);
        world.source.log("t1", 0).delayMs = Integer.MAX_VALUE;
        world.source.produce(world.source.log("t1", 0));
        world.run(2_000);
        assertThat(hasCut()).isTrue();
    }

    private void put(String... keys) {
        for (String key : keys) {
            source.put(new SimpleRecord(world.source.env.wallMs(), Utils.utf8(key), new byte[40]));
        }
    }

    private boolean hasCut() {
        return health().cut().isProven();
    }

    private void trimAndCatchUp(long offset) {
        source.trim(offset);
        world.await("the records above the gap", () -> copy().end() == source.end);
        world.run(5_000);
    }

    private void assertGap(long firstOffset, long lastOffset) {
        assertThat(world.ledger())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(LedgerEntry.Kind.RETENTION_GAP, firstOffset, lastOffset));
    }

    @Test
    void aGapEndsWhereTheSourcesFirstBatchBegins() {
        simulate(1, 3, () -> {
            mirrorWithCut("delete");
            put("c", "d");
            source.appendBatch(3, 10);
            trimAndCatchUp(CUT_END + 3);

            assertGap(CUT_END, CUT_END + 1);
            assertThat(consume(0, source.end)).containsOnlyKeys(0L, 1L, 4L, 5L, 6L);
            assertThat(hasCut()).isTrue();
        });
    }

    @Test
    void nothingIsLostIfTheSourceStartsInsideTheNextBatch() {
        simulate(() -> {
            mirrorWithCut("delete");
            source.appendBatch(3, 10);
            trimAndCatchUp(CUT_END + 2);

            assertThat(world.ledger()).isEmpty();
            assertAllRecords();
            assertThat(hasCut()).isTrue();
        });
    }

    @Test
    void aTransactionWhoseMarkerIsInTheGapBlocksNoConsumer() {
        simulate(() -> {
            mirrorWithCut("delete");
            source.appendTransactional(ABORTING);
            world.run(1_000);
            source.endTransaction(ABORTING, false);
            put("c");
            trimAndCatchUp(CUT_END + 2);

            assertGap(CUT_END + 1, CUT_END + 1);
            // The cut stands still here, and readers wait for it this long.
            world.run(CutHold.READ_DELAY_MS_MAX);
            assertThat(consume(0, source.end)).containsOnlyKeys(0L, 1L, 4L);
            assertThat(hasCut()).isTrue();
        });
    }

    @Test
    void theLogIsEmptiedIfTheGapHasNoRoomForTheMarkers() {
        simulate(() -> {
            mirrorWithCut("delete");
            LongStream.of(ABORTING, COMMITTING).forEach(source::appendTransactional);
            world.run(1_000);
            source.endTransaction(ABORTING, false);
            source.endTransaction(COMMITTING, true);
            trimAndCatchUp(CUT_END + 3);

            assertThat(copy().start()).isEqualTo(CUT_END + 3);
            assertThat(hasCut()).isFalse();
        });
    }

    @Test
    void aGapBelowTheCutDiscardsIt() {
        simulate(() -> {
            mirrorWithCut("delete");
            world.kill(leader(), false);
            Harm.SHORTENED.to(batch(world.world.node(1), 0, 1));
            acceptLoss();
            put("c", "d");
            source.trim(CUT_END + 1);
            world.restartAll();
            trimAndCatchUp(CUT_END + 1);

            assertThat(TargetWorld.refusal(world.operator.stop("all", Permit.CONSISTENT)))
                    .containsOnly(StatusCode.CUT_UNPROVEN);
        });
    }

    /** The source has replaced a record of the cut with one beyond it. */
    @Test
    void aRepairWithTheSourcesCompactedBatchesDiscardsTheCut() {
        simulate(() -> {
            mirrorWithCut("compact");
            put("a", "c");
            world.await("the newer records", () -> copy().end() == source.end);
            Cleaner.compact(source, 1);
            Operator.ok(world.operator.pause("t0"));
            Harm.VALUE.to(batch(leader(), 0, 0));
            assertThat(scrub()).isZero();
            assertThat(consume(0, CUT_END)).containsOnlyKeys(1L);

            world.crash(false);
            world.run(5_000);
            assertThat(TargetWorld.refusal(world.operator.stop("all", Permit.CONSISTENT)))
                    .containsOnly(StatusCode.CUT_UNPROVEN);
        });
    }
}
