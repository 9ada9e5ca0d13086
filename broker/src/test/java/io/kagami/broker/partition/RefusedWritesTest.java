package io.kagami.broker.partition;

import static io.kagami.broker.partition.HostedReplica.FLOOR_BYTES;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.batch;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.core.FullDisks;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a replica does not write or delete. */
class RefusedWritesTest {
    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private LocalPartition host(String mirror, Integer... replicas) {
        replica = new HostedReplica(directory, PLAIN, mirror, replicas);
        return replica.partition;
    }

    private static BatchBuilder ofProducer(int sequence) {
        return new BatchBuilder(Codec.NONE).producer(7, (short) 0, sequence).append(1, new byte[1], new byte[1]);
    }

    private static ByteBuffer marker(int coordinatorEpoch) {
        return BatchBuilder.endTxnMarker(0, 1, 0, 7, (short) 0, true, coordinatorEpoch);
    }

    @ParameterizedTest
    @CsvSource({
        "deleted, UNKNOWN_TOPIC_OR_PARTITION",
        "deposed, NOT_LEADER_OR_FOLLOWER",
        "offline, KAFKA_STORAGE_ERROR",
        "mirrored, INVALID_REQUEST"
    })
    void onlyAnOnlineLeaderOfAWritableTopicTakesClientsChanges(String state, Errors error) {
        LocalPartition partition = host(state.equals("mirrored") ? "m" : null, 1, 2);
        replica.fetch(0, 6);
        switch (state) {
            case "deleted" -> replica.run(log -> partition.markDeleted());
            case "deposed" -> replica.fence(1);
            case "offline" -> replica.failDisk();
            default -> {}
        }

        assertThat(errorOf(partition.append(batch(0, 1, 0)))).isEqualTo(error);
        assertThat(errorOf(partition.deleteRecords(2))).isEqualTo(error);
        replica.assertLog(0, 6);
    }

    @ParameterizedTest
    @CsvSource({
        "delete, 4, NONE, 4",
        "delete, -1, NONE, 4",
        "delete, 5, OFFSET_OUT_OF_RANGE, 0",
        "delete, -2, OFFSET_OUT_OF_RANGE, 0",
        "compact, 2, POLICY_VIOLATION, 0",
        "'compact,delete', 2, NONE, 2"
    })
    void aClientDeletesOnlyCommittedRecordsOfATopicThatDeletes(
            String policy, long offset, Errors error, long startOffset) {
        LocalPartition partition = host(null, 1, 2);
        replica.configure("cleanup.policy", policy);
        replica.fetch(0, 4);

        assertThat(errorOf(partition.deleteRecords(offset))).isEqualTo(error);
        replica.assertLog(startOffset, 6);
    }

