package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a start or a verification has found in t0, which has 30 batches of one record, stays reported until it is repaired or acknowledged. */
class KnownFindingsTest {
    private static final int CRC_AT = 17;

    private MirrorWorld world;

    private void simulate(int nodes, Map<String, String> configs, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of(), started -> {
            world = started;
            world.source.configs.put("t0", configs);
            SourceLog log = world.source.create("t0", 1).partitions.get(0);
            for (int i = 0; i < 30; i++) {
                log.put(new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}, new byte[10]));
            }
            world.startMirror();
            world.awaitEqual();
            world.run(3_000);
            scenario.run();
        });
    }

    /** The kinds of the ledger entries that fail the check. */
    private List<Kind> reported() {
        return world.operator.check("all").findings().stream()
                .filter(finding ->
                        finding.severity() == Severity.ERROR && finding.kind().equals("RECORDS"))
                .map(finding -> Kind.valueOf(finding.notice().values().get("kind")))
                .toList();
    }

    private void drill(Runnable changes) {
        ok(world.operator.stop("t0"));
        changes.run();
        ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL, Permit.DRY_RUN));
        assertThat(world.ledger()).isEmpty();
        ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
        world.awaitPhase("t0", Phase.MIRRORING);
        assertThat(reported()).containsExactly(Kind.COPY_SUSPECT);
    }

    private void deleteTenRecords() {
        world.applications.records.deleteBefore(new TopicPartition("t0", 0), 10);
    }

    private int verify(long fromOffset) {
        return world.operator
                .cli("mirrors", "verify", "m", "--from-offset", Long.toString(fromOffset))
                .exitCode();
    }

    private byte[] sourceBatch(long offset) {
        return world.source.log("t0", 0).history.get(offset).bytes();
    }

    /** Changes the record's value, or changes it back. The checksum stays valid. */
    private static byte[] toggle(byte[] batch) {
        batch[batch.length - 2] ^= 1;
        CRC32C crc = new CRC32C();
        crc.update(batch, CRC_AT + Integer.BYTES, batch.length - CRC_AT - Integer.BYTES);
        ByteBuffer.wrap(batch).putInt(CRC_AT, (int) crc.getValue());
        return batch;
    }

    private void verifyAgainstAnotherRecord() {
        toggle(sourceBatch(7));
        assertThat(verify(0)).isEqualTo(1);
        toggle(sourceBatch(7));
    }

    @Test
    @Tag("full")
    void theWarningOfAStartReachesTheReceiptAndARestoreRepairsIt() {
        simulate(3, Map.of("cleanup.policy", "compact"), () -> {
            drill(() -> world.applications.produce("t0", 0));
            world.crash(false);
            world.run(10_000);
            world.failOver(OwnTopics.MIRROR_LEDGER, 0);
            world.restartAll();
            world.run(10_000);
            assertThat(reported()).containsExactly(Kind.COPY_SUSPECT);

            String forecast = Stops.result(ok(world.operator.stop("t0", Permit.DRY_RUN)), "t0")
                    .errorMessage();
            ok(world.operator.stop("t0"));
            assertThat(Stops.receipts(world, "t0").get(1).differences())
                    .anyMatch(text -> text.contains(Kind.COPY_SUSPECT.name()) && forecast.contains(text));
            assertThat(Stops.result(ok(world.operator.restore("t0")), "t0").causes())
                    .anyMatch(Notices.notice(StatusCode.RESTORE_RECOPIES));
            assertThat(reported()).isEmpty();
        });
    }

    @Test
    void aCleanVerificationDispelsTheSuspicionOfCompaction() {
        simulate(1, Map.of("cleanup.policy", "compact"), () -> {
            drill(() -> world.applications.produce("t0", 0));
            assertThat(verify(0)).isZero();
            assertThat(reported()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"recopy", "retention", "deletion"})
    @Tag("full")
    void deletedRecordsStayReportedUntil(String repair) {
        simulate(1, Map.of(), () -> {
            drill(this::deleteTenRecords);
            assertThat(verify(0)).isZero();
            assertThat(reported()).containsExactly(Kind.COPY_SUSPECT);
            switch (repair) {
                case "recopy" -> ok(world.operator.recover("t0", Permit.RECOPY));
                case "retention" -> world.source.log("t0", 0).trim(10);
                default -> {
                    ok(world.operator.stop("t0"));
                    world.applications.admin.deleteTopic("t0");
                }
            }
            world.await("the repair", () -> world.ledger().stream().anyMatch(entry -> entry.kind() == Kind.REPAIRED));
            world.crash(false);
            world.awaitEqual();
            assertThat(reported()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aDifferenceStaysUntilItsRangeIsEqualOrItIsAcknowledged() {
        simulate(3, Map.of(), () -> {
            verifyAgainstAnotherRecord();
            verifyAgainstAnotherRecord();
            world.failOver("t0", 0);
            world.restartAll();
            world.run(15_000);
            assertThat(verify(8)).isZero();
            assertThat(reported()).containsExactly(Kind.COPY_DIFFERS);
            assertThat(verify(7)).isZero();
            assertThat(reported()).isEmpty();

            verifyAgainstAnotherRecord();
            assertThat(reported()).containsExactly(Kind.COPY_DIFFERS);
            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--acknowledge")
                            .exitCode())
                    .isZero();
            verifyAgainstAnotherRecord();
            assertThat(reported()).isEmpty();
            assertThat(world.operator.ledger())
                    .extracting(LedgerEntry::kind)
                    .containsExactly(Kind.COPY_DIFFERS, Kind.REPAIRED, Kind.COPY_DIFFERS);
        });
    }

    @Test
    void aDifferenceIsRecordedOnceTheLedgerAcceptsWritesAgain() {
        simulate(1, Map.of(), () -> {
            Node node = world.world.node(1);
            node.data().fail(DiskCall::changes);
            verifyAgainstAnotherRecord();
            world.run(30_000);
            node.data().repair();
            world.run(60_000);
            assertThat(reported()).containsExactly(Kind.REPLICA_DIFFERS);
        });
    }

    /** The positions are in the base offset, the length, the leader epoch and the record. */
    @ParameterizedTest
    @CsvSource({"3, 7", "3, 11", "3, 15", "3, 70", "1, 15"})
    @Tag("full")
    void theDamageOfOneReplicaEndsWithItsRepairAlsoIfTheSourceIsThenLost(int nodes, int position) {
        simulate(nodes, Map.of("cleanup.policy", "compact"), () -> {
            byte[] batch = sourceBatch(0).clone();
            batch[position] ^= 1;
            overwriteFirstBatch(world.world.node(world.leader("t0", 0).id() % nodes + 1), batch);
            assertThat(verify(0)).isEqualTo(1);
            world.run(2_000);
            world.source.stopAll();
            world.run(10_000);
            assertThat(reported()).isEmpty();
        });
    }

    @Test
    void aDifferenceOfOneReplicaIsRecordedAndWithdrawnWithoutTheSource() {
        simulate(3, Map.of(), () -> {
            Node follower = world.world.node(world.leader("t0", 0).id() % 3 + 1);
            overwriteFirstBatch(follower, toggle(sourceBatch(0).clone()));
            // Otherwise the repair could end before the check.
            follower.data().under("t0").hang(call -> call == DiskCall.WRITE);
            assertThat(verify(0)).isEqualTo(1);
            world.source.stopAll();
            assertThat(reported()).containsExactly(Kind.REPLICA_DIFFERS);
            follower.data().repair();
            world.run(12_000);
            assertThat(reported()).isEmpty();
        });
    }

    /** A drain compares the last batch of a topic that is fetched by name. */
    @Test
    void aDifferenceThatADrainFindsFailsTheCheck() {
        simulate(1, Map.of(), () -> {
            world.source.fetchVersion = 12;
            world.crash(false);
            world.run(5_000);
            toggle(sourceBatch(29));
            assertThat(Operator.errorOf(world.operator.drain("t0", 10_000))).isNotZero();
            toggle(sourceBatch(29));
            assertThat(reported()).containsExactly(Kind.COPY_DIFFERS);
        });
    }

    private static void overwriteFirstBatch(Node node, byte[] batch) {
        Path segment = node.machine().files().getPath(Node.DATA, "t0-0", "00000000000000000000.log");
        node.process().call(() -> {
            try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                return file.write(ByteBuffer.wrap(batch), 0);
            }
        });
    }
}
