package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.cut.StopKiller;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source returns after a failover, with records that the destination lacks. */
class SourceTailTest {
    private static final long ROUND_MS = 32_000;

    private MirrorWorld world;
    private Target target;

    private void simulate(int nodes, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of(), simulated -> {
            world = simulated;
            target = new Target(world.source);
            world.source.holes = 0;
            world.source.create("t0", 2);
            write(0, 5);
            write(1, 5);
            scenario.run();
        });
    }

    private SourceLog log(int partition) {
        return world.source.log("t0", partition);
    }

    private void write(int partition, int records) {
        for (int i = 0; i < records; i++) {
            log(partition).put(new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}));
        }
    }

    private void mirror() {
        world.startMirror();
        world.awaitEqual();
    }

    private void failOver(Permit... permits) {
        world.source.stopAll();
        ok(world.operator.stop("all", permits));
        world.applications.produce("t0", 0);
        world.source.startAll();
    }

    private static double gauge(Node node) {
        return node.running() ? node.mirrorGauge("source.tail.records") : 0;
    }

    private void assertTail(long records) {
        world.run(ROUND_MS);
        assertThat(world.operator.describe().health().notes())
                .isEqualTo(
                        records == 0
                                ? List.of()
                                : List.of(StatusCode.SOURCE_TAIL.of(
                                        "records", records, "topics", "t0 (" + records + ")")));
        assertThat(world.world.nodes().stream()
                        .mapToDouble(SourceTailTest::gauge)
                        .sum())
                .isEqualTo((double) records);
    }

    private List<StatusCode> checked() {
        return codes(world.operator.check("all").findings().stream()
                .map(MirrorFinding::notice)
                .filter(Objects::nonNull)
                .toList());
    }

    private Map<?, ?> salvageByCli() {
        Operator.CliResult result = world.operator.cli("mirrors", "salvage", "m", "--topics", "all", "--json");
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.json();
    }

    /** The offsets that the ledger's entries keep, in the ledger's order. */
    private List<Long> saved(int partition) {
        return saved(LedgerEntry.Kind.TAIL_SALVAGED, partition);
    }

    private List<Long> saved(LedgerEntry.Kind kind, int partition) {
        List<Long> offsets = new ArrayList<>();
        for (LedgerEntry entry : world.operator.ledger()) {
            if (entry.kind() == kind && entry.partition() == partition) {
                List<RecordBatch> batches = world.world.salvaged(entry);
                assertThat(batches).noneMatch(RecordBatch::isTransactional);
                batches.forEach(batch -> batch.forEach(record -> offsets.add(record.offset())));
            }
        }
        return offsets;
    }

    @ParameterizedTest
    @EnumSource(names = {"LATEST_OFFSETS", "OFFSET_GAP"})
    @Tag("full")
    void aTailIsCountedUntilItIsSavedWithReadRights(Permit permit) {
        simulate(1, () -> {
            for (AclOperation operation :
                    List.of(AclOperation.WRITE, AclOperation.DELETE, AclOperation.CREATE, AclOperation.ALTER)) {
                target.deny(ResourceType.TOPIC, operation);
                target.deny(ResourceType.CLUSTER, operation);
            }
            mirror();
            assertThat(codes(world.operator.salvage("t0"))).containsExactly(StatusCode.TAIL_NOT_STOPPED);
            world.run(ROUND_MS); // The estimate of a gap needs the source's rate.
            failOver(permit);
            assertTail(0);

            write(0, 3);
            assertTail(3);
            assertThat(checked()).contains(StatusCode.STOPPED_SOURCE_GROWS);
            ok(world.operator.salvage("t0"));
            assertThat(gauge(world.world.node(1))).isZero();
            assertThat(checked()).doesNotContain(StatusCode.STOPPED_SOURCE_GROWS);

            write(0, 2);
            assertTail(2);
            assertThat(salvageByCli().get("records")).hasToString("2");
            assertThat((List<?>) salvageByCli().get("files")).hasSize(2);
            assertThat(saved(0)).containsExactly(5L, 6L, 7L, 8L, 9L);
        });
    }

    @Test
    @Tag("full")
    void aNewCoordinatorKnowsTheCountAndWhatIsSavedWithoutTheSource() {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 2);
            ok(world.operator.salvage("t0"));
            write(0, 1);
            assertTail(1);

            world.source.stopAll();
            world.kill(
                    world.world.nodes().stream()
                            .filter(node -> gauge(node) > 0)
                            .findAny()
                            .orElseThrow(),
                    true);
            world.run(10_000);
            world.restartAll();
            assertTail(1);
            assertThat(world.operator.salvage("t0").errorCode()).isNotZero();

            world.source.startAll();
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 6L, 7L);
        });
    }

    @Test
    void onlyCommittedTransactionsAreSavedAndThoseThatSpanTheStopAreWhole() {
        simulate(1, () -> {
            log(0).appendTransactional(1); // 5
            log(0).appendTransactional(2);
            write(0, 1);
            mirror();
            failOver();
            world.applications.retry(() -> world.applications.records.deleteBefore(new TopicPartition("t0", 0), 8));
            log(0).appendTransactional(1); // 8
            log(0).appendTransactional(3); // 9
            log(0).appendTransactional(1); // 10
            log(0).appendTransactional(2);
            log(0).endTransaction(1, true);
            log(0).endTransaction(2, false);
            write(1, 1);

            MirrorResponse partial = world.operator.salvage("t0");
            assertThat(Operator.errorOf(partial)).isNotZero();
            assertThat(codes(partial)).contains(StatusCode.TAIL_TRANSACTION_OPEN);
            assertThat(saved(0)).containsExactly(5L, 8L);
            assertThat(saved(1)).containsExactly(5L);
            assertTail(5);

            log(0).endTransaction(3, true);
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 8L, 9L, 10L);
            assertTail(0);
        });
    }

    @Test
    void offsetsThatTheSourceHasLostAndUsedAgainAreSaved() {
        simulate(1, () -> {
            mirror();
            failOver();
            for (int round = 0; round < 2; round++) {
                log(0).crash(2);
                log(0).lead(log(0).leader, 1);
                write(0, 2);
                assertTail(2);
                ok(world.operator.salvage("t0"));
            }
            assertThat(saved(0)).containsExactly(3L, 4L, 3L, 4L);
        });
    }

    @Test
    void onlyWhatTheSourceStillHasIsCountedAlsoInARecreatedTopic() {
        simulate(1, () -> {
            mirror();
            failOver();
            write(0, 4);
            log(0).trim(8);
            assertTail(1);
            world.source.topics.remove("t0");
            assertTail(0);
            world.source.create("t0", 3);
            assertTail(0);

            write(0, 2);
            write(2, 1);
            assertTail(3);
            assertThat(codes(world.operator.salvage("t0"))).contains(StatusCode.TAIL_NEEDS_PARTITIONS);
            assertThat(world.operator
                            .cli("topics", "alter", "--topic", "t0", "--partitions", "3")
                            .exitCode())
                    .isZero();
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(0L, 1L);
            assertThat(saved(2)).containsExactly(0L);
        });
    }

    @Test
    @Tag("full")
    void onlyRecordsAfterThePushedOnesAreATail() {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 1);
            assertTail(1);
            ok(world.operator.push("t0", Permit.RECREATE));
            world.await("the push", () -> log(0).end == world.log("t0", 0).end());
            assertTail(0);
            assertThat(codes(world.operator.salvage("t0"))).containsExactly(StatusCode.TAIL_COPIED_BACK);
            ok(world.operator.push("t0", Permit.OFF));
            assertThat(world.operator.describe().health().notes()).isEmpty();
            assertTail(0);

            long pushed = log(0).end;
            write(0, 2);
            assertTail(2);
            ok(world.operator.salvage("t0"));
            world.crash(false);
            assertTail(0);
            assertThat(saved(0)).containsExactly(pushed, pushed + 1);
        });
    }

    @Test
    @Tag("full")
    void offsetsThatAreUsedAgainWithinOneEpochAreCountedAndSaved() {
        simulate(3, () -> {
            write(0, 300);
            mirror();
            failOver();
            assertTail(0);
            log(0).crash(40);
            write(0, 41);
            assertTail(41);

            // Neither the end offset nor the epoch shows this change.
            log(1).crash(2);
            write(1, 2);
            world.run(300_000);
            assertTail(43);
            ok(world.operator.salvage("t0"));
            assertTail(0);
            assertThat(saved(0)).isEqualTo(LongStream.range(265, 306).boxed().toList());
            assertThat(saved(1)).containsExactly(3L, 4L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aTailThatRepeatsRecordsOfAnotherLeaderIsAppendedOnce(boolean compacts) {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 3);
            ok(world.operator.salvage("t0"));
            changeLeader();
            if (compacts) {
                log(0).history.remove(7L);
            } else {
                log(0).crash(1);
            }
            write(0, 2);

            List<?> files = (List<?>) salvageByCli().get("files");
            assertThat(files).hasSize(2);
            int before = world.applications.countCommitted(new TopicPartition("t0", 0));
            for (LedgerEntry entry : world.operator.ledger()) {
                assertThat(world.operator.produceSalvaged(entry).exitCode()).isZero();
            }
            assertThat(world.applications.countCommitted(new TopicPartition("t0", 0)))
                    .isEqualTo(before + 5);
            assertThat(salvageByCli().get("files")).isEqualTo(files);
            assertTail(0);
        });
    }

    @Test
    @Tag("full")
    void aBatchThatIsReplacedWhileItIsSavedIsNoticed() {
        simulate(1, () -> {
            mirror();
            failOver();
            write(0, 1);
            int entries = world.operator.ledger().size();
            world.source.links().forEach(link -> link.delay(400, 0));
            var salvage = world.operator.async(() -> world.operator.salvage("t0"));
            world.await("the file", () -> world.operator.ledger().size() > entries);
            log(0).crash(1);
            write(0, 1);
            world.await("the salvage's end", salvage::isDone);

            salvageByCli();
            assertThat(saved(0)).containsExactly(5L, 5L);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact"})
    void savedOffsetsThatAreUsedAgainWithinOneEpochAreSavedAgain(String policy) {
        simulate(1, () -> {
            world.source.configs.put("t0", Map.of("cleanup.policy", policy));
            mirror();
            failOver();
            for (int file = 0; file < 2; file++) {
                write(0, 2);
                ok(world.operator.salvage("t0"));
            }
            assertTail(0);
            log(0).crash(2);
            write(0, 3);
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 6L, 7L, 8L, 7L, 8L, 9L);
            assertTail(0);
        });
    }

    @Test
    void aDivergenceOverSeveralEpochsIsCountedFromItsStart() {
        simulate(1, () -> {
            SourceLog other = log(0).copy();
            log(0).lead(log(0).leader, 2);
            write(0, 3);
            mirror();
            failOver();
            log(0).become(other);
            log(0).lead(log(0).leader, 1);
            write(0, 2);
            log(0).lead(log(0).leader, 2);
            write(0, 2);

            assertTail(4);
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 6L, 7L, 8L);
        });
    }

    @Test
    void aSourceThatWasLoadedWithTheSameRecordsIsSampledAndHasNoTail() {
        simulate(1, () -> {
            for (int i = 0; i < 100; i++) {
                log(0).appendBatch(1, 40_000);
            }
            mirror();
            failOver();
            List<SourceLog.Batch> exported = List.copyOf(log(0).history.values());
            world.source.topics.remove("t0");
            world.source.create("t0", 2);
            exported.forEach(batch -> batch.decode().forEach(record -> log(0).put(new SimpleRecord(record))));
            log(0).endTransaction(1, false);
            assertTail(0);
            assertThat(log(0).history.values())
                    .filteredOn(SourceLog.Batch::served)
                    .hasSizeLessThan(30);

            write(0, 2);
            assertTail(2);
            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(106L, 107L);
        });
    }

    @Test
    void aKnownLossIsReportedAndItsFilesAreNotOfferedAfterARestore() {
        simulate(1, () -> {
            mirror();
            ok(world.operator.pause("t0"));
            world.awaitPhase("t0", Phase.PAUSED);
            write(0, 2);
            ok(world.operator.stop("t0"));
            assertThat(checked()).contains(StatusCode.STOPPED_LOSS_ON_SOURCE);
            assertThat((List<?>) salvageByCli().get("files")).hasSize(1);

            ok(world.operator.restore("t0"));
            world.awaitEqual();
            failOver();
            assertTail(0);
            assertThat((List<?>) salvageByCli().get("files")).isEmpty();
        });
    }

    private void salvageUntilKilled() {
        mirror();
        failOver();
        write(0, 2);
        StopKiller killer = new StopKiller(world.world, Node::kill);
        killer.aim("salvage:after-ledger", StopKiller.Victim.LEADER, 0);
        world.operator.async(() -> world.operator.salvage("t0"));
        world.await("the kill", () -> !killer.isAimed());
        write(0, 1);
        world.restartAll();
        world.run(5_000);
    }

    @Test
    void aStepWhoseProgressIsLostAddsNoOverlappingFile() {
        simulate(1, () -> {
            salvageUntilKilled();

            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 6L, 7L);
        });
    }

    @Test
    void aSlowSalvageContinuesThroughACrashWithoutOverlap() {
        simulate(3, () -> {
            mirror();
            failOver();
            for (int i = 0; i < 40; i++) {
                log(0).appendBatch(1, 200_000);
            }
            world.source.links().forEach(link -> link.delay(400, 0));
            assertThat(codes(ok(world.operator.salvage("t0")))).contains(StatusCode.TAIL_CONTINUES);
            world.failOver("t0", 0);
            world.restartAll();

            salvageByCli();
            assertThat(saved(0)).isEqualTo(LongStream.range(5, 45).boxed().toList());
        });
    }

    @Test
    @Tag("full")
    void aPushKeepsTheSavedTailApartAfterARestart() {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 3);
            assertTail(3);
            assertThat(world.operator.status("t0", 0).sourceOffset()).isEqualTo(8);
            ok(world.operator.salvage("t0"));
            write(0, 2);
            write(1, 1);
            world.crash(false);
            assertTail(3);

            assertThat(codes(ok(world.operator.push("t0", Permit.RECREATE))))
                    .contains(StatusCode.PUSH_SALVAGED)
                    .doesNotContain(StatusCode.PUSH_BACKED_UP);
            assertThat(saved(LedgerEntry.Kind.TAIL_BACKUP, 0)).isEmpty();
            assertThat(saved(0)).containsExactly(5L, 6L, 7L);
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 0)).containsExactly(8L, 9L);
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 1)).containsExactly(5L);
            assertThat(world.operator.status("t0", 0).sourceOffset()).isEqualTo(-1);
        });
    }

    /** The source gets a record after the first file, so the push refuses to delete its topic. */
    private void failPushAfterSaving() {
        int entries = world.operator.ledger().size();
        world.source.links().forEach(link -> link.delay(100, 0));
        var push = world.operator.async(() -> world.operator.push("t0", Permit.RECREATE));
        world.await("the file", () -> world.operator.ledger().size() > entries);
        write(0, 1);
        world.await("the push's end", push::isDone);
        assertThat(Operator.errorOf(push.join())).isNotZero();
    }

    private void changeLeader() {
        world.failOver("t0", 0);
        world.restartAll();
        world.run(10_000);
    }

    @Test
    @Tag("full")
    void aSalvageAfterAFailedPushListsItsFileAndSavesOnlyTheRest() {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 3);
            failPushAfterSaving();
            changeLeader();

            assertThat((List<?>) salvageByCli().get("files")).hasSize(2);
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 0)).containsExactly(5L, 6L, 7L);
            assertThat(saved(0)).containsExactly(8L);
            assertTail(0);
        });
    }

    @Test
    @Tag("full")
    void aPushThatIsRepeatedOnAnotherLeaderSavesOnlyTheRest() {
        simulate(3, () -> {
            mirror();
            failOver();
            write(0, 3);
            failPushAfterSaving();
            changeLeader();

            ok(world.operator.push("t0", Permit.RECREATE));
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 0)).containsExactly(5L, 6L, 7L, 8L);
            assertThat(saved(LedgerEntry.Kind.TAIL_BACKUP, 0)).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aFailedPushHidesNoOtherRecordsAtItsOffsets() {
        simulate(1, () -> {
            mirror();
            failOver();
            write(0, 3);
            failPushAfterSaving();
            log(0).crash(4);
            write(0, 4);

            ok(world.operator.salvage("t0"));
            assertThat(saved(0)).containsExactly(5L, 6L, 7L, 8L);
        });
    }

    @Test
    void aPushSkipsARangeWhoseProgressWasLost() {
        simulate(1, () -> {
            salvageUntilKilled();

            ok(world.operator.push("t0", Permit.RECREATE));
            assertThat(saved(LedgerEntry.Kind.TAIL_BACKUP, 0)).isEmpty();
            assertThat(saved(0)).containsExactly(5L, 6L);
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 0)).containsExactly(7L);
        });
    }

    @Test
    void aPushWarnsOnlyOfItsOwnTopicsFiles() {
        simulate(1, () -> {
            world.source.create("t1", 1);
            mirror();
            failOver();
            write(0, 1);
            ok(world.operator.push("t0", Permit.RECREATE));

            assertThat(codes(ok(world.operator.push("t1")).notices())).doesNotContain(StatusCode.PUSH_SALVAGED_EARLIER);
            assertThat(codes(ok(world.operator.push("t0")).notices())).contains(StatusCode.PUSH_SALVAGED_EARLIER);
        });
    }

    @Test
    void aPushDoesNotTakeOtherRecordsAtSavedOffsetsForABackup() {
        simulate(1, () -> {
            mirror();
            failOver();
            write(0, 3);
            assertTail(3);
            ok(world.operator.salvage("t0"));
            world.source.topics.remove("t0");
            world.source.create("t0", 2);
            write(0, 8);

            ok(world.operator.push("t0", Permit.RECREATE));
            assertThat(saved(LedgerEntry.Kind.TAIL_BACKUP, 0)).isEmpty();
            assertThat(saved(LedgerEntry.Kind.TARGET_SALVAGED, 0)).hasSize(8);
        });
    }

    @Test
    void aPushBacksUpSavedOffsetsThatNoRangeIsKnownToHaveAndTheBackupIsNotProduced() {
        simulate(1, () -> {
            mirror();
            failOver();
            write(0, 3);
            assertThat(world.operator
                            .cli("mirrors", "salvage", "m", "--topics", "t0", "--append", "--yes")
                            .exitCode())
                    .isZero();
            assertThat(codes(ok(world.operator.push("t0", Permit.RECREATE)))).contains(StatusCode.PUSH_BACKED_UP);
            assertThat(saved(LedgerEntry.Kind.TAIL_BACKUP, 0)).containsExactly(5L, 6L, 7L);

            long end = world.log("t0", 0).end();
            assertThat(world.operator
                            .produceSalvaged(world.operator.ledger().getLast())
                            .exitCode())
                    .isZero();
            assertThat(world.log("t0", 0).end()).isEqualTo(end);
        });
    }
}
