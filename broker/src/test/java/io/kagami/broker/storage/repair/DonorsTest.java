package io.kagami.broker.storage.repair;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.Removals;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Donor.Chunk;
import io.kagami.log.repair.Donor.Unavailable;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.offsets.ShareState.Range;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 repairs offset 2. Node 2 has the offsets below 8, and knows that those below 6 are committed. */
class DonorsTest {
    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private final List<String> calls = new ArrayList<>();
    private final Deque<Errors> peerErrors = new ArrayDeque<>();
    private long peerStart;
    private CompletableFuture<Optional<PartitionState>> stored = completedFuture(Optional.empty());

    private final class Peer implements RepairCalls {
        @Override
        public CompletionStage<Chunk> read(Range range) {
            return answer("read");
        }

        @Override
        public CompletionStage<Chunk> readLocal(Range range) {
            return answer("readLocal");
        }

        private CompletionStage<Chunk> answer(String call) {
            calls.add(call);
            return peerErrors.isEmpty()
                    ? completedFuture(chunk(peerStart, 8))
                    : failedFuture(new Refused(peerErrors.poll().code(), call));
        }
    }

    private static Chunk chunk(long startOffset, long endOffset) {
        return new Chunk(startOffset, ByteBuffer.allocate(0), endOffset, 6, Removals.NONE);
    }

    private Donors donors() {
        NodeCalls node2 = new NodeCalls(fake(Cluster.class, Map.of("nodeId", 2)), null);
        node2.serve(RepairCalls.class, key -> new Peer());
        return new Donors(
                fake(Cluster.class, Map.of("nodeId", 1, "image", replica.cluster.state())),
                node2,
                null,
                id -> stored,
                Optional.of(fake(BackupCopy.class, Map.of())));
    }

    private List<Donor> copiesAs(String role) {
        replica = role.startsWith("leader")
                ? new HostedReplica(directory, PLAIN, null, 1, 2)
                : new HostedReplica(directory, PLAIN, null, 2, 1);
        if (role.equals("lagging")) {
            replica.apply(replica.cluster.byLeader(new IsrChange(
                    PARTITION, replica.cluster.partition().partitionEpoch(), Map.of(2, replica.cluster.epoch(2)))));
        } else if (role.equals("leader alone")) {
            replica.fence(2);
        }
        return donors().of(replica.replica());
    }

