package io.kagami.broker.group.share;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.group.core.share.ShareOffsets.Exchanged;
import io.kagami.broker.group.core.share.ShareOffsets.Held;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.Causes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Serves the share groups that this broker coordinates. */
final class CoordinatorShareStore implements ShareStore {
    private final int nodeId;
    private final GroupCoordinator coordinator;
    private final Partitions partitions;
    private final long isolationMs;

    CoordinatorShareStore(int nodeId, GroupCoordinator coordinator, Partitions partitions, int fetchWaitMaxMs) {
        this.nodeId = nodeId;
        this.coordinator = coordinator;
        this.partitions = partitions;
        this.isolationMs = ReadLease.durationMs(fetchWaitMaxMs);
    }

    @Override
    public CompletionStage<Map<PartitionName, Held>> exchange(int leader, String groupId, List<Write> writes) {
        return CompletableFuture.completedFuture(groupId)
                .thenCompose(id -> coordinator
                        .hostOf(id)
                        .change(Exchanged.class, (shard, token, nowMs) -> shard.shareOffsets()
                                .exchange(token, id, unfenced(leader, id, writes), nowMs)))
                .handle((reply, failure) -> {
                    if (failure != null && !(Causes.of(failure) instanceof ShardUnavailable)) {
                        throw new CompletionException(Causes.of(failure));
                    }
                    return failure == null ? reply.held() : Map.of();
                });
    }

    /**
     * Once a new leader has read the state, the old one must not confirm another acknowledgement. This broker's own leadership is taken from the
     * same image, so that its successor knows every election that it has acted on.
     */
    private List<ShareOffsets.Exchange> unfenced(int leader, String groupId, List<Write> writes) {
        ClusterImage image = partitions.image();
        int shard = coordinator.partitionOf(groupId);
        if (!image.topics().get(OffsetsTopic.NAME).partition(shard).ledBy(nodeId) || isIsolated(shard)) {
            return List.of();
        }
        return writes.stream()
                .filter(write -> isLeader(leader, write, image))
                .map(Write::exchange)
                .toList();
    }

    /** An exchange that writes nothing would succeed here for as long as this broker cannot learn of its successor. */
    private boolean isIsolated(int shard) {
        return partitions.replica(OffsetsTopic.NAME, shard).orElse(null) instanceof Replica replica
                && replica.role().isIsolated(isolationMs);
    }

    private static boolean isLeader(int leader, Write write, ClusterImage image) {
        int index = write.exchange().at().partition();
        return image.topic(write.topicId())
                .filter(topic -> index < topic.partitions())
                .map(topic -> topic.partition(index))
                .filter(partition -> partition.ledBy(leader) && partition.electedEpoch() == write.tenure())
                .isPresent();
    }
}
