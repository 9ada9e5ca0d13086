package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static io.kagami.sim.bucket.OffloadWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.Operator.CliResult;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifications, salvages, restores and failovers of a mirror topic whose records are in the bucket. */
class OffloadedMirrorTest {
    private static final long HISTORY_PASSED_MS = 40_000;
    private static final int COMMITTED_RECORDS = 33;

    private static void pinEverySalvage(OffloadWorld o) {
        o.world.scheduler().hooks().lower(Threshold.DOWNLOAD_BYTES_MAX, 1);
    }

    private static List<String> pins(OffloadWorld o) {
        return o.bucket.keys().stream().filter(key -> key.startsWith("pins/")).toList();
    }

    private static LedgerEntry salvaged(OffloadWorld o) {
        return o.mirror.ledger().stream()
                .filter(entry -> entry.salvaged() != null)
                .findAny()
                .orElseThrow();
    }

    /** Runs {@code kagami salvage}, which needs no access to the bucket. */
    private static CliResult salvage(OffloadWorld o, String line) {
        return o.mirror.operator.cli(
                ("salvage " + line.replace("ID", salvaged(o).salvaged().path())).split(" ", -1));
    }

    private static List<Long> salvagedOffsets(OffloadWorld o) {
        CliResult read = salvage(o, "read ID --base64");
        assertThat(read.exitCode()).as(read.err()).isZero();
        return read.out()
                .lines()
                .map(line -> Long.valueOf(line.substring(0, line.indexOf('\t'))))
                .toList();
    }

    /** Every fourth offset is a marker. */
    private static List<Long> recordsBelow(long end) {
        return LongStream.range(0, end)
                .filter(offset -> offset % 4 != 3)
                .boxed()
                .toList();
    }

    private static void deleteUnread(OffloadWorld o, long below) {
        o.mirror.source.groups.commit("billing", TOPIC, 0, 1, -1);
        o.source.trim(below);
    }

    private static void awaitStart(OffloadWorld o) {
        o.mirror.await("the log start", () -> o.mirror.log(TOPIC, 0).start() == o.source.start);
    }

    @Test
    void aVerificationReadsTheBucketAndDoesNotPassWithoutIt() {
        simulate(3, o -> {
            o.setBucket(SimBucket.Result.OUTAGE);
            assertThat(o.mirror.operator.cli("mirrors", "verify", "m").exitCode())
                    .isNotZero();
            o.setBucket(SimBucket.Result.SUCCESS);
            assertThat(o.mirror.operator.cli("mirrors", "verify", "m").exitCode())
                    .isZero();
            assertThat(o.mirror.ledger()).isEmpty();
        });
    }

