package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.ENABLE;
import static io.kagami.sim.bucket.OffloadWorld.PARTITION;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.log.LogView;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.bucket.SimBucket.Operation;
import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OffloadingTest {
    private static final int ROOM_BYTES = 3 << 20;
    private static final int BATCH_BYTES = 32 << 10;
    private static final long INTERVAL_MS = 600_000;

    /** Retention, segments and the interval are far too large for the disks, which hold a third of the backlog. */
    private static void catchUp(Set<Integer> smallNodes, Consumer<OffloadWorld> scenario) {
        Map<String, String> settings = new TreeMap<>(SimBucket.settings(INTERVAL_MS, 10 * INTERVAL_MS));
        settings.putAll(Map.of("log.local.retention.ms", "", "log.roll.ms", ""));
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    OffloadWorld o = new OffloadWorld(world, 3, settings);

                    o.mirror.startMirror();
                    o.mirror.setTopicConfig(TOPIC, ENABLE, "true");
                    o.mirror.applications.admin.createTopic("own", 1, 3, Map.of());
                    o.mirror.awaitEqual();
                    int leader = o.mirror.leader(TOPIC, 0).id();
                    world.nodes().stream()
                            .filter(node -> smallNodes.contains(Math.floorMod(node.id() - leader, 3)))
                            .forEach(node -> node.data().leaveFree(World.FLOOR_BYTES + ROOM_BYTES));
                    o.mirror.run(4_000);

                    IntStream.range(0, 3 * ROOM_BYTES / BATCH_BYTES).forEach(i -> o.source.appendBatch(1, BATCH_BYTES));
                    scenario.accept(o);
                }));
    }

    private static void awaitWithoutFullDisk(OffloadWorld o, BooleanSupplier condition) {
        o.mirror.await("the catch-up", INTERVAL_MS / 3, () -> {
            o.world.nodes().stream().filter(Node::ready).forEach(node -> assertThat(
                            node.partitions().fullDisks().disks())
                    .isEmpty());
            return condition.getAsBoolean();
        });
    }

    private static void awaitCopy(OffloadWorld o) {
        awaitWithoutFullDisk(o, () -> o.views().stream().allMatch(view -> view.endOffset() == o.source.end));
    }

    private static void awaitDelay(OffloadWorld o) {
        awaitWithoutFullDisk(o, () -> o.mirror.leader(TOPIC, 0).partitions().awaitsUpload(o.id()));
        long untilMs = o.mirror.nowMs() + 10_000;
        awaitWithoutFullDisk(o, () -> o.mirror.nowMs() > untilMs);
    }

    @Test
    @Tag("full")
    void aCatchUpFillsNoDiskAndOutlastsItsLeaderWithinOneInterval() {
        catchUp(Set.of(0, 1, 2), o -> {
            awaitWithoutFullDisk(o, () -> o.views().get(0).endOffset() > o.source.end / 2);
            o.mirror.failOver(TOPIC, 0);
            awaitCopy(o);
            o.mirror.restartAll();
            awaitCopy(o);
            o.assertReadable(o.mirror.applications);
        });
    }

    @Test
    @Tag("full")
    void aCatchUpWaitsForAFollowersSmallDiskAndSaysSo() {
        catchUp(Set.of(1), o -> {
            o.setBucket(Result.OUTAGE);
            awaitDelay(o);
            assertThat(o.mirror.operator.status(TOPIC, 0).notes()).contains(StatusCode.OFFLOAD_BEHIND.of());
            assertThat(o.mirror.operator.check(TOPIC).findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.OFFLOAD_BEHIND));
            o.setBucket(Result.SUCCESS);
            awaitCopy(o);
        });
    }

    @Test
    void aWaitingCatchUpLeavesRoomForOtherTopicsAndAFailover() {
        catchUp(Set.of(0, 1, 2), o -> {
            o.setBucket(Result.OUTAGE);
            awaitDelay(o);
            assertThat(o.mirror.applications.produce("own", 0)).isZero();
            long end = o.views().get(0).endOffset();
            Operator.ok(o.mirror.operator.stop(TOPIC, Permit.FORCE));
            assertThat(o.mirror.applications.produce(TOPIC, 0)).isGreaterThanOrEqualTo(end);
        });
    }

    /** The first cut needs the whole backlog, so its hold must not keep that on the disks. */
    @Test
    @Tag("full")
    void aCatchUpDoesNotWaitForItsFirstConsistentCut() {
        catchUp(Set.of(0, 1, 2), o -> {
            Operator.ok(o.mirror.operator.alter("failover.consistent", "true"));
            awaitCopy(o);
        });
    }

    /** Aiven#820: one upload never returned, and its partition was never offloaded again. */
    @Test
    void hungUploadsAreRepeated() {
        OffloadWorld.simulate(1, o -> {
            AtomicInteger hangs = new AtomicInteger(6);
            o.bucket.timeoutMs = 25_000;
            o.bucket.faults = call ->
                    call.operation() == Operation.PUT && call.key().contains("/data/") && hangs.getAndDecrement() > 0
                            ? Result.HANG
                            : Result.SUCCESS;
            o.append(30);
            o.mirror.await("the timeouts", () -> hangs.get() < 0);
            o.evictAll();
            o.assertReadable(o.mirror.applications);
        });
    }

    /** KAFKA-16073: a fetch between the removal of a segment and the move of the local start offset was out of range. */
    @Test
    void fetchesAtTheLocalStartSurviveItsEviction() {
        OffloadWorld.simulate(1, o -> {
            o.world.nodes().get(0).data().slow(20);
            Set<Long> starts = new TreeSet<>();
            for (int step = 0; step < 600; step++) {
                o.append(step % 30 == 0 ? 1 : 0);
                long start = o.views().get(0).localStartOffset();
                starts.add(start);
                var fetched = o.mirror.applications.records.fetch(PARTITION, start, IsolationLevel.READ_UNCOMMITTED, 1);
                assertThat(fetched.data().logStartOffset()).isZero();
                assertThat(fetched.batches()).first().returns(start, RecordBatch::baseOffset);
                o.world.sleep(15);
            }
            assertThat(starts).hasSizeGreaterThan(2);
        });
    }

    /** KAFKA-16511: after elections had left overlapping uploads, expired ones were never deleted. */
    @Test
    @Tag("full")
    void retentionFreesTheChunksOfAllLeadersOneByOne() {
        OffloadWorld.simulate(3, o -> {
            o.append(30);
            o.mirror.run(500);
            o.mirror.failOver(TOPIC, 0);
            o.mirror.restartAll();
            o.evictAll();
            long expiredEnd = o.source.end;
            List<String> expired = chunkKeys(o);
            o.append(30);
            o.evictAll();
            Operator.ok(o.mirror.operator.stop(TOPIC));
            o.mirror.setTopicConfig(TOPIC, "retention.bytes", "8000");
            o.mirror.await("the retention", () -> o.views().stream().allMatch(view -> view.startOffset() > expiredEnd));
            o.mirror.await("the collection", () -> Collections.disjoint(o.bucket.keys(), expired));

            assertThat(o.views()).allMatch(view -> view.startOffset() < view.localStartOffset());
            assertThat(o.head().chunks().sizeInBytes()).isBetween(7_000L, 11_000L);
        });
    }

    private static List<String> chunkKeys(OffloadWorld o) {
        return assertDoesNotThrow(() -> new BucketReader(o.bucket.view())
                        .layout(o.id(), o.head(), 0, o.head().chunkedEnd()))
                .runs()
                .stream()
                .map(run -> run.object().key().path())
                .toList();
    }

    @Test
    void aDeletionAmongEvictedRecordsNeedsNoBucket() {
        OffloadWorld.simulate(3, o -> {
            Operator.ok(o.mirror.operator.stop(TOPIC));
            o.setBucket(Result.HANG);
            assertThat(o.mirror.applications.<Long>retry(
                            () -> o.mirror.applications.records.deleteBefore(PARTITION, 10)))
                    .isEqualTo(10);
        });
    }

    @Test
    void theDigestOfAnEvictedRecordFollowsItsDeletion() {
        OffloadWorld.simulate(3, o -> {
            o.mirror.applications.alterConfig(
                    ConfigResource.Type.BROKER, "", "log.disk.min.free.bytes", "1000000000000");
            o.mirror.run(2_000);
            Operator.ok(o.mirror.operator.pause(TOPIC));
            o.source.trim(10);
            o.mirror.applications.retry(() -> o.mirror.applications.records.deleteBefore(PARTITION, 10));
            o.mirror.await("the digests", () -> o.views().stream()
                    .allMatch(view -> view.startOffset() < view.localStartOffset()
                            && view.startDigest()
                                    .filter(digest -> digest.value() > 0)
                                    .isPresent()));
        });
    }

    @Test
    @Tag("full")
    void aLogWithoutALocalBatchResumesMirroringAndFailsOverInAnOutage() {
        OffloadWorld.simulate(3, o -> {
            evictWhole(o);
            o.mirror.crash(true);
            evictWhole(o);
            o.setBucket(Result.OUTAGE);
            o.mirror.crash(true);
            o.mirror.run(10_000);
            Operator.ok(o.mirror.operator.stop(TOPIC, Permit.FORCE));
            assertThat(o.mirror.applications.produce(TOPIC, 0)).isGreaterThanOrEqualTo(o.source.end);
        });
    }

    private static void evictWhole(OffloadWorld o) {
        o.source.appendBatch(1, 1 << 20);
        o.awaitEvicted(o.source.end);
    }

    @Test
    @Tag("full")
    void noReplicaEvictsALostChunkBeforeItIsUploadedAgain() {
        OffloadWorld.simulate(3, o -> {
            o.mirror.setTopicConfig(TOPIC, "local.retention.ms", "600000");
            o.append(30);
            o.mirror.await("the offloaded end", () -> o.head().offloadedEnd() == o.source.end);
            o.bucket.faults = call ->
                    call.operation() == Operation.PUT && call.key().contains("/data/")
                            ? Result.THROTTLED
                            : Result.SUCCESS;
            List<String> chunks = chunkKeys(o);
            o.bucket.lose(chunks.get(chunks.size() - 1));
            o.mirror.await("the audit", () -> o.world.image().bucket().loss().isPresent());
            o.mirror.run(5_000);
            long end = o.source.end;
            o.source.appendBatch(1, 10);
            o.mirror.setTopicConfig(TOPIC, "local.retention.ms", "1000");
            o.mirror.run(10_000);
            assertThat(o.views()).allMatch(view -> view.localStartOffset() < end);

            o.setBucket(Result.SUCCESS);
            o.awaitEvicted(end);
            o.assertReadable(o.mirror.applications);
        });
    }

    @Test
    void theCopyRateLimitsTheChunks() {
        OffloadWorld.simulate(1, Map.of("remote.log.manager.copy.max.bytes.per.second", "2000"), o -> {
            long sinceMs = o.mirror.nowMs();
            long before = o.head().chunks().sizeInBytes();
            o.append(60);
            o.evictAll();
            assertThat((o.head().chunks().sizeInBytes() - before) * 1_000 / (o.mirror.nowMs() - sinceMs))
                    .isBetween(1_000L, 2_200L);
        });
    }

    @Test
    void localCopiesStayWhileTheBucketLacksItsObjects() {
        OffloadWorld.simulate(1, o -> {
            o.mirror.setTopicConfig(TOPIC, "local.retention.ms", "30000");
            long localStart = o.views().get(0).localStartOffset();
            o.append(30);
            o.mirror.await("the offloaded end", () -> o.head().offloadedEnd() > localStart + 60);
            o.bucket.awaitPoint();
            o.bucket.keys().forEach(o.bucket::lose);
            o.mirror.run(40_000);
            assertThat(o.views().get(0).localStartOffset()).isEqualTo(localStart);
        });
    }

    @Test
    void nothingIsEvictedUntilAPointHasIt() {
        OffloadWorld.simulate(3, o -> {
            long end = o.source.end;
            o.bucket.faults = call ->
                    call.operation() == Operation.PUT && call.key().contains("/points/")
                            ? Result.OUTAGE
                            : Result.SUCCESS;
            o.append(20);
            o.mirror.await("the offloaded end", () -> o.head().offloadedEnd() > end + 40);
            o.mirror.run(5_000);
            assertThat(o.views()).extracting(LogView::localStartOffset).allMatch(start -> start <= end);

            o.setBucket(Result.SUCCESS);
            o.evictAll();
            o.assertReadable(o.mirror.applications);
        });
    }
}
