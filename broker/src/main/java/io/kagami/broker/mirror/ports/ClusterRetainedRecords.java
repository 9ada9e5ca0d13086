package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.mirror.kept.KeptStore;
import io.kagami.broker.mirror.kept.RetainCalls;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/** The retained records of handovers as the mirror engine sees them. Thread-safe. */
final class ClusterRetainedRecords implements RetainedRecords {
    private static final long RETAIN_TIMEOUT_MS = 300_000;
    private static final long READ_TIMEOUT_MS = 30_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final KeptStore store;
    private final SharedCall<PushRecord.RestoredLog, ClusterImage> restored;

    ClusterRetainedRecords(Cluster cluster, NodeCalls calls, KeptStore store) {
        this.store = store;
        this.cluster = cluster;
        this.calls = calls;
        this.restored = SharedProposals.of(logs -> cluster.propose(new PushRecord.Restored(logs)));
    }

    private static PartitionId idOf(MirrorPartition partition) {
        return new PartitionId(partition.topicId(), partition.partition());
    }

    @Override
    public Optional<CopyBack> copyBack(MirrorPartition partition) {
        return cluster.image()
                .partition(idOf(partition))
                .map(image -> image.mirroring().copyBack());
    }

    @Override
    public CompletionStage<List<Integer>> retain(MirrorPartition partition, Range range) {
        PartitionImage image = cluster.image()
                .partition(idOf(partition))
                .filter(found -> found.leader() != PartitionImage.NO_LEADER)
                .orElse(null);
        return image == null
                ? CompletableFuture.failedFuture(
                        new Refused(Errors.LEADER_NOT_AVAILABLE.code(), partition + " has no leader"))
                : calls.on(image.leader(), RetainCalls.class, "", RETAIN_TIMEOUT_MS)
                        .retain(partition, range)
                        .thenApply(retained -> List.of(image.leader()));
    }

    @Override
    public CompletionStage<ByteBuffer> read(int node, MirrorPartition partition, long pushId, long offset) {
        KeptRange range = store.owned(partition, pushId).orElse(null);
        if (range != null) {
            return offset >= range.toOffset() || (range.shortened() && offset < range.fromOffset())
                    ? CompletableFuture.completedFuture(ByteBuffer.allocate(0))
                    : store.read(range.name(), offset);
        }
        return node == cluster.nodeId() || cluster.image().brokers().isActive(node)
                ? calls.on(node, RetainCalls.class, "", READ_TIMEOUT_MS).read(partition, pushId, offset)
                : CompletableFuture.failedFuture(new Refused(
                        Errors.BROKER_NOT_AVAILABLE.code(),
                        "node " + node + " retains the handed-over records, and is down"));
    }

    @Override
    public CompletionStage<?> storeRestored(MirrorPartition partition, int electedEpoch, long stopId, long endOffset) {
        return restored.request(new PushRecord.RestoredLog(idOf(partition), electedEpoch, stopId, endOffset))
                .thenAccept(after -> {
                    if (after.partition(idOf(partition))
                            .filter(image -> image.mirroring().copiesBack())
                            .isPresent()) {
                        throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader has changed");
                    }
                });
    }
}
