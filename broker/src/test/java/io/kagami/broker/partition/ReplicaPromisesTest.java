package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.batch;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.mirror.core.Desired;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a replica lets others rely on its log. */
class ReplicaPromisesTest {
    private static final long TIMEOUT_MS = 1_000;

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    /** A flush ends in a later task of the loop, so a stage that is done within its own task has awaited none. */
    private boolean awaitsFlush(Supplier<CompletionStage<Void>> step) {
        AtomicReference<CompletableFuture<Void>> stage = new AtomicReference<>();
        AtomicBoolean waits = new AtomicBoolean();
        replica.run(log -> {
            stage.set(step.get().toCompletableFuture());
            waits.set(!stage.get().isDone());
        });
        assertThat(errorOf(stage.get())).isEqualTo(Errors.NONE);
        if (waits.get()) {
            replica.run(log ->
                    assertThat(log.isFlushedBelow(log.view().endOffset())).isTrue());
        }
        return waits.get();
    }

    private CompletableFuture<Void> committed(long endOffset) {
        return replica.partition
                .committed(replica.partition.tenure(), endOffset, TIMEOUT_MS)
                .toCompletableFuture();
    }

    private void expireAt(long nowMs) {
        replica.nowMs.set(nowMs);
        replica.partition.role().expire(replica.cluster.state().brokers());
    }

    @ParameterizedTest
    @CsvSource({
        "t, writable, false",
        "t, mirrored, false",
        "t, stopping, true",
        "t, flush.messages, true",
        "__mirror_state, writable, true",
        "__mirror_ledger, writable, true",
        "__mirror_kept_1, writable, true"
    })
    void aFollowerFlushesWhatItsLeaderFlushesBeforeItFetchesAgain(String topic, String state, boolean flushes) {
        replica = new HostedReplica(
                topic,
                directory,
                state.equals("flush.messages") ? PLAIN.with(new LogOptions.Flush(1, Long.MAX_VALUE)) : PLAIN,
                state.equals("mirrored") || state.equals("stopping") ? "m" : null,
                2,
                1);
        if (state.equals("stopping")) {
            replica.apply(new MirrorRecord.DesiredSet("m", List.of(topic), Desired.STOPPED, Set.of()));
        }

        assertThat(awaitsFlush(() -> replica.partition.replicate(replica.response(batch(6, 1, 0), 6, 0))))
                .isEqualTo(flushes);
        replica.assertLog(0, 7);
    }

    @Test
    void aFollowerFlushesATruncation() {
        replica = new HostedReplica(directory, PLAIN, null, 2, 1);
        LeaderResponse diverging = new LeaderResponse(
                0, 6, false, new EpochEnd(0, 4), Optional.empty(), ByteBuffer.allocate(0), 0, 0, -1, -1);

        assertThat(awaitsFlush(() -> replica.partition.replicate(diverging))).isTrue();
        replica.assertLog(0, 4);
    }

    @ParameterizedTest
    @CsvSource({"nothing, 7", "epoch, 6", "end, 4", "loss, 6"})
    void aFollowerIgnoresAResponseThatAChangeHasOvertaken(String change, long endOffset) {
        replica = new HostedReplica(directory, PLAIN, null, 2, 1);
        LeaderResponse response = replica.response(batch(6, 1, 0), 7, 0);
        switch (change) {
            case "epoch" -> replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
            case "end" -> replica.run(log -> log.truncateTo(4));
            case "loss" ->
                replica.apply(new ReplicationChange.ReplicasFailed(
                        1, replica.cluster.epoch(1), ReplicationChange.Failure.LOST, List.of(PARTITION)));
            default -> {}
        }

        assertThat(errorOf(replica.partition.replicate(response))).isEqualTo(Errors.NONE);
        replica.assertLog(0, endOffset);
    }

    @ParameterizedTest
    @CsvSource({"alone, true", "shrunk, true", "replicated, false", "mirrored, false"})
    void aWriteThatNoOtherReplicaOrSourceHasIsCommittedByItsFlush(String state, boolean flushes) {
        replica = switch (state) {
            case "alone" -> new HostedReplica(directory, PLAIN, null, 1);
            case "mirrored" -> new HostedReplica(directory, PLAIN, "m", 1);
            default -> new HostedReplica(directory, PLAIN, null, 1, 2);
        };
        replica.fetch(0, 6);
        if (state.equals("shrunk")) {
            replica.fence(2);
        }

        assertThat(awaitsFlush(() -> committed(6))).isEqualTo(flushes);
    }

