package io.kagami.broker.storage.repair;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalDonorTest {
    @ParameterizedTest
    @CsvSource({
        "nothing, 0, 2, 2 of 4 committed",
        "nothing, 0, 0, none of 4 committed",
        "nothing, 0, 6, none",
        "nothing, 1, 2, FENCED_LEADER_EPOCH",
        "raising, 0, 2, FENCED_LEADER_EPOCH",
        "raising, 1, 2, FENCED_LEADER_EPOCH",
        "lost,    0, 2, FENCED_LEADER_EPOCH",
        "other,   0, 2, REPLICA_NOT_AVAILABLE"
    })
    void aReplicaDonatesOnlyWhatItHasOfThisTopicInThisEpoch(
            String state, int leaderEpoch, long from, String expected, @TempDir Path directory) {
        try (HostedReplica donor = new HostedReplica(directory, HostedReplica.PLAIN, null, 2, 1)) {
            errorOf(donor.replica().replicate(donor.response(ByteBuffer.allocate(0), 4, 2)));
            if (state.equals("raising")) {
                errorOf(donor.replica().leaderEpoch(1));
            } else if (state.equals("lost")) {
                donor.apply(new ReplicationChange.ReplicasFailed(
                        1, donor.cluster.epoch(1), ReplicationChange.Failure.LOST, List.of(PARTITION)));
            }
            Uuid topicId = state.equals("other") ? new Uuid(7, 7) : PARTITION.topicId();

            assertThat(new LocalDonor(donor.table, Runnable::run)
                            .read(new RepairCalls.Range("t", topicId, 0, leaderEpoch, from, 6))
                            .thenApply(chunk -> chunk.equals(Donor.Chunk.NONE)
                                    ? "none"
                                    : (chunk.batches().hasRemaining()
                                                    ? BatchHeader.baseOffset(
                                                            chunk.batches(),
                                                            chunk.batches().position())
                                                    : "none")
                                            + " of " + chunk.committedEnd() + " committed")
                            .exceptionally(failure -> Errors.forCode(Refused.codeOf(Causes.of(failure)))
                                    .name()))
                    .isCompletedWithValue(expected);
        }
    }
}
