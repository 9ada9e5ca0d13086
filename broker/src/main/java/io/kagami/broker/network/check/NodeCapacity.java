package io.kagami.broker.network.check;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.SocketServer;
import io.kagami.broker.network.check.Usage.Resource;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.node.PartitionHeap;
import io.kagami.broker.node.ShardSize;
import io.kagami.log.ProducerMemory;
import io.kagami.log.disk.Disk;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Measures this node against each limit that applications could meet, for the check and the metrics alike. Thread-safe; nothing waits for a loop. */
public final class NodeCapacity {
    private final Cluster cluster;
    private final Supplier<HeapPlan> heap;
    private final LongSupplier segments;
    private final SocketServer server;
    private final Supplier<Map<TopicPartition, ShardSize>> shards;

    public NodeCapacity(
            Cluster cluster,
            Supplier<HeapPlan> heap,
            LongSupplier segments,
            SocketServer server,
            Supplier<Map<TopicPartition, ShardSize>> shards) {
        this.cluster = cluster;
        this.heap = heap;
        this.segments = segments;
        this.server = server;
        this.shards = shards;
    }

    public HeapPlan heap() {
        return heap.get();
    }

    public CoordinatorLoad coordinators() {
        return CoordinatorLoad.of(cluster.nodeId(), cluster.image(), shards.get(), heap().coordinatorLimitBytes());
    }

    public List<Usage> usages() {
        PartitionHeap partitions = cluster.image().topicIndex().heapOn(cluster.nodeId());
        List<Usage> usages = new ArrayList<>(ofLogs(heap(), partitions, segments.getAsLong()));
        usages.add(new Usage(Resource.PRODUCERS, ProducerMemory.PROCESS.used(), ProducerMemory.PROCESS.limit()));
        usages.add(new Usage(Resource.FILES, server.descriptors(), server.descriptorsMax()));
        usages.add(new Usage(
                Resource.CONNECTIONS, server.limits().count(), server.limits().countMax()));
        shards.get().values().stream()
                .map(shard -> new Usage(Resource.COORDINATOR_IDS, shard.ids(), shard.idsMax()))
                .max(Comparator.comparingDouble(Usage::ratio))
                .ifPresent(usages::add);
        return usages;
    }

    static List<Usage> ofLogs(HeapPlan plan, PartitionHeap partitions, long segments) {
        List<Usage> usages = new ArrayList<>();
        if (plan.isOvercommitted()) {
            usages.add(new Usage(Resource.HEAP, plan.committedBytes(), plan.heapBytes()));
        }
        usages.add(new Usage(Resource.LOG_HEAP, partitions.bytes(), HeapPlan.partitionBytesMax(plan.heapBytes())));
        long lateFrom = (long) (plan.segmentsMax(partitions) * Disk.CROWDED / Disk.ALMOST_NONE);
        usages.add(new Usage(Resource.SEGMENTS, segments, lateFrom));
        return usages;
    }

    /** Excludes the coordinator state, which {@link NodeCheck} judges together with that of the other brokers. */
    public List<NodeFinding> findings() {
        return Stream.concat(usages().stream().map(Usage::finding), Stream.of(notLoaded(shards.get())))
                .flatMap(Optional::stream)
                .toList();
    }

    static Optional<NodeFinding> notLoaded(Map<TopicPartition, ShardSize> shards) {
        List<String> names = shards.keySet().stream()
                .filter(partition -> shards.get(partition).equals(ShardSize.UNKNOWN))
                .map(TopicPartition::toString)
                .sorted()
                .toList();
        if (names.isEmpty()) {
            return Optional.empty();
        }
        Notice notice = StatusCode.SHARDS_NOT_LOADED.of().with(Notice.SUBJECTS, Texts.some(names));
        return Optional.of(NodeFinding.ofNode(Severity.WARNING, FindingKind.CAPACITY, notice));
    }
}
