package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static io.kagami.sim.bucket.OffloadWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.cli.CliAccess;
import io.kagami.mirror.core.align.LedgerEntry;
import io.kagami.mirror.core.align.Salvaged;
import io.kagami.sim.mirror.Operator.CliResult;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifications, salvages, restores and failovers of a mirror topic whose records are in the bucket. */
class OffloadedMirrorTest {
    private static final long HISTORY_PASSED_MS = 40_000;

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

    /** Runs {@code kagami salvage} on the node that has the file. */
    private static CliResult salvage(OffloadWorld o, String line) {
        Salvaged file = salvaged(o).salvaged();
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        MachineProcess cli = o.world.node(file.broker()).machine().newProcess("cli");
        int exitCode = cli.call(
                () -> CliAccess.run(out, err, ("salvage " + line.replace("FILE", file.path())).split(" ", -1)));
        cli.kill();
        return new CliResult(exitCode, out.toString(), err.toString());
    }

    private static List<Long> salvagedOffsets(OffloadWorld o) {
        CliResult read = salvage(o, "read FILE --base64 --server-config " + Node.CONFIG);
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
    void aSalvagedDeletionOutlastsTheHistoryAndCanBeProduced(boolean pinned) {
        simulate(1, o -> {
            if (pinned) {
                pinEverySalvage(o);
            }
            deleteUnread(o, 42);
            awaitStart(o);
            o.mirror.run(HISTORY_PASSED_MS);

            assertThat(pins(o)).hasSize(pinned ? 1 : 0);
            assertThat(salvagedOffsets(o)).isEqualTo(recordsBelow(43));
            assertThat(salvage(o, "read FILE").exitCode()).isEqualTo(pinned ? 1 : 0);
            CliResult list = salvage(
                    o, "list --json --dir " + o.world.nodes().get(0).settings().get("log.dirs"));
            assertThat(list.exitCode()).isZero();
            assertThat(list.out().contains("\"pin\"")).isEqualTo(pinned);
            o.mirror.applications.admin.createTopic("recovered", 1, 1, Map.of());
            CliResult produce = salvage(
                    o,
                    "produce FILE --topic recovered --yes --server-config " + Node.CONFIG + " --bootstrap-server "
                            + o.world.nodes().get(0).address(Node.PORT));
            assertThat(produce.exitCode()).as(produce.err()).isZero();
            int aborted = 4;
            assertThat(o.mirror.applications.countCommitted(new TopicPartition("recovered", 0)))
                    .isEqualTo(recordsBelow(42).size() - aborted);
        });
    }

    @Test
    void aPinnedFileWithoutItsChunksFailsInsteadOfOmittingThem() {
        simulate(1, o -> {
            pinEverySalvage(o);
            List<String> objects = o.bucket.keys().stream()
                    .filter(key -> ObjectKey.parse(key).isPresent())
                    .toList();
            deleteUnread(o, 48);
            awaitStart(o);
            o.mirror.kill(o.world.nodes().get(0), false);
            objects.forEach(o.bucket::corrupt);
            assertThat(salvage(o, "read FILE --server-config " + Node.CONFIG).exitCode())
                    .isEqualTo(1);
            assertThat(salvage(o, "read FILE --server-config /absent").exitCode())
                    .isEqualTo(1);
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
    void anOrdinaryPurgeNeedsNoBucket() {
        simulate(1, o -> {
            o.setBucket(SimBucket.Result.OUTAGE);
            o.mirror.source.groups.commit("billing", TOPIC, 0, 40, -1);
            o.source.trim(40);
            awaitStart(o);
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
