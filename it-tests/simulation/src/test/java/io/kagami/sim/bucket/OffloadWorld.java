package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.sim.Seeds;
import io.kagami.sim.cut.Pipelines;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;

/** A cluster that mirrors the topic "t0" with one partition, and offloads it in chunks of a few batches. */
public final class OffloadWorld {
    public static final String TOPIC = "t0";
    public static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    public static final String ENABLE = "remote.storage.enable";

    private static final int CHUNK_BYTES = 2_048;
    private static final int FIRST_TRANSACTIONS = 12;
    private static final long PATIENCE_MS = 120_000;

    public final World world;
    public final SimBucket bucket;
    public final MirrorWorld mirror;
    public final SourceLog source;
    /** Of the server file, also for a {@link Recovered} node. */
    public final Map<String, String> settings = new TreeMap<>(SimBucket.settings(1_000, 10_000));

    /** Starts the cluster, but not the mirror. */
    public OffloadWorld(World world, int nodes, Map<String, String> overrides) {
        settings.putAll(Pipelines.SETTINGS);
        settings.put("log.local.retention.ms", "1000");
        settings.put("log.roll.ms", "1000");
        settings.put("remote.log.storage.system.enable", "true");
        settings.putAll(overrides);
        world.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, CHUNK_BYTES);
        this.world = world;
        this.bucket = new SimBucket(world);
        this.mirror = new MirrorWorld(world, nodes, settings);
        // A cut would hold back the eviction of the newest batches.
        mirror.configs.put("failover.mode", "covered");
        this.source = mirror.source.create(TOPIC, 1).partitions.get(0);
    }

    public static void simulate(int nodes, Consumer<OffloadWorld> scenario) {
        simulate(nodes, Map.of(), scenario);
    }

    /** The scenario begins when all replicas have evicted the first 48 offsets. */
    public static void simulate(int nodes, Map<String, String> overrides, Consumer<OffloadWorld> scenario) {
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    OffloadWorld offloading = offloaded(world, nodes, overrides);
                    scenario.accept(offloading);
                    offloading.mirror.auditor.audit();
                }));
    }

    static OffloadWorld offloaded(World world, int nodes, Map<String, String> overrides) {
        OffloadWorld offloading = new OffloadWorld(world, nodes, overrides);
        offloading.append(FIRST_TRANSACTIONS);
        offloading.mirror.startMirror();
        offloading.mirror.setTopicConfig(TOPIC, ENABLE, "true");
        offloading.evictAll();
        return offloading;
    }

    /** Each transaction takes four offsets on the source, and encloses a plain batch. The first and every third one aborts. */
    public void append(int transactions) {
        for (int i = 0; i < transactions; i++) {
            long producerId = 100 + source.end;
            source.appendTransactional(producerId);
            source.appendBatch(2, 250);
            source.endTransaction(producerId, i % 3 != 0);
        }
    }

    /** Waits until the running replicas have evicted all that the source has now. It appends one more batch, so that the segment can roll. */
    public void evictAll() {
        long end = source.end;
        mirror.await(
                "the copy",
                () -> mirror.log(TOPIC, 0) != null && mirror.log(TOPIC, 0).end() >= end);
        mirror.run(2_000);
        source.appendBatch(1, 10);
        mirror.await("the last batch", () -> mirror.log(TOPIC, 0).end() == source.end);
        awaitEvicted(end);
    }

    public void awaitEvicted(long offset) {
        world.await(
                PATIENCE_MS,
                () -> !views().isEmpty() && views().stream().allMatch(view -> view.localStartOffset() >= offset),
                () -> "The local logs start at "
                        + views().stream().map(LogView::localStartOffset).toList() + " instead of " + offset + ": "
                        + head());
    }

    /** The logs of the ready nodes. A scenario must not read their evicted batches. */
    public List<LogView> views() {
        return world.nodes().stream()
                .filter(Node::ready)
                .flatMap(node -> node.partitions().replica(TOPIC, 0).stream())
                .filter(Partition::readable)
                .map(Partition::view)
                .toList();
    }

    public PartitionId id() {
        return new PartitionId(mirror.topic(TOPIC).id(), 0);
    }

    public BucketHead head() {
        return mirror.auditor.image().bucket().head(id());
    }

    /** All further calls of the bucket get this result. */
    public void setBucket(SimBucket.Result result) {
        world.note("FAULT", "all bucket calls get " + result);
        bucket.faults = call -> result;
    }

    /** A {@code read_committed} consumer of that cluster must get the source's records. */
    public void assertReadable(Applications reader) {
        List<RecordBatch> batches =
                source.history.values().stream().map(SourceLog.Batch::decode).toList();
        assertThat(reader.client.retry(PATIENCE_MS, () -> reader.records.consume(PARTITION, source.start, source.end)))
                .isEqualTo(new Contents(source.start, source.end, batches).visible());
    }
}
