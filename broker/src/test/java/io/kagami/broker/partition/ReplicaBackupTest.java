package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.protocol.platform.Platform;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaBackupTest {
    private static final long HOUR_MS = 3_600_000;

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private ReplicaBackup backupOf(String topic) {
        replica = new HostedReplica(topic, directory, HostedReplica.COMPACTED, null, 1);
        return replica.partition.backup();
    }

    @ParameterizedTest
    @CsvSource({"nothing, true", "expiry, false", "release, false", "full disk, false"})
    void aRoundHoldsRecordsAndCompactionUntilItEndsOrTheDiskIsFull(String event, boolean holds) {
        ReplicaBackup backup = backupOf("t");
        long compactable = backup.hold(2, event.equals("expiry") ? 0 : HOUR_MS);
        if (event.equals("release")) {
            backup.release();
        } else if (event.equals("full disk")) {
            replica.leaveFree(0);
        }
        assertThat(compactable).isEqualTo(6);
        assertThat(backup.heldRecords()).isEqualTo(holds ? 2 : RemovalHolds.NONE);
        assertThat(backup.heldCompaction()).isEqualTo(holds ? 6 : RemovalHolds.NONE);
    }

    /** The chunks end at offset 2, and the packs at 6. */
    @ParameterizedTest
    @CsvSource({
        "p, 23, 99, nothing, 2",
        "p, 99, 23, nothing, 2",
        "p, 25, 25, nothing,",
        "'', 0, 0, nothing,",
        "p, 0, 0, full disk,",
        "p, 25, 25, renewal, 0"
    })
    void tombstonesWaitForTheirChunkUnlessTheBackupHasFailedForADay(
            String prefix, long begunHoursAgo, long completeHoursAgo, String event, Long heldFrom) {
        ReplicaBackup backup = backupOf("t");
        if (event.equals("renewal")) {
            backup.holdTombstones(HOUR_MS);
        } else if (event.equals("full disk")) {
            replica.leaveFree(0);
        }
        long nowMs = Platform.current().wallClock().millis();
        ObjectRef object = new ObjectRef(new ObjectKey("p", 1, 1), 0, 1);
        ChunkList chunks = new ChunkList(List.of(), List.of(new ChunkRef(object, 0, 2, 1)));
        BucketState bucket = new BucketState(
                new BucketState.Target("file:/b", prefix, nowMs - begunHoursAgo * HOUR_MS, List.of()),
                new BucketState.Progress(
                        1, 1, BucketState.Outcome.FAILED, 0, List.of(), 1, nowMs - completeHoursAgo * HOUR_MS),
                0,
                Map.of(PARTITION, new BucketHead(1, 1, 0, 6, chunks, Optional.of(object), 0, BucketHead.Facts.NONE)),
                List.of(),
                Optional.empty(),
                false);

        assertThat(backup.heldTombstones(bucket)).isEqualTo(heldFrom == null ? RemovalHolds.NONE : heldFrom);
    }

    @ParameterizedTest
    @CsvSource({"__transaction_state, true", "t, false"})
    void aPauseAlsoDelaysTheTransactionLogsWritesThatPrecedeIt(String topic, boolean delayed) {
        ReplicaBackup backup = backupOf(topic);
        CompletableFuture<Void> commit = new CompletableFuture<>();
        CompletableFuture<Void> pause = new CompletableFuture<>();
        CompletableFuture<Void> acknowledgement = backup.acknowledged(commit).toCompletableFuture();

        backup.delayAcknowledgements(pause);
        commit.complete(null);
        assertThat(acknowledgement.isDone()).isNotEqualTo(delayed);
        pause.complete(null);
        assertThat(acknowledgement).isCompleted();
    }
}