    /** The deletion ends inside a batch, and before the commit marker of its last transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void aSalvagedDeletionOutlastsTheHistoryAndCanBeProduced(boolean pinned) {
        simulate(1, o -> {
            if (pinned) {
                pinEverySalvage(o);
            }
            deleteUnread(o, 42);
            awaitStart(o);
            o.mirror.run(HISTORY_PASSED_MS);

            assertThat(pins(o)).hasSize(pinned ? 1 : 0);
            // The spare keeps the records.
            pins(o).forEach(o.bucket::lose);
            o.mirror.run(5_000);
            assertThat(salvagedOffsets(o)).isEqualTo(recordsBelow(42));
            assertThat(salvage(o, "list --json").out())
                    .contains(salvaged(o).salvaged().path());

            o.mirror.applications.admin.createTopic("recovered", 1, 1, Map.of());
            CliResult produce = salvage(o, "produce ID --topic recovered --yes");
            assertThat(produce.exitCode()).as(produce.err()).isZero();
            int aborted = 4;
            assertThat(o.mirror.applications.countCommitted(new TopicPartition("recovered", 0)))
                    .isEqualTo(recordsBelow(42).size() - aborted);
        });
    }

    @Test
    @Tag("full")
    void anAcceptRemovesThePinAndTheOffloadedCopy() {
        simulate(1, o -> {
            pinEverySalvage(o);
            deleteUnread(o, 42);
            awaitStart(o);
            o.mirror.source.topics.remove(TOPIC);
            o.mirror.awaitPhase(TOPIC, Phase.FAILED);
            assertThat(pins(o)).hasSize(1);
            assertThat(o.mirror.operator.kept("all").items())
                    .extracting(KeptItem::cause)
                    .containsExactly(KeptItem.Cause.DELETED, KeptItem.Cause.UNREAD_DELETED);

            Operator.ok(o.mirror.operator.accept("all"));
            assertThat(pins(o)).isEmpty();
            assertThat(o.mirror.operator.kept("all").items()).isEmpty();
            assertThat(o.mirror.topic(TOPIC)).isNull();
        });
    }

    @Test
    void aPinnedRangeWithoutItsChunksFailsInsteadOfOmittingThem() {
        simulate(1, o -> {
            pinEverySalvage(o);

            deleteUnread(o, 48);
            awaitStart(o);
            o.mirror.kill(o.world.nodes().get(0), false);
            o.bucket.keys().stream()
                    .filter(key -> ObjectKey.parse(key).isPresent())
                    .forEach(o.bucket::corrupt);
            o.mirror.restartAll();
            CliResult read = salvage(o, "read ID");
            assertThat(read.exitCode()).isEqualTo(1);
            assertThat(read.out()).isEmpty();
        });
    }

    @Test
    void aMistakeDuringAnOutageIsSalvagedAlthoughTheGroupHasReset() {
        simulate(1, o -> {
            o.setBucket(SimBucket.Result.OUTAGE);
            deleteUnread(o, 40);
            o.mirror.run(8_000);
            o.mirror.source.groups.commit("billing", TOPIC, 0, o.source.end, -1);
            o.mirror.run(20_000);
            assertThat(o.mirror.log(TOPIC, 0).start()).isZero();
            o.setBucket(SimBucket.Result.SUCCESS);
            awaitStart(o);
            assertThat(salvagedOffsets(o)).isEqualTo(recordsBelow(40));
        });
    }

    @Test
    void anOrdinaryPurgeWaitsForTheBucketAndIsKeptWithoutAnEntry() {
        simulate(1, o -> {
            o.setBucket(SimBucket.Result.OUTAGE);
            o.mirror.source.groups.commit("billing", TOPIC, 0, 40, -1);
            o.source.trim(40);
            o.mirror.run(20_000);
            assertThat(o.mirror.log(TOPIC, 0).start()).isZero();

            o.setBucket(SimBucket.Result.SUCCESS);
            awaitStart(o);
            assertThat(o.mirror.operator.kept("all").items())
                    .extracting(KeptItem::cause)
                    .containsExactly(KeptItem.Cause.PURGED);
            assertThat(o.mirror.ledger()).isEmpty();
        });
    }

    @Test
    void aRestorePinsTheOffloadedWritesOfADrill() {
        simulate(3, o -> {
            pinEverySalvage(o);
            ok(o.mirror.operator.stop(TOPIC));
            List<Long> written = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                written.add(o.mirror.applications.produce(TOPIC, 0));
                o.mirror.run(2_000);
            }
            o.awaitEvicted(written.get(2));
            o.append(2);

            ok(o.mirror.operator.restore(TOPIC));
            o.mirror.awaitEqual();
            o.assertReadable(o.mirror.applications);
            assertThat(pins(o)).hasSize(1);
            assertThat(salvagedOffsets(o)).isEqualTo(written);
        });
    }

    @Test
    void anExportHasTheCommittedRecords(@TempDir Path directory) {
        simulate(1, o -> {
            CliResult export = o.mirror.operator.cli(
                    "storage",
                    "export",
                    directory.resolve("export-" + o.id().topicId()).toString(),
                    "--topics",
                    TOPIC,
                    "--json");
            assertThat(export.exitCode()).as(export.err()).isZero();
            assertThat(export.out()).containsPattern("\"records\": ?" + COMMITTED_RECORDS + "\\b");
        });
    }

    @Test
    void theAcceptanceOfAHeldConfigCountsTheOffloadedRecords() {
        simulate(1, o -> {
            o.mirror.source.configs.put(TOPIC, Map.of("retention.ms", "1000"));
            o.mirror.run(15_000);
            assertThat(ok(o.mirror.operator.recover(TOPIC, Permit.ACCEPT_CONFIG, Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .extracting(notice -> notice.values().get("records"))
                    .contains(String.valueOf(COMMITTED_RECORDS));
        });
    }

    @Test
    @Tag("full")
    void aConsistentFailoverTruncatesWithoutTheBucket() {
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    OffloadWorld o = new OffloadWorld(world, 3, Map.of());
                    new Target(o.mirror.source);
                    TransactionalId producer = new Transactions(o.mirror.source).register("bank", 7_000, 0, 2);
                    producer.initialize();
                    o.mirror.configs.putAll(
                            Map.of("failover.consistent", "true", "topics.include", TOPIC, "topics.offload", TOPIC));
                    o.mirror.startMirror();
                    commitThree(o, producer);
                    o.awaitEvicted(2);
                    o.mirror.source.logs("__transaction_state").forEach(log -> log.delayMs = 600_000);
                    commitThree(o, producer);
                    o.mirror.source.stopAll();
                    o.setBucket(SimBucket.Result.HANG);

                    ok(o.mirror.operator.stop(TOPIC, Permit.CONSISTENT));
                    o.setBucket(SimBucket.Result.SUCCESS);
                    assertThat(o.mirror.applications.countCommitted(OffloadWorld.PARTITION))
                            .isEqualTo(3);
                    assertThat(salvagedOffsets(o)).contains(8L, 10L);
                }));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void aRecoveryThatLeavesRecordsAfterTheCutInTheBucketIsReported(boolean lazy) {
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    OffloadWorld o = new OffloadWorld(world, 1, Map.of());
                    world.scheduler().hooks().lower(Threshold.SMALL_LOGS_BYTES, 1);
                    new Target(o.mirror.source);
                    TransactionalId producer = new Transactions(o.mirror.source).register("bank", 7_000, 0, 2);
                    producer.initialize();
                    o.mirror.configs.putAll(Map.of("failover.consistent", "true", "topics.include", TOPIC));
                    o.mirror.startMirror();
                    commitThree(o, producer);
                    o.mirror.source.logs("__transaction_state").forEach(log -> log.delayMs = 600_000);
                    commitThree(o, producer);
                    Recovered copy = new Recovered(world, "copy", o.settings)
                            .open(o.bucket.awaitPoint(), lazy ? new String[0] : new String[] {"--download"});
                    o.mirror.run(10_000);
                    o.mirror.operator.via(
                            copy.node,
                            () -> assertThat(o.mirror.operator.check(".*").findings())
                                    .filteredOn(found -> found.notice().is(StatusCode.OFFLOADED_BEYOND_CUT))
                                    .hasSize(lazy ? 1 : 0));
                }));
    }

    private static void commitThree(OffloadWorld o, TransactionalId producer) {
        for (int i = 0; i < 3; i++) {
            producer.begin();
            producer.send(
                    OffloadWorld.PARTITION, o.source, new SimpleRecord(o.mirror.source.env.wallMs(), new byte[2_000]));
            producer.end(true);
            producer.awaitCompletion();
            o.mirror.run(4_000);
        }
    }

    private static void evictTheLastBatch(OffloadWorld o) {
        o.source.appendLarge(1_100_000);
        o.awaitEvicted(o.source.end);
        o.setBucket(SimBucket.Result.HANG);
    }

    @Test
    void aLogWithoutLocalBatchesIsMirroredAfterARestartWithoutTheBucket() {
        simulate(1, o -> {
            evictTheLastBatch(o);
            o.mirror.crash(false);
            o.append(1);
            o.mirror.awaitEqual();
        });
    }

    @Test
    void aLogWithoutLocalBatchesFailsOverWithoutTheBucket() {
        simulate(1, o -> {
            evictTheLastBatch(o);
            long beganAtMs = o.mirror.nowMs();
            ok(o.mirror.operator.stop(TOPIC));
            assertThat(o.mirror.nowMs() - beganAtMs).isLessThan(10_000);
            assertThat(o.mirror.operator.receipts().get(0).partitions().get(0).endOffset())
                    .isEqualTo(o.source.end + 1);
        });
    }
}