    @Test
    void anOpenTransactionTakesNoPlainBatchAndNoMarkerOfAReplacedCoordinator() {
        LocalPartition partition = host(null, 1);

        assertThat(Stream.of(
                                ofProducer(0).transactional().build(),
                                marker(5),
                                ofProducer(1).transactional().build(),
                                ofProducer(2).build(),
                                marker(4),
                                marker(5))
                        .map(batch -> errorOf(partition.append(batch))))
                .containsExactly(
                        Errors.NONE,
                        Errors.NONE,
                        Errors.NONE,
                        Errors.INVALID_TXN_STATE,
                        Errors.TRANSACTION_COORDINATOR_FENCED,
                        Errors.NONE);
        replica.assertLog(0, 10);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 6, 0, NONE",
        "2, 6, 0, NOT_LEADER_OR_FOLLOWER",
        "1, 5, 0, INVALID_REQUEST",
        "1, 7, 0, INVALID_REQUEST",
        "1, 6, 1, INVALID_REQUEST"
    })
    void keptBatchesNeedTheLeaderItsLogEndAndItsEpoch(int leader, long expectedEnd, int epoch, Errors error) {
        LocalPartition partition = host(null, leader, 3 - leader);

        assertThat(errorOf(partition.appendKept(expectedEnd, batch(6, 1, epoch), -1)))
                .isEqualTo(error);
        replica.assertLog(0, error == Errors.NONE ? 7 : 6);
    }

    @ParameterizedTest
    @CsvSource({"1, false, 0, INVALID_REQUEST", "1, true, 1, INVALID_REQUEST", "2, true, 0, NOT_LEADER_OR_FOLLOWER"})
    void theStepsOfAStopNeedAClosedLeaderWithTheirEpoch(int leader, boolean closed, int epoch, Errors error) {
        LocalPartition partition = host("m", leader, 3 - leader);
        if (closed) {
            errorOf(partition.closeMirror());
        }

        assertThat(Stream.of(
                        partition.abortOpen(epoch),
                        partition.commitOpen(epoch, any -> true),
                        partition.resetProducers(epoch, 9),
                        partition.appendOwn(6, batch(6, 1, epoch)),
                        partition.appendRestored(6, batch(6, 1, epoch), -1)))
                .map(HostedReplica::errorOf)
                .containsOnly(error);
        replica.assertLog(0, 6);
    }

    @ParameterizedTest
    @CsvSource({"t, KAFKA_STORAGE_ERROR, 7", "__mirror_kept_1, KAFKA_STORAGE_ERROR, 7", "__consumer_offsets, NONE, 8"})
    void aFullDiskTakesOnlyMarkersAndTheClustersState(String topic, Errors error, long endOffset) {
        replica = new HostedReplica(topic, directory, PLAIN, null, 1);
        replica.leaveFree(FLOOR_BYTES - 1);

        assertThat(errorOf(replica.partition.append(batch(0, 1, 0)))).isEqualTo(error);
        assertThat(errorOf(replica.partition.append(marker(0)))).isEqualTo(Errors.NONE);
        replica.assertLog(0, endOffset);
    }

    @ParameterizedTest
    @CsvSource({"1, NONE", "2, KAFKA_STORAGE_ERROR"})
    void aLeaderWaitsForAFullFollowerThatItsMinimumIsrNeeds(String minIsr, Errors error) {
        LocalPartition partition = host(null, 1, 2);
        replica.configure("min.insync.replicas", minIsr);
        replica.fillDiskOfNode2();

        assertThat(errorOf(partition.append(batch(0, 1, 0)))).isEqualTo(error);
    }

    @ParameterizedTest
    @CsvSource({"60, 1, true", "40, 1, false", "40, 2, true", "20, 2, false"})
    void aFollowerWithoutRoomFollowsOnlyTheLogStart(int percentOfFloor, String minIsr, boolean appends) {
        LocalPartition partition = host(null, 2, 1);
        replica.configure("min.insync.replicas", minIsr);
        replica.leaveFree(FLOOR_BYTES * percentOfFloor / 100);

        assertThat(errorOf(partition.replicate(replica.response(batch(6, 1, 0), 7, 2))))
                .isEqualTo(appends ? Errors.NONE : Errors.KAFKA_STORAGE_ERROR);
        replica.assertLog(2, appends ? 7 : 6);
        assertThat(partition.highWatermark()).isEqualTo(partition.view().endOffset());
    }

    @ParameterizedTest
    @CsvSource({"3, 0, APPENDED, 9", "3, -1, NO_SPACE, 8", "1, 0, NO_SPACE, 7", "1, -1, NO_SPACE, 6"})
    void aMirrorAppendsTheWholeBatchesThatFitAboveTheFloor(int batches, int extraBytes, Result result, long endOffset) {
        LocalPartition partition = host("m", 1);
        ByteBuffer three = ByteBuffer.allocate(1024)
                .put(batch(6, 1, 0))
                .put(batch(7, 1, 0))
                .put(batch(8, 1, 0))
                .flip();
        replica.leaveFree(FLOOR_BYTES + three.remaining() / 3L * batches + extraBytes);

        assertThat(partition
                        .appendMirrored(6, three)
                        .toCompletableFuture()
                        .join()
                        .result())
                .isEqualTo(result);
        replica.assertLog(0, endOffset);
    }

    @Test
    void aMirrorTopicsRecordsCanBeDeletedUntilTenMinutesAfterADiskWasFull() {
        LocalPartition partition = host("m", 1);
        replica.fillDiskOfNode2();
        replica.table.fullDisks(FullDisks.NONE);

        replica.nowMs.set(599_999);
        assertThat(errorOf(partition.deleteRecords(2))).isEqualTo(Errors.NONE);
        replica.nowMs.set(600_000);
        assertThat(errorOf(partition.deleteRecords(4))).isEqualTo(Errors.INVALID_REQUEST);
        replica.assertLog(2, 6);
    }
}