    private Donor sourceOf(Donors donors) {
        return donors.of(replica.replica()).stream()
                .filter(donor -> donor.audit().isPresent())
                .findAny()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"follower, 2, 6", "follower, 3,", "lagging, 2, 0", "leader, 3, 6", "leader alone, 0,"})
    void onlyAReplicaInSyncLearnsEpochsAndNoneOutlivesItsLeadersDeletion(
            String role, long startOffset, Long committedEnd) throws Unavailable {
        peerStart = startOffset;
        Donor peer = copiesAs(role).getFirst();
        if (committedEnd == null) {
            assertThatThrownBy(() -> peer.read(2, 4)).isInstanceOf(Unavailable.class);
        } else {
            assertThat(peer.read(2, 4).committedEnd()).isEqualTo(committedEnd);
        }
    }

    @ParameterizedTest
    @CsvSource({"follower, 6", "lagging, 8"})
    void aPeersCompactionNeedsTheRecordsThatReplacedTheRemovedOnes(String role, long neededEnd) throws Unavailable {
        Donor peer = copiesAs(role).getFirst();
        assertThat(peer.mayAdoptCompaction(chunk(0, 8), neededEnd)).isTrue();
        assertThatThrownBy(() -> peer.mayAdoptCompaction(chunk(0, 8), neededEnd - 1))
                .isInstanceOf(Unavailable.class);
    }

    @ParameterizedTest
    @CsvSource({"leader, true", "follower, true", "lagging, false"})
    void onlyAReplicaInSyncAsksTheBucketOrGivesUpARange(String role, boolean inSync) {
        List<Donor> copies = copiesAs(role);
        assertThat(copies.stream().anyMatch(BackupDonor.class::isInstance)).isEqualTo(inSync);
        assertThat(catchThrowable(() -> copies.getLast().read(2, 4)) instanceof Unavailable)
                .isNotEqualTo(inSync);
    }

    @Test
    void aPeerIsAskedAgainAfterAnElectionButNotAfterItsSilence() throws Unavailable {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        Donor peer = donors().onlyLocal().of(replica.replica()).getFirst();
        peerErrors.add(Errors.FENCED_LEADER_EPOCH);
        assertThat(peer.read(2, 4).endOffset()).isEqualTo(8);

        peerErrors.addAll(List.of(Errors.KAFKA_STORAGE_ERROR, Errors.COORDINATOR_NOT_AVAILABLE));
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> peer.read(2, 4)).isInstanceOf(Unavailable.class);
        }
        assertThat(calls).hasSize(4).containsOnly("readLocal");
    }

    @ParameterizedTest
    @CsvSource({
        "nothing,      2, true,  false",
        "reassignment, 1, true,  true",
        "reassignment, 1, false, false",
        "forced stop,  2, true,  true",
        "forced stop,  2, false, false",
        "forced stop,  1, true,  false",
        "stop,         2, true,  false"
    })
    void aNodeThatIsDownIsAwaitedUnlessAnOperatorHasGivenItUp(
            String command, int minIsr, boolean down, boolean abandoned) {
        replica = new HostedReplica(directory, PLAIN, command.endsWith("stop") ? "m" : null, 1, 2);
        replica.configure("min.insync.replicas", Integer.toString(minIsr));
        if (down) {
            replica.fence(2);
        }
        if (command.equals("reassignment")) {
            replica.apply(new ReplicationChange.BrokerRegistered(TestCluster.olderNode(3, 0), -1));
            replica.apply(new ReplicationChange.PartitionsReassigned(
                    List.of(new ReplicationChange.Reassignment(PARTITION, List.of(1, 3)))));
        } else if (command.endsWith("stop")) {
            replica.apply(new MirrorRecord.DesiredSet(
                    "m", List.of("t"), Desired.STOPPED, command.equals("stop") ? Set.of() : Set.of(Permit.FORCE)));
        }
        Donors donors = donors();
        List<Donor> copies = donors.of(replica.replica());

        assertThat(copies.stream().takeWhile(donor -> !(donor instanceof BackupDonor)))
                .hasSize(replica.cluster.partition().replicas().size() - (abandoned ? 2 : 1));
        assertThat(donors.omittedAny(replica.replica())).isEqualTo(abandoned);
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING,     ,      ,              false",
        "STOPPED,       ,      ,              true",
        "LOG_ALIGNMENT, START, ,              true",
        "FAILED,        ,      TOPIC_DELETED, true"
    })
    void aSourceIsTrustedOnlyWhileTheLogIsAlignedWithIt(
            Phase phase, Origin origin, StatusCode error, boolean diverged) {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        stored = completedFuture(
                Optional.of(new PartitionState(phase, 1, origin, 0, error == null ? null : error.of())));
        Donors donors = donors();
        assertThat(sourceOf(donors).mayHaveDiverged()).isEqualTo(diverged);
        assertThat(donors.omittedAny(replica.replica())).isEqualTo(diverged);
    }

    @Test
    void aRepairAwaitsTheSourceWhileTheMirrorStateIsUnknown() {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        stored = failedFuture(new TimeoutException());
        Donor source = sourceOf(donors());
        assertThat(source.mayHaveDiverged()).isFalse();
        assertThatThrownBy(() -> source.read(2, 4)).isInstanceOf(Unavailable.class);
    }

    @ParameterizedTest
    @CsvSource({"true, 6, true", "true, 5, false", "false, 6, false"})
    void aSourcesCompactionNeedsACompactedTopicAndASourceThatWasNotTruncated(
            boolean compacted, long sourceEnd, boolean adopted) throws Unavailable {
        replica = new HostedReplica(directory, compacted ? HostedReplica.COMPACTED : PLAIN, "m", 1);
        replica.table.cleaning().hold("m", Map.of());
        assertThat(sourceOf(donors()).mayAdoptCompaction(chunk(0, sourceEnd), 6))
                .isEqualTo(adopted);
    }

    @ParameterizedTest
    @CsvSource({"t, FORCE, true", "u, FORCE, false", "t, CONSISTENT, false"})
    void aRepeatedStopGivesUpANodeOnlyIfItForcesThisTopic(String topic, Permit permit, boolean abandoned) {
        replica = new HostedReplica(directory, PLAIN, "m", 1, 2);
        replica.configure("min.insync.replicas", "2");
        replica.fence(2);
        replica.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        StoredOperation stop = new StoredOperation(
                new MirrorOperation(
                        "a", MirrorOperation.Kind.STOP, 0, MirrorOperation.State.CHECKING, 0, 0, 0, null, null),
                OperationRequest.stop("a", new TopicRequest(List.of(topic), List.of(), Set.of(permit)), 0),
                0);
        replica.apply(
                new MirrorRecord.OperationStored("m", replica.cluster.state().coordinatorTerm("m"), stop));

        assertThat(donors().of(replica.replica()).getFirst() instanceof BackupDonor)
                .isEqualTo(abandoned);
    }

    @Test
    void aSourcesCompactionWaitsUntilItsNewerRecordsAreCommitted() throws Unavailable {
        replica = new HostedReplica(directory, HostedReplica.COMPACTED, "m", 1, 2);
        replica.table.cleaning().hold("m", Map.of());
        replica.fetch(0, 5);
        Donor source = sourceOf(donors());
        Platform.current().schedule(() -> replica.fetch(0, 6), 50);

        assertThat(source.mayAdoptCompaction(chunk(0, 6), 6)).isTrue();
        assertThat(replica.replica().highWatermark()).isEqualTo(6);
    }
}
