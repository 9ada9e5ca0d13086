package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorError;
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
            world.await("the truncation", () -> copy().end() < 6);
            assertCopiedFrom(4);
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
            assertCopiedFrom(4);
            assertThat(world.ledger()).extracting(LedgerEntry::firstOffset).containsExactly(4L);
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
            assertCopiedFrom(4);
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
            assertCopiedFrom(6);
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
            world.await("the new records", () -> copy().end() == source.end);
            assertLedger(tuple(Kind.TRUNCATED, 4L, 5L));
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
            world.await("the new records", () -> copy().end() == source.end);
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
            world.await("the new records", () -> copy().end() == source.end);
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
    void aRecoverWaitsOnlyForTheIsr() {
        simulate(1, 3, () -> {
            mirror(6);
            world.allowTruncation("t0");
            electAt(source.end - 1);
            world.await("the truncation", () -> !world.ledger().isEmpty());
            world.awaitPhase("t0", Phase.MIRRORING);
            world.failOver("t0", 0);
            Stops.failAll(world);
            ok(world.operator.recover("t0"));
            world.awaitPhase("t0", Phase.MIRRORING);
        });
    }

    @Override
    void simulate(Runnable scenario) {
        settings.put("log.retention.check.interval.ms", "1000");
        super.simulate(scenario);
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

    private void assertCopiedFrom(long offset) {
        append(5);
        world.await("the new records", () -> copy().end() == source.end);
        assertThat(copy().start()).isEqualTo(offset);
    }

    /** Retention may delete the old records again at once. */
    private void assertCopiedAgainFromTheSourceStart() {
        world.await("the new records", () -> copy().end() == source.end);
        assertThat(world.ledger()).extracting(LedgerEntry::firstOffset).containsExactly(source.start);
    }
}
