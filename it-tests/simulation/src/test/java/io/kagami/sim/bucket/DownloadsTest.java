package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.ENABLE;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.config.ConfigFault;
import io.kagami.log.LogView;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Records return from the bucket to the disks, when offloading is turned off and after a take-over. */
class DownloadsTest {
    private static final TopicPartition TABLE = new TopicPartition("table", 0);

    private static boolean reports(OffloadWorld o, StatusCode code) {
        return o.mirror.operator.check(".*").findings().stream()
                .anyMatch(found -> found.notice() != null && found.notice().is(code));
    }

    private static void awaitFinding(OffloadWorld o, StatusCode code) {
        for (int seconds = 0; !reports(o, code); seconds++) {
            assertThat(seconds).as(code.name()).isLessThan(30);
            o.mirror.run(1_000);
        }
    }

    private static void assertBecomesWhole(OffloadWorld o) {
        o.mirror.await("the download", () -> !o.head().isOffloaded());
        assertThat(o.views()).hasSameSizeAs(o.world.nodes()).allMatch(view -> view.localStartOffset() == 0);
        o.setBucket(Result.OUTAGE);
        o.assertReadable(o.mirror.applications);
        o.setBucket(Result.SUCCESS);
    }

    @Test
    @Tag("full")
    void theBucketKeepsItsRoleUntilTheLastReplicaIsWhole() {
        OffloadWorld.simulate(3, o -> {
            Node full = o.world.nodes().stream()
                    .filter(node -> node != o.mirror.leader(TOPIC, 0))
                    .findFirst()
                    .orElseThrow();
            o.setBucket(Result.OUTAGE);
            o.mirror.setTopicConfig(TOPIC, ENABLE, "false");
            awaitFinding(o, StatusCode.BUCKET_DOWNLOAD_FAILED);
            full.data().leaveFree(World.FLOOR_BYTES * 3 / 4);
            o.setBucket(Result.SUCCESS);
            awaitFinding(o, StatusCode.BUCKET_DOWNLOAD_NO_SPACE);
            o.mirror.await(
                    "two whole logs",
                    () -> o.views().stream()
                                    .filter(view -> view.evicted().isEmpty())
                                    .count()
                            == 2);
            o.mirror.run(3_000);
            o.mirror.kill(full, true);
            o.mirror.run(12_000);
            assertThat(o.head().isOffloaded()).isTrue();

            full.data().volume().capacity(Drive.CAPACITY_BYTES);
            full.start();
            o.mirror.await("the node", full::ready);
            assertBecomesWhole(o);
            assertThat(reports(o, StatusCode.BUCKET_DOWNLOAD_NO_SPACE)).isFalse();
        });
    }

    @Test
    void offloadingCanBeTurnedOffAndOnAgain() {
        OffloadWorld.simulate(1, o -> {
            for (int turn = 0; turn < 2; turn++) {
                o.mirror.setTopicConfig(TOPIC, ENABLE, "false");
                assertBecomesWhole(o);
                o.mirror.crash(true);
                o.mirror.setTopicConfig(TOPIC, ENABLE, "true");
                o.append(30);
                o.evictAll();
            }
            o.assertReadable(o.mirror.applications);
        });
    }

    private static void put(Applications clients, OffloadWorld o, int key, Integer value) {
        SimpleRecord record = new SimpleRecord(
                o.mirror.source.env.wallMs(), new byte[] {(byte) key}, value == null ? null : new byte[value]);
        clients.retry(() -> clients.records.produce(TABLE, null, MemoryRecords.withRecords(Compression.NONE, record)));
        o.mirror.run(300);
    }

    private static Map<Integer, Integer> table(Recovered copy) {
        Map<Integer, Integer> table = new TreeMap<>();
        copy.applications
                .retry(() ->
                        copy.applications.records.consume(TABLE, 0, view(copy).endOffset()))
                .forEach(record -> table.compute(
                        (int) record.key().get(0), (key, old) -> record.hasValue() ? record.valueSize() : null));
        return table;
    }

