package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.TestNodes;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The last step of a stop makes a partition writable, unless the topic has been started again. */
class LocalBrokerTest {
    private static final Uuid ID = new Uuid(7, 8);

    @TempDir
    Path directory;

    private RaftCluster cluster;
    private LogDirectory logs;
    private PartitionLoops loops;
    private PartitionTable partitions;

    /** Runs when the partitions have applied a metadata change that is not published yet. */
    private volatile Runnable beforePublishing = () -> {};

    @BeforeEach
    void open() {
        cluster = RaftCluster.start(directory.resolve("meta"), 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        logs = FileLogDirectory.open(directory.resolve("data"), name -> LogOptions.DEFAULT, InstantSource.system());
        loops = new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        partitions = new PartitionTable(
                logs, loops, (topic, overrides) -> LogOptions.DEFAULT, Map::of, TestNodes.UNREGISTERED);

        cluster.prepare((before, after) -> {
            partitions.follow(before, after);
            beforePublishing.run();
        });
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        get(cluster.createTopic("t", ID, List.of(10), Map.of(), "m", ID, Placement.automatic(1)));
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        get(partition().closeMirror());
    }

    @AfterEach
    void close() {

        partitions.close();
        loops.close();
        logs.close();
        cluster.close();
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    private Partition partition() {
        return partitions.get(ID, 0).orElseThrow();
    }

    private LocalBroker broker() {
        return new LocalBroker(
                cluster, partitions, null, new MirrorChanges(cluster, InstantSource.system(), Runnable::run));
    }

    private CompletionStage<?> release() {
        return broker().closeMirror(new MirrorPartition("m", "t", ID, 0), true);
    }

    private void start() {
        get(cluster.propose(new TopicAdopted(ID, "m", ID, Set.of())));
    }

    private void assertOnlyTheMirrorAppends() {
        assertThat(partition().mode()).isEqualTo(Partition.Mode.MIRRORED);
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        batch.append(0, new byte[1], new byte[1]);
        assertThat(get(partition().appendMirrored(0, batch.build())).result()).isEqualTo(Result.APPENDED);
    }

    @Test
    void aPartitionThatIsNoLongerLedRefusesTheEngineWithAnExpectedOutcome() {
        MirrorPartition gone = new MirrorPartition("m", "t", ID, 0);
        get(release());
        get(cluster.propose(new TopicDeleted(ID)));

        assertThat(get(broker().appendMirrored(gone, 0, ByteBuffer.allocate(0))).result())
                .isEqualTo(Result.NOT_MIRRORED);
        assertThatThrownBy(() -> get(broker().times(gone, 0))).hasCauseInstanceOf(NotLeaderOrFollowerException.class);
    }

    @Test
    void onlyTheTransactionsThatTheCutKeepsAreCommitted() {
        start();
        for (int producer = 0; producer < 3; producer++) {
            ByteBuffer batch = new BatchBuilder(Codec.NONE)
                    .baseOffset(producer)
                    .leaderEpoch(0)
                    .producer(producer, (short) 0, 0)
                    .transactional()
                    .append(0, new byte[1], new byte[1])
                    .build();
            assertThat(get(partition().appendMirrored(producer, batch)).result())
                    .isEqualTo(Result.APPENDED);
        }
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        get(partition().closeMirror());
        MirrorPartition id = new MirrorPartition("m", "t", ID, 0);
        int epoch = get(broker().raiseLeaderEpoch(id, 1)).leaderEpoch();

        // The open transaction of producer 2 is not the kept one, because it begins beyond the cut.
        get(broker().commitOpen(id, epoch, new PartitionCut(0, 0, 2, List.of(1L, 2L), List.of(0L), null)));

        assertThat(get(broker().abortOpen(id, epoch)))
                .extracting(aborted -> aborted.producerId())
                .containsExactly(0L, 2L);
    }

    @Test
    void releaseBeforeAStart() {
        assertThat(partition().mode()).isEqualTo(Partition.Mode.MIRRORED);
        get(release());
        assertThat(partition().mode()).isEqualTo(Partition.Mode.WRITABLE);
        start();
        assertOnlyTheMirrorAppends();
    }

    @Test
    void releaseDuringAStart() {
        CompletableFuture<Object> released = new CompletableFuture<>();
        beforePublishing = () -> {
            beforePublishing = () -> {};
            release().thenAccept(released::complete);
        };
        start();
        get(released);
        assertOnlyTheMirrorAppends();
    }

    @Test
    void releaseAfterAStart() {
        start();
        get(release());
        assertOnlyTheMirrorAppends();
    }
}
