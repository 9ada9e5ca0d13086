package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.core.FollowerFetch;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileDisk;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** The real replica of node 1, with the offsets 0 to 5 in three segments of one batch each. */
public final class HostedReplica implements AutoCloseable {
    public static final LogOptions PLAIN = new LogOptions(100, Long.MAX_VALUE, 4096, 1024);
    public static final LogOptions COMPACTED = PLAIN.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0));
    static final long FLOOR_BYTES = 1 << 20;

    public final TestCluster cluster = TestCluster.onRacks("a", "b");
    public final PartitionTable table;
    final LocalPartition partition;
    final AtomicLong nowMs = new AtomicLong();

    private final AtomicLong freeBytes = new AtomicLong(1 << 30);
    private final DiskSpace space = new DiskSpace(
            Path.of("data"), () -> new DiskSpace.Measurement(freeBytes.get(), 1 << 30), () -> FLOOR_BYTES, () -> {});
    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));
    private final LogDirectory logs;

    /** @param mirror null for an ordinary topic */
    public HostedReplica(Path directory, LogOptions options, String mirror, Integer... replicas) {
        this("t", directory, options, mirror, replicas);
    }

    public HostedReplica(String topic, Path directory, LogOptions options, String mirror, Integer... replicas) {
        logs = LogDirectories.open(
                new FileDisk(FileDisk.filesMax(), path -> space),
                List.of(directory),
                name -> options,
                InstantSource.fixed(Instant.EPOCH),
                1);
        space.refresh();
        table = new PartitionTable(
                logs,
                loops,
                (name, overrides) -> options,
                Map::of,
                new LocalNode(1, nowMs::get, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), true));
        apply(new MirrorRecord.MirrorCreated("m", Map.of("failover.consistent", "true")));
        apply(new TopicRecord.TopicCreated(
                topic,
                PARTITION.topicId(),
                List.of(0),
                Map.of(),
                mirror,
                PARTITION.topicId(),
                List.of(List.of(replicas))));
        apply(new ReplicationChange.TruncationsApplied(
                1,
                cluster.epoch(1),
                List.of(new ReplicationChange.AppliedTruncation(
                        PARTITION, cluster.state().index()))));
        partition = (LocalPartition) table.replica(topic, 0).orElseThrow();
        run(log -> {
            for (long offset = 0; offset < 6; offset += 2) {
                log.appendMirrored(batch(offset, 2, 0));
            }
            partition.announceAppend();
        });
    }

    public static ByteBuffer batch(long offset, int records, int epoch) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset).leaderEpoch(epoch);
        for (int i = 0; i < records; i++) {
            batch.append(1, new byte[1], new byte[1]);
        }
        return batch.build();
    }

    public Replica replica() {
        return partition;
    }

    public void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
        table.follow(table.image(), cluster.state());
    }

    public void configure(String key, String value) {
        apply(new ConfigRecord.TopicConfigChanged(PARTITION.topicId(), Map.of(key, value)));
    }

    public void fence(int broker) {
        apply(new ReplicationChange.BrokerFenced(broker, cluster.epoch(broker)));
    }

    /** Node 2 fetches from this leader. */
    public void fetch(long startOffset, long offset) {
        partition
                .role()
                .onFetch(new FollowerFetch(2, cluster.epoch(2), partition.leaderEpoch(), offset, startOffset, false));
    }

    /** A response of node 2 to this follower's fetch. */
    public LeaderResponse response(ByteBuffer records, long highWatermark, long startOffset) {
        return new LeaderResponse(
                partition.leaderEpoch(),
                partition.view().endOffset(),
                false,
                null,
                Optional.empty(),
                records,
                highWatermark,
                startOffset,
                -1,
                -1);
    }

    void leaveFree(long bytes) {
        freeBytes.set(bytes);
        space.refresh();
    }

    void fillDiskOfNode2() {
        table.fullDisks(new FullDisks(List.of(new FullDisks.Disk(2, "data", false, false, Optional.empty()))));
    }

    public void failDisk() {
        run(log -> partition.upkeep(online -> {
            throw new StorageFault("Input/output error", null);
        }));
    }

    /** The error code that a client would get. */
    public static Errors errorOf(CompletionStage<?> stage) {
        return stage.handle((result, failure) -> failure == null ? Errors.NONE : Errors.forException(failure))
                .toCompletableFuture()
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }

    /** On the partition's loop, after its queued tasks. */
    void run(Consumer<PartitionLog> step) {
        CompletableFuture.runAsync(() -> step.accept(partition.log()), partition.loop())
                .join();
    }

    public void assertLog(long startOffset, long endOffset) {
        assertThat(partition.view()).returns(startOffset, LogView::startOffset).returns(endOffset, LogView::endOffset);
    }

    @Override
    public void close() {
        table.close();
        loops.close();
        logs.close();
        assertThat(fatal.get()).isNull();
    }
}
