package io.kagami.broker.bucket.download;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Downloadable;
import io.kagami.log.LogView;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records for the partitions that this broker leads that all their replicas have the whole log again. Nothing blocks. */
final class OffloadEnd implements DownloadCalls {
    private static final Logger LOG = LoggerFactory.getLogger(OffloadEnd.class);
    private static final long TIMEOUT_MS = 2_000;
    private static final int PARTITIONS_PER_RECORD = 10_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final Supplier<List<Downloadable>> replicas;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);

    OffloadEnd(Cluster cluster, NodeCalls calls, Supplier<List<Downloadable>> replicas) {
        this.cluster = cluster;
        this.calls = calls;
        this.replicas = replicas;
    }

    @Override
    public CompletionStage<List<PartitionId>> whole(List<PartitionId> partitions) {
        return CompletableFuture.completedFuture(wholeIn(cluster.image()).stream()
                .filter(new HashSet<>(partitions)::contains)
                .toList());
    }

    private List<PartitionId> wholeIn(ClusterImage image) {
        return replicas.get().stream()
                .filter(replica -> {
                    long offloadedEnd = image.bucket().head(replica.id()).offloadedEnd();
                    LogView view = replica.log().view();
                    return offloadedEnd > 0 && view.evicted().isEmpty() && view.endOffset() >= offloadedEnd;
                })
                .map(Downloadable::id)
                .toList();
    }

    /** One thread calls it periodically. */
    void poll(ClusterImage image) {
        if (!attempt.isDone()) {
            return;
        }
        Map<Integer, List<PartitionId>> asked = new TreeMap<>();
        for (PartitionId id : wholeIn(image)) {
            image.partition(id)
                    .filter(partition -> partition.leader() == cluster.nodeId()
                            && partition.replicas().stream().allMatch(image.brokers()::isActive))
                    .ifPresent(partition -> partition.replicas().forEach(node -> asked.computeIfAbsent(
                                    node, any -> new ArrayList<>())
                            .add(id)));
        }
        Map<Integer, CompletableFuture<Set<PartitionId>>> responses = new TreeMap<>();
        asked.forEach((node, partitions) -> responses.put(
                node,
                calls.on(node, DownloadCalls.class, "", TIMEOUT_MS)
                        .whole(partitions)
                        .thenApply(Set::copyOf)
                        .exceptionally(OffloadEnd::retried)
                        .toCompletableFuture()));
        attempt = Tasks.all(List.copyOf(responses.values())).thenCompose(all -> {
            List<PartitionId> whole = asked.getOrDefault(cluster.nodeId(), List.of()).stream()
                    .filter(id -> image.partition(id).orElseThrow().replicas().stream()
                            .allMatch(node -> responses.get(node).join().contains(id)))
                    .limit(PARTITIONS_PER_RECORD)
                    .toList();
            return whole.isEmpty()
                    ? CompletableFuture.completedFuture(Set.of())
                    : cluster.propose(new BucketRecord.OffloadEnded(image.index(), whole))
                            .thenApply(done -> Set.copyOf(whole))
                            .exceptionally(OffloadEnd::retried);
        });
    }

    private static Set<PartitionId> retried(Throwable failure) {
        LOG.debug("The end of a download is not recorded yet: {}", Texts.reason(failure));
        return Set.of();
    }
}