    private static LogView view(Recovered copy) {
        return copy.node.partitions().replica(TABLE.topic(), 0).orElseThrow().view();
    }

    @Test
    void aCompactedTopicIsServedFromTheBucketAndATakeOverEndsTheNeedForTheOriginal() {
        OffloadWorld.simulate(1, o -> {
            o.world.scheduler().hooks().lower(Threshold.SMALL_LOGS_BYTES, 1);
            Applications original = o.mirror.applications;
            original.admin.createTopic(
                    TABLE.topic(),
                    1,
                    1,
                    Map.of("cleanup.policy", "compact", "delete.retention.ms", "0", "min.cleanable.dirty.ratio", "0"));
            for (int i = 0; i < 30; i++) {
                put(original, o, i < 2 ? i : 2 + i % 2, 300 + i);
            }
            put(original, o, 0, null);
            PointKey point = o.bucket.awaitPoint();
            o.world.nodes().forEach(Node::kill);

            Recovered copy = new Recovered(o.world, "copy", o.settings).open(point);
            o.mirror.run(3_000);
            assertThat(view(copy).localStartOffset()).isPositive();
            assertThat(table(copy)).isEqualTo(Map.of(1, 301, 2, 328, 3, 329));
            o.assertReadable(copy.applications);

            o.mirror.operator.via(
                    copy.node,
                    () -> assertThat(o.mirror
                                    .operator
                                    .cli("bucket", "take-over", "--yes")
                                    .exitCode())
                            .isZero());
            put(copy.applications, o, 2, null);
            o.mirror.await(
                    "the compaction",
                    () -> view(copy).evicted().isEmpty() && view(copy).compactedTo() > 0);
            o.mirror.await(
                    "the end of the pin",
                    120_000,
                    () -> o.bucket.keys().stream().noneMatch(key -> key.contains(Points.inheritedPinName(""))));
            o.bucket.keys().stream()
                    .filter(key -> key.startsWith(point.prefix()))
                    .forEach(o.bucket::lose);
            PointKey own = o.bucket.points().stream()
                    .filter(PointKey::complete)
                    .max(Comparator.comparingLong(PointKey::round))
                    .orElseThrow();
            assertThat(table(copy)).isEqualTo(Map.of(1, 301, 3, 329));

            Recovered second = new Recovered(o.world, "second", o.settings).open(own);
            assertThat(table(second)).isEqualTo(table(copy));
            o.assertReadable(second.applications);
        });
    }

    @Test
    void aDownloadLeavesAMarginAboveTheFloorToNewRecords() {
        OffloadWorld.simulate(1, o -> {
            // The margin of a disk with this much in use is as large as the floor.
            o.world
                    .node(1)
                    .process()
                    .call(() -> Files.write(
                            o.world.node(1).process().path(Node.DATA + "/ballast"),
                            new byte[4 * (int) World.FLOOR_BYTES]));
            o.world.node(1).data().leaveFree(World.FLOOR_BYTES * 7 / 4);
            o.mirror.run(2_000);
            o.mirror.setTopicConfig(TOPIC, ENABLE, "false");
            o.mirror.run(5_000);
            assertThat(o.views()).allMatch(view -> view.localStartOffset() > 0);

            o.world.node(1).data().volume().capacity(Drive.CAPACITY_BYTES);
            assertBecomesWhole(o);
        });
    }

    @Test
    void aNodeDoesNotStartWithoutTheBucketThatHasTheOnlyCopy() {
        OffloadWorld.simulate(1, o -> {
            Node node = o.world.node(1);
            Map<String, String> settings = Map.copyOf(node.settings());
            node.kill();
            node.settings().keySet().removeIf(key -> key.startsWith("bucket.") || key.startsWith("remote."));
            node.expectFailure(failure -> Causes.of(failure) instanceof ConfigFault);
            node.start();
            o.world.await(30_000, () -> !node.running(), () -> "The node is not refused");

            node.settings().putAll(settings);
            node.start();
            o.mirror.await("the node", node::ready);
            o.assertReadable(o.mirror.applications);
        });
    }
}
