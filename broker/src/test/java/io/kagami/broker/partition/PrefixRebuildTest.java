package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.core.PrefixCodec;
import io.kagami.log.EvictedRange;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 2 leads a writable partition without node 1. Its head has the offsets 1 to 5, whose epochs are 0, 1, 1, 2 and 2, and has offloaded those below 4. */
class PrefixRebuildTest {
    private static final LogPrefix PREFIX = new LogPrefix(
            new EvictedRange(1, 4, 300, 9, EpochHistory.EMPTY.assign(0, 1).assign(1, 2)),
            ProducerSnapshot.write(new ProducerTable()));

    private final TestCluster cluster = TestCluster.of(2).withTopic("t", 1, 2, 1);
    private final CompletableFuture<Void> download = new CompletableFuture<>();
    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));

    private volatile long batchesEnd = 4;
    private LogDirectory logs;
    private PartitionTable table;
    private LocalPartition partition;

    @BeforeEach
    void start(@TempDir Path directory) {
        logs = FileLogDirectory.open(directory, name -> LogOptions.DEFAULT, InstantSource.system());
        table = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> LogOptions.DEFAULT,
                Map::of,
                new LocalNode(1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
        table.readEvictedFrom((id, head) -> (RemoteLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RemoteLog.class}, (self, method, arguments) -> {
                    if (!download.isDone()) {
                        throw NotLocalException.downloading(download);
                    }
                    return method.getName().equals("endOffset") ? batchesEnd : PREFIX;
                }));
        cluster.changeIsr(2);
        apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "c", 0, List.of())));
        long round = cluster.state().index();
        ChunkRef chunk = new ChunkRef(new ObjectRef(new ObjectKey("c", round, 0), 1, 1), 1, 6, 0);
        BucketHead head = new BucketHead(
                        0,
                        1,
                        1,
                        6,
                        new ChunkList(List.of(), List.of(chunk)),
                        Optional.empty(),
                        0,
                        BucketHead.Facts.NONE,
                        4)
                .upTo(new LastBatch(5, 2, 0), 1);
        apply(new BucketRecord.HeadsCommitted(
                round, List.of(new HeadUpdate(PARTITION, cluster.partition().leaderEpoch(), head, round))));
        partition = (LocalPartition) table.replica("t", 0).orElseThrow();
    }

    @AfterEach
    void close() {
        table.close();
        loops.close();
        logs.close();
        assertThat(fatal.get()).isNull();
    }

    private void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
        table.follow(table.image(), cluster.state());
    }

    private void run(Runnable step) {
        partition.owner().submit(step).join();
    }

    private static ByteBuffer batch() {
        return new BatchBuilder(Codec.NONE).append(0, null, new byte[1]).build();
    }

    private void electWith(int... epochs) {
        for (int epoch : epochs) {
            run(() -> {
                partition.log().append(batch(), epoch);
                partition.announceAppend();
            });
        }
        cluster.fence(2);
        apply(new ReplicationChange.LeadersElected(true, List.of(PARTITION)));
        assertThat(cluster.partition().leader()).isOne();
    }

    private void assertWaitsForDownload() {
        assertThatThrownBy(partition.append(batch()).toCompletableFuture()::join)
                .hasCauseInstanceOf(NotLeaderOrFollowerException.class);
        assertThat(table.get("t", 0)).isEmpty();
        assertThat(partition.backup().committedEnd()).isNegative();
        download.complete(null);
        run(() -> {});
    }

    private void assertLeads(long start, long localStart, long end) {
        assertThat(table.get("t", 0).orElseThrow().view())
                .returns(start, LogView::startOffset)
                .returns(localStart, LogView::localStartOffset)
                .returns(end, LogView::endOffset)
                .returns(1, view -> view.epochAt(3));
        assertThat(partition.highWatermark()).isEqualTo(end);
        assertThat(partition.append(batch()).toCompletableFuture().join().baseOffset())
                .isEqualTo(end);
    }

    @Test
    void anEmptyLogIsRebuilt() {
        electWith();
        assertWaitsForDownload();
        assertLeads(1, 4, 4);
    }

    @Test
    void offsetsWhoseBatchesWereCompactedAreNotReused() {
        batchesEnd = 1;
        electWith();
        assertWaitsForDownload();
        assertThat(table.get("t", 0).orElseThrow().view())
                .returns(4L, LogView::endOffset)
                .returns(0L, LogView::sizeInBytes);
    }

    @Test
    void aRebuildRevivesNoDeletedRecord() {
        run(() -> partition.log().restartAt(2));
        electWith(1);
        assertWaitsForDownload();
        assertLeads(2, 4, 4);
    }

    @Test
    void uncommittedBatchesGiveWayToTheOffloadedOnes() {
        electWith(0, 0, 0, 0, 0, 0, 0);
        assertWaitsForDownload();
        assertLeads(1, 4, 4);
    }

    @Test
    void aLogThatDivergesAfterTheOffloadedRangeStays() {
        electWith(0, 0, 1, 1, 1);
        assertWaitsForDownload();
        assertLeads(1, 1, 5);
    }

    @Test
    void aLogInTheLastEpochLeadsWithoutTheBucket() {
        electWith(0, 0, 1, 1, 2);
        assertLeads(1, 1, 5);
    }

    @Test
    void aDeposedLeaderKeepsItsLog() {
        electWith(0, 0);
        apply(new ReplicationChange.BrokerFenced(1, cluster.epoch(1)));
        assertWaitsForDownload();
        assertThat(partition.view().endOffset()).isEqualTo(2);
        assertThat(partition.settled()).isTrue();
    }

    @Test
    void aFollowerRefusesADamagedPrefix() {
        ByteBuffer bytes = PrefixCodec.write(PREFIX);
        assertThat(PrefixCodec.write(PrefixCodec.read(bytes))).isEqualTo(bytes);
        assertThatThrownBy(() -> PrefixCodec.read(bytes.put(11, (byte) 2))).isInstanceOf(CorruptRecordException.class);
        assertThatThrownBy(() -> PrefixCodec.read(ByteBuffer.allocate(0))).isInstanceOf(CorruptRecordException.class);
    }
}
