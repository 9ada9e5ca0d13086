package io.kagami.broker.mirror.ports;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Fakes.overriding;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 leads a partition with the offsets 0 to 5. */
class LocalBrokerPromisesTest {
    private static final MirrorPartition ID = new MirrorPartition("m", "t", PARTITION.topicId(), 0);

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private LocalBroker broker(Partitions partitions) {
        return new LocalBroker(replica.cluster.asNode(1, record -> new CompletableFuture<>()), partitions, null, null);
    }

    private Partitions with(Map<String, Object> results, BucketState bucket) {
        return fake(
                Partitions.class,
                Map.of(
                        "get",
                        Optional.of(overriding(Partition.class, replica.replica(), results)),
                        "image",
                        fake(ClusterImage.class, Map.of("bucket", bucket))));
    }

    @ParameterizedTest
    @CsvSource({"force, force", "force, committed", "append, force", "append, committed", "reset, committed"})
    void aWriteEndsOnlyWhenItIsOnDiskAndReplicated(String call, String awaited) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, null, 1);
        CompletableFuture<Void> pending = new CompletableFuture<>();
        Map<String, Object> results = new HashMap<>(Map.of(
                "append", completedFuture(get(replica.replica().append(HostedReplica.batch(0, 1, 0)))),
                "resetProducers", completedFuture(new LocalPartitions.Reset(null, 0)),
                "force", completedFuture(null),
                "committed", completedFuture(null)));
        results.put(awaited, pending);
        LocalBroker broker = broker(with(results, BucketState.NONE));

        CompletionStage<?> done = switch (call) {
            case "force" -> broker.force(ID);
            case "append" -> broker.append(ID, null);
            default -> broker.resetProducers(ID, 0, 0);
        };

        assertThat(done).isNotDone();
        pending.complete(null);
        assertThat(done).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({"6, 8", "7, 6"})
    void aLogThatIsShorterThanItsBackupLowersThatBeforeItGrows(long backupEnd, long endOffset) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1);
        BucketHead head = new BucketHead(
                1,
                1,
                0,
                backupEnd,
                new ChunkList(List.of(), List.of()),
                Optional.of(new ObjectRef(new ObjectKey("p", 1, 1), 0, 1)),
                0,
                BucketHead.Facts.NONE);
        BucketState bucket = new BucketState(
                BucketState.Target.NONE,
                BucketState.NONE.progress(),
                0,
                Map.of(PARTITION, head),
                List.of(),
                Optional.empty(),
                false);

        get(broker(with(Map.of("remove", completedFuture(Optional.empty())), bucket))
                .appendMirrored(ID, 6, HostedReplica.batch(6, 2, 0)));

        replica.assertLog(0, endOffset);
    }

    @Test
    void theMarksOfAStopNameWhereItsAbortedTransactionsBegan() {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1);
        LocalBroker broker = broker(replica.table);
        for (long producer : List.of(6L, 7L)) {
            get(broker.appendMirrored(
                    ID,
                    producer,
                    new BatchBuilder(Codec.NONE)
                            .baseOffset(producer)
                            .leaderEpoch(0)
                            .producer(producer, (short) 0, 0)
                            .transactional()
                            .append(producer, null, new byte[1])
                            .build()));
        }
        get(broker.closeMirror(ID, false));
        get(replica.replica().commitOpen(0, open -> open.producerId() == 6));
        get(broker.abortOpen(ID, 0));
        get(broker.resetProducers(ID, 0, 0));

        LocalPartitions.StopMarks marks = get(broker.stopMarks(ID, 8));

        assertThat(marks.lastTimestampMs()).isEqualTo(7);
        assertThat(marks.endOffset()).isEqualTo(11);
        assertThat(marks.aborted())
                .extracting(each -> each.producerId(), each -> each.firstOffset())
                .containsExactly(tuple(7L, 7L));
    }
}