    @Test
    void aWriteIsCommittedWhenTheFollowerHasItsLastOffset() {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        CompletableFuture<Void> first = committed(4);
        CompletableFuture<Void> second = committed(5);

        replica.fetch(0, 4);

        assertThat(List.of(first, committed(4))).allMatch(write -> write.state() == Future.State.SUCCESS);
        assertThat(List.of(second, committed(5))).noneMatch(CompletableFuture::isDone);
        expireAt(TIMEOUT_MS - 1);
        assertThat(second).isNotDone();
        expireAt(TIMEOUT_MS);
        assertThat(errorOf(second)).isEqualTo(Errors.REQUEST_TIMED_OUT);
    }

    @ParameterizedTest
    @CsvSource({"1, NOT_LEADER_OR_FOLLOWER", "2, NOT_ENOUGH_REPLICAS_AFTER_APPEND"})
    void aWriteFailsWithItsLeaderOrItsMinimumIsr(int fenced, Errors error) {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        replica.configure("min.insync.replicas", "2");
        CompletableFuture<Void> waiting = committed(6);

        replica.fence(fenced);

        assertThat(List.of(waiting, committed(6))).map(HostedReplica::errorOf).containsOnly(error);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWriteOfAnotherTenureIsNotCommitted(boolean replicated) {
        replica = replicated
                ? new HostedReplica(directory, PLAIN, null, 1, 2)
                : new HostedReplica(directory, PLAIN, null, 1);
        replica.fetch(0, 6);

        assertThat(errorOf(replica.partition.committed(replica.partition.tenure() + 1, 6, TIMEOUT_MS)))
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        replica.run(log -> replica.partition.markDeleted());
        assertThat(errorOf(committed(6))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void aDeletionIsAcknowledgedWhenTheFollowerStartsAtItsOffset() {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        ReplicaRole role = replica.partition.role();
        CompletionStage<Void> reached = role.startReplicated(3, TIMEOUT_MS);
        CompletableFuture<Void> beyond = role.startReplicated(4, TIMEOUT_MS).toCompletableFuture();

        replica.fetch(3, 6);
        expireAt(TIMEOUT_MS - 1);

        assertThat(reached).isCompleted();
        assertThat(beyond).isNotDone();
        expireAt(TIMEOUT_MS);
        assertThat(errorOf(beyond)).isEqualTo(Errors.REQUEST_TIMED_OUT);
        CompletionStage<Void> waiting = role.startReplicated(4, TIMEOUT_MS);
        replica.fence(1);
        assertThat(List.of(waiting, role.startReplicated(0, TIMEOUT_MS)))
                .map(HostedReplica::errorOf)
                .containsOnly(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void theBackupGetsOnlyTheCommittedRecordsOfAnOnlineLeader() {
        replica = new HostedReplica(directory, PLAIN, null, 2, 1);
        BackupSource backup = replica.partition.backup();
        assertThat(backup.committedEnd()).as("a follower").isEqualTo(-1);

        replica.configure("min.insync.replicas", "2");
        replica.fence(2);
        assertThat(backup.committedEnd()).as("a new leader").isEqualTo(-1);

        replica.configure("min.insync.replicas", "1");
        assertThat(backup.committedEnd()).isEqualTo(6);

        replica.failDisk();
        assertThat(backup.committedEnd()).isEqualTo(-1);
    }

    @Test
    void aFollowerEvictsOnlyWhatItsCurrentLeaderHasConfirmedAndCommitted() {
        replica = new HostedReplica(
                directory, PLAIN.with(new LogOptions.Tiering(LogOptions.Tiering.Mode.ON, -1, -1)), null, 2, 1);
        Evictable log = replica.table.upkeep().evictables().getFirst();
        assertThat(log.agreedEnd(replica.cluster.state())).isZero();

        errorOf(replica.partition.replicate(replica.response(ByteBuffer.allocate(0), 4, 0)));
        assertThat(log.agreedEnd(replica.cluster.state())).isEqualTo(4);

        replica.cluster.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
        assertThat(log.agreedEnd(replica.cluster.state())).as("newer metadata").isZero();
        replica.table.follow(replica.table.image(), replica.cluster.state());
        assertThat(log.agreedEnd(replica.cluster.state())).as("a new epoch").isZero();
    }
}
