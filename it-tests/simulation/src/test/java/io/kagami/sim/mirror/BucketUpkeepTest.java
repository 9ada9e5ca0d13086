package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.bucket.SimBucket.Operation;
import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.fault.Scrubs;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Collection, the audit of objects, and repairs from the bucket on running nodes. */
class BucketUpkeepTest extends PartitionScenarios {
    private SimBucket bucket;

    private void withBackup(int nodes, long historyMs, Runnable scenario) {
        World.run(1, started -> {
            bucket = new SimBucket(started);
            world = new MirrorWorld(started, nodes, SimBucket.settings(2_000, historyMs));
            world.source.holes = 0;
            mirror(5);
            bucket.awaitPoint();
            scenario.run();
        });
    }

    private BucketHead head() {
        return world.world
                .image()
                .bucket()
                .head(new PartitionId(world.topic("t0").id(), 0));
    }

    private String newestObject() {
        BucketHead head = head();
        List<ChunkRef> chunks = head.chunks().recent();
        return head.tail()
                .orElseGet(() -> chunks.get(chunks.size() - 1).object())
                .key()
                .path();
    }

    private boolean reports(StatusCode code) {
        return world.operator.check("all").findings().stream()
                .anyMatch(finding -> finding.notice().is(code));
    }

    private String scrub(int exitCode) {
        Operator.CliResult result = world.operator.cli("storage", "scrub", "--json", "--rate", "unlimited");
        assertThat(result.exitCode()).as("%s", result).isEqualTo(exitCode);
        return result.out();
    }

    private void assertWhole(PointKey key) {
        try {
            for (var head : new Points(bucket.view()).read(key).heads().entrySet()) {
                new BucketReader(bucket.view())
                        .read(
                                head.getKey(),
                                head.getValue(),
                                head.getValue().startOffset(),
                                head.getValue().endOffset(),
                                (piece, batches) -> {});
            }
        } catch (IOException e) {
            throw new AssertionError(key.path(), e);
        }
    }

