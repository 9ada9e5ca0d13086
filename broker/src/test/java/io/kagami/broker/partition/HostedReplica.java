package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** The real replica of node 1, with the offsets 0 to 5 in three segments of one batch each. */
final class HostedReplica implements AutoCloseable {
    static final LogOptions PLAIN = new LogOptions(100, Long.MAX_VALUE, 4096, 1024);
    static final LogOptions COMPACTED = PLAIN.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0));

    final TestCluster cluster = TestCluster.of(2);
    final PartitionTable table;
    final LocalPartition partition;

    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));
    private final LogDirectory logs;

    /** @param mirror null for an ordinary topic */
    HostedReplica(Path directory, LogOptions options, String mirror, Integer... replicas) {
        logs = FileLogDirectory.open(directory, name -> options, InstantSource.fixed(Instant.EPOCH));
        table = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> options,
                Map::of,
                new LocalNode(1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
        apply(new MirrorRecord.MirrorCreated("m", Map.of("failover.consistent", "true")));
        apply(new TopicRecord.TopicCreated(
                "t",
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
        partition = (LocalPartition) table.replica("t", 0).orElseThrow();
        run(log -> {
            for (long offset = 0; offset < 6; offset += 2) {
                log.appendMirrored(batch(offset, 2, 0));
            }
            partition.announceAppend();
        });
    }

    static ByteBuffer batch(long offset, int records, int epoch) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset).leaderEpoch(epoch);
        for (int i = 0; i < records; i++) {
            batch.append(1, new byte[1], new byte[1]);
        }
        return batch.build();
    }

    void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
        table.follow(table.image(), cluster.state());
    }

    /** On the partition's loop, after its queued tasks. */
    void run(Consumer<PartitionLog> step) {
        CompletableFuture.runAsync(() -> step.accept(partition.log()), partition.loop())
                .join();
    }

    void assertLog(long startOffset, long endOffset) {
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
