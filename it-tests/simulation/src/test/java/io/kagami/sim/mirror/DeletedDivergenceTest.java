package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.sim.source.SourceLog;
import java.util.Map;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;

/** The logs diverge in records that the destination's retention has deleted. The source's new records at those offsets must be copied. */
class DeletedDivergenceTest extends PartitionScenarios {
    @Test
    void anEmptyLogFollowsAnUncleanElection() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            electAt(4);
            ok(world.operator.resume("t0"));
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRecoverComparesAnEmptyLog() {
        simulate(() -> {
            mirrorUntilExpired();
            electAt(4);
            awaitPermanentFailure();
            append(5);
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewriteInTheSameEpochIsNotForgottenWhenRetentionEmptiesTheLog() {
        simulate(() -> {
            mirrorSixBatches();
            rewriteFrom(4);
            awaitPermanentFailure();
            awaitExpiry();
            world.restartAll();
            assertThat(Operator.errorOf(world.operator.recover("t0")))
                    .isEqualTo(MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewriteInTheSameEpochMayReachBelowTheLogStart() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            append(1);
            world.await("the batch", () -> copy().end() == 7);
            rewriteFrom(4);
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aTruncationReachesBelowTheLogStart() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            append(1);
            world.await("the batch", () -> copy().end() == 7);
            electAt(4);
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aStartCopiesTheOffsetsOfDeletedLocalRecords() {
        simulate(() -> {
            mirrorUntilExpired();
            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);
            world.await("the deletion", () -> copy().start() == 8);
            ok(world.operator.start("t0"));
            append(5);
            awaitTheNewRecords();
            assertThat(copy().start()).isEqualTo(6);
            assertLedger(tuple(Kind.FAILBACK_CUT, 6L, 7L));
        });
    }

    @Test
    void anEmptyLogFindsAnElectionThatHappenedWhileTheNodeWasDown() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            electAt(4);
            append(5);
            world.restartAll();
            ok(world.operator.resume("t0"));
            awaitTheNewRecords();
            assertLedger(tuple(Kind.TRUNCATED, 0L, 5L));
        });
    }

    @Test
    void aDivergenceInRecordsThatBothSidesDeletedIsAGap() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);
            world.await("the deletion", () -> copy().start() == 8);
            append(5);
            source.trim(7);
            ok(world.operator.start("t0"));
            awaitTheNewRecords();
            assertLedger(tuple(Kind.FAILBACK_CUT, 6L, 7L), tuple(Kind.RETENTION_GAP, 6L, 6L));
        });
    }

    @Test
    void aRewriteThatTheSourceHasPartlyDeletedIsInTheLedger() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            append(1);
            world.await("the batch", () -> copy().end() == 7);
            rewriteFrom(4);
            source.trim(6);
            awaitTheNewRecords();
            assertLedger(tuple(Kind.RETENTION_GAP, 0L, 5L), tuple(Kind.TRUNCATED, 6L, 6L));
        });
    }

    @Test
    void anEpochThatTheSourceNeverHadMayBeginBelowTheEndOfItsOlderOne() {
        simulate(() -> {
            mirrorSixBatches();
            SourceLog formerLeader = source.copy();
            world.source.elect(source);
            append(4);
            world.await("the deletion", () -> copy().start() == 10);
            world.allowTruncation("t0");

            formerLeader.appendBatch(2, 20);
            formerLeader.lead(source.leader, source.epoch + 1 - formerLeader.epoch);
            source.become(formerLeader);
            append(5);

            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aShorterEpochThatIsStillOpenHasDivergedAtAnUnknownOffset() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            source.crash(3);
            append(2);

            ok(world.operator.resume("t0"));

            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewriteOfDeletedRecordsIsFoundOnTheNextConnection() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            rewriteFrom(4);
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewriteOfTheSameLengthIsFoundAfterAPowerLoss() {
        simulate(() -> {
            mirrorUntilExpired();
            ok(world.operator.pause("t0"));
            source.crash(2);
            append(2);
            world.crash(true);
            world.operator.resume("t0");
            awaitPermanentFailure();
            assertThat(world.ledger()).isEmpty();
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewrittenBatchMaySpanTheEndOfAnEmptyLog() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            source.crash(3);
            append(2);
            source.appendBatch(3, 20);
            world.operator.resume("t0");
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aFollowerFindsARewriteOfRecordsThatItsLeaderDeleted() {
        simulate(1, 3, () -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            rewriteFrom(4);
            failOverToAnEmptyLog();
            world.operator.resume("t0");
            assertCopiedAgainFromTheSourceStart();
        });
    }

    @Test
    void aRewriteBeforeAnElectionIsCopied() {
        simulate(() -> {
            mirrorUntilExpired();
            world.allowTruncation("t0");
            ok(world.operator.pause("t0"));
            source.crash(4);
            append(2);
            world.source.elect(source);
            append(4);
            source.trim(3);
            ok(world.operator.resume("t0"));
            awaitTheNewRecords();
            assertLedger(tuple(Kind.RETENTION_GAP, 0L, 2L), tuple(Kind.TRUNCATED, 3L, 5L));
        });
    }

    @Test
    void aRewriteDuringAStopIsCopied() {
        simulate(() -> {
            mirrorSixBatches();
            ok(world.operator.stop("t0"));
            rewriteFrom(4);
            world.await("the deletion", () -> copy().start() == 7);
            source.trim(5);
            ok(world.operator.start("t0"));
            awaitTheNewRecords();
            assertLedger(
                    tuple(Kind.FAILBACK_CUT, 6L, 6L),
                    tuple(Kind.RETENTION_GAP, 0L, 4L),
                    tuple(Kind.FAILBACK_CUT, 5L, 5L));
        });
    }

    @Test
    void aRefusedDivergenceThatTheSourceHasDeletedIsInTheLedger() {
        simulate(() -> {
            mirrorSixBatches();
            rewriteFrom(4);
            awaitPermanentFailure();
            awaitExpiry();
            source.trim(7);
            ok(world.operator.recover("t0"));
            awaitTheNewRecords();
            assertLedger(tuple(Kind.RETENTION_GAP, 0L, 5L), tuple(Kind.RETENTION_GAP, 6L, 6L));
        });
    }

    @Test
    void anEmptyLogThatEqualsTheSourceIsNotCopiedAgain() {
        simulate(1, 3, () -> {
            mirrorUntilExpired();
            failOverToAnEmptyLog();
            ok(world.operator.stop("t0"));
            ok(world.operator.start("t0"));
            append(2);
            awaitTheNewRecords();
            assertThat(copy().start()).isGreaterThanOrEqualTo(6);
            assertLedger(tuple(Kind.FAILBACK_CUT, 6L, 6L));
        });
    }

    @Test
    void aRecoverWaitsOnlyForTheIsr() {
        simulate(1, 3, () -> {
            mirror(5);
            long lastBatch = source.end;
            produce(1);
            world.awaitEqual();
            world.allowTruncation("t0");
            electAt(lastBatch);
            world.await("the truncation", () -> !world.ledger().isEmpty());
            world.awaitPhase("t0", Phase.MIRRORING);
            world.failOver("t0", 0);
            Stops.failAll(world);
            ok(world.operator.recover("t0"));
            world.awaitPhase("t0", Phase.MIRRORING);
        });
    }

    @Override
    void simulate(int seeds, int nodes, Runnable scenario) {
        settings.put("log.retention.check.interval.ms", "1000");
        super.simulate(seeds, nodes, scenario);
    }

    private void assertLedger(Tuple... entries) {
        assertThat(world.ledger())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(entries);
    }

    private void mirrorUntilExpired() {
        mirrorSixBatches();
        awaitExpiry();
    }

    private void failOverToAnEmptyLog() {
        world.run(2_000);
        world.failOver("t0", 0);
        assertThat(copy().start()).isEqualTo(6);
    }

    private void awaitExpiry() {
        world.await("the deletion", () -> copy().start() == 6);
    }

    private void rewriteFrom(long offset) {
        world.source.nodes.get(source.leader).disconnect();
        source.crash((int) (source.end - offset));
        append(4);
    }

    private void mirrorSixBatches() {
        world.source.configs.put("t0", Map.of("retention.ms", "10000"));
        create(1);
        append(6);
        world.startMirror();
        world.await("the batches", () -> copy() != null && copy().end() == 6);
    }

    private void append(int batches) {
        for (int batch = 0; batch < batches; batch++) {
            source.appendBatch(1, 20);
        }
    }

    private void electAt(long offset) {
        source.truncate(offset);
        world.source.elect(source);
    }

    private void awaitTheNewRecords() {
        world.await("the new records", () -> copy().end() == source.end);
    }

    /** Retention may delete the old records again at once. */
    private void assertCopiedAgainFromTheSourceStart() {
        world.await("the truncation", () -> !world.ledger().isEmpty());
        awaitTheNewRecords();
        assertThat(world.ledger()).extracting(LedgerEntry::firstOffset).containsExactly(source.start);
    }
}