    /** Flips a bit in the last batch, and returns a check that it is restored. */
    private BooleanSupplier damageLog() {
        world.auditor.waive(Invariant.IDENTICAL_BATCHES);
        world.auditor.waive(Invariant.NO_UNASKED_TRUNCATION);
        Node node = world.world.node(1);
        List<NodeFiles.Located> batches = NodeFiles.batches(node, new TopicPartition("t0", 0));
        NodeFiles.Located last = batches.get(batches.size() - 1);
        byte[] intact = NodeFiles.read(last.file());
        byte[] bytes = intact.clone();
        bytes[last.position() + 30] ^= 1;
        try {
            Files.write(last.file(), bytes, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return () -> node.repairs().damage().isEmpty() && Arrays.equals(intact, NodeFiles.read(last.file()));
    }

    @Test
    @Tag("full")
    void aMissingObjectIsFoundWithoutAScrubAndUploadedAgain() {
        withBackup(3, 60_000, () -> {
            // A pack could be replaced by a chunk before it is missed.
            world.run(40_000);
            String key = newestObject();
            bucket.lose(key);
            world.await("another object", 60_000, () -> !newestObject().equals(key));
            assertWhole(bucket.awaitPoint());
            poll("the end of the finding", () -> !reports(StatusCode.BACKUP_OBJECT_LOST));

            world.world.nodes().forEach(node -> world.kill(node, false));
            world.restartAll();
            bucket.awaitPoint();
            assertThat(reports(StatusCode.BACKUP_HISTORY_DAMAGED)).isTrue();
            world.run(80_000);
            scrub(0);
        });
    }

    @Test
    void aLostPackIsReportedUntilItsPointsExpireEvenIfNoHeadNeedsIt() {
        withBackup(1, 60_000, () -> {
            produce(1);
            world.awaitEqual();
            bucket.awaitPoint();
            assertThat(head().tail()).isPresent();
            String key = newestObject();
            bucket.lose(key);
            scrub(1);
            world.await("another object", 60_000, () -> !newestObject().equals(key));
            bucket.faults = call -> Result.OUTAGE;
            world.run(120_000);
            bucket.faults = call -> Result.SUCCESS;
            bucket.awaitPoint();
            assertThat(scrub(1)).contains(StatusCode.BACKUP_HISTORY_DAMAGED.name());
            world.run(80_000);
            scrub(0);
            bucket.points().forEach(this::assertWhole);
        });
    }

    @Test
    void aSingleReplicaThatHasLostItsTailLowersItsHeadBeforeItGrows() {
        withBackup(1, 600_000, () -> {
            produce(3);
            world.awaitEqual();
            bucket.awaitPoint();
            BucketHead before = head();
            bucket.faults = call -> Result.OUTAGE;
            Node node = world.world.node(1);
            world.kill(node, true);
            List<NodeFiles.Located> batches = NodeFiles.batches(node, new TopicPartition("t0", 0));
            NodeFiles.Located last = batches.get(batches.size() - 1);
            try {
                Files.write(last.file(), Arrays.copyOf(NodeFiles.read(last.file()), last.position()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            world.restartAll();
            world.awaitEqual();
            assertThat(head().endOffset()).isLessThan(before.endOffset());
            assertThat(head().generation()).isNotEqualTo(before.generation());
            bucket.faults = call -> Result.SUCCESS;
            assertWhole(bucket.awaitPoint());
            assertThat(head().endOffset()).isEqualTo(before.endOffset());
        });
    }

    @Test
    @Tag("full")
    void theScrubNamesDamagedObjectsUntilTheyAreReplaced() {
        withBackup(3, 600_000, () -> {
            bucket.faults = call -> call.operation() == Operation.PUT ? Result.DENIED : Result.SUCCESS;
            bucket.keys().stream()
                    .filter(key -> ObjectKey.parse(key).isPresent())
                    .forEach(bucket::corrupt);
            assertThat(scrub(1)).contains(StatusCode.BACKUP_OBJECT_LOST.name());
            assertThat(reports(StatusCode.BACKUP_OBJECT_LOST)).isTrue();
            world.world.nodes().forEach(node -> world.kill(node, false));
            world.restartAll();
            world.run(20_000);
            assertThat(reports(StatusCode.BACKUP_OBJECT_LOST)).isTrue();

            bucket.faults = call -> Result.SUCCESS;
            poll("the uploads", () -> !reports(StatusCode.BACKUP_OBJECT_LOST));
            assertWhole(bucket.awaitPoint());
            assertThat(scrub(1))
                    .contains(StatusCode.BACKUP_HISTORY_DAMAGED.name())
                    .doesNotContain(StatusCode.BACKUP_OBJECT_LOST.name());
        });
    }

    @Test
    void aFailingCollectionIsReportedAndCatchesUp() {
        withBackup(1, 10_000, () -> {
            bucket.faults = call -> call.operation() == Operation.DELETE ? Result.DENIED : Result.SUCCESS;
            world.run(40_000);
            assertThat(reports(StatusCode.BACKUP_NOT_COLLECTED)).isTrue();

            bucket.faults = call -> Result.SUCCESS;
            poll("a collection", () -> !reports(StatusCode.BACKUP_NOT_COLLECTED));
            assertThat(bucket.points()).hasSizeBetween(6, 9).allSatisfy(this::assertWhole);
        });
    }

    @Test
    void theBucketRepairsALogWithoutTheSourceAfterAnOutage() {
        withBackup(1, 600_000, () -> {
            world.source.stopAll();
            bucket.faults = call -> Result.OUTAGE;
            BooleanSupplier repaired = damageLog();
            assertThat(scrub(1)).contains(StatusCode.DAMAGE_PENDING.name(), StatusCode.BACKUP_NOT_AUDITED.name());

            bucket.faults = call -> Result.SUCCESS;
            world.await("the repair", repaired);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void theBucketDoesNotSupplyRecordsThatATruncationHasReplaced() {
        withBackup(1, 600_000, () -> {
            bucket.faults = call -> call.operation() == Operation.PUT ? Result.DENIED : Result.SUCCESS;
            world.allowTruncation("t0");
            source.truncate(source.history.lastKey());
            world.source.elect(source);
            produce(1);
            world.awaitEqual();
            world.source.stopAll();
            damageLog();

            assertThat(scrub(1)).contains(StatusCode.DAMAGE_PENDING.name());
        });
    }

    @Test
    void aHungBucketDoesNotBlockARepairFromTheSource() {
        withBackup(1, 600_000, () -> {
            bucket.faults = call -> Result.HANG;
            BooleanSupplier repaired = damageLog();
            new Scrubs(world.world).attempt(world.world.node(1), 1_000);
            world.await("the repair", 20_000, repaired);
        });
    }

    @Test
    void aFailoverDoesNotWaitForARepairFromTheBucket() {
        withBackup(1, 600_000, () -> {
            world.source.stopAll();
            bucket.faults = call -> Result.OUTAGE;
            damageLog();
            scrub(1);
            Operator.ok(world.operator.stop("all"));
            assertThat(world.writable("t0", 0)).isTrue();

            bucket.faults = call -> Result.SUCCESS;
            world.await(
                    "the repair", () -> world.world.node(1).repairs().damage().isEmpty());
        });
    }
}
