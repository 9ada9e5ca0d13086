package io.kagami.sim.replication;

import static io.kagami.sim.world.Violation.require;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.fault.FaultBudget;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Logs;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/** Looks at the replicas, which clients cannot. A missing copy shows here long before a client loses a record because of it. */
final class Copies {
    private final World world;
    private final FaultBudget budget;

    Copies(World world, FaultBudget budget) {
        this.world = world;
        this.budget = budget;
    }

    /** Whether the node knows that it leads the partition in the newest epoch. */
    boolean leads(int id, TopicPartition partition) {
        Node node = world.node(id);
        return node.ready()
                && imageOf(world.image(), partition).leader() == id
                && imageOf(world.image(), partition)
                        .equals(imageOf(node.cluster().image(), partition))
                && world.nodes().stream().allMatch(Node::ready);
    }

    boolean diskNearlyFull() {
        return world.nodes().stream().anyMatch(node -> node.data().volume().capacityBytes() < Drive.CAPACITY_BYTES);
    }

    /** A committed offset is on at least the minimum ISR of the nodes. A log that cannot be inspected, or was damaged, counts. */
    void requireEnough(TopicPartition partition, long offset) {
        ClusterImage image = world.image();
        if (image == null || budget.exceeded() || !image.topics().containsKey(partition.topic())) {
            return;
        }
        TopicImage topic = image.topics().get(partition.topic());
        PartitionImage assignment = topic.partition(partition.partition());
        List<Node> holders = assignment.replicas().stream()
                .map(world::node)
                .filter(node -> budget.damaged().equals(Optional.of(node))
                        || replica(node, partition)
                                .map(replica -> replica.view().endOffset() > offset)
                                .orElse(true))
                .toList();
        require(
                holders.size() >= image.policy(topic).minIsr(assignment),
                Invariant.DURABILITY,
                () -> partition + "@" + offset + " is committed, but only on " + holders + ": " + assignment);
    }

    private static Optional<Partition> replica(Node node, TopicPartition partition) {
        return node.ready()
                ? node.partitions()
                        .replica(partition.topic(), partition.partition())
                        .filter(Partition::readable)
                : Optional.empty();
    }

    private static PartitionImage imageOf(ClusterImage image, TopicPartition partition) {
        TopicImage topic = image.topics().get(partition.topic());
        return topic == null ? null : topic.partition(partition.partition());
    }

    private List<Partition> replicas(TopicPartition partition) {
        return world.nodes().stream()
                .flatMap(node -> replica(node, partition).stream())
                .toList();
    }

    long highestLogStart(TopicPartition partition) {
        return replicas(partition).stream()
                .mapToLong(replica -> replica.view().startOffset())
                .max()
                .orElse(0);
    }

    /** Whether all replicas have the same end, and know that it is committed and stable. */
    boolean atRest(TopicPartition partition) {
        List<Partition> replicas = replicas(partition);
        long end = replicas.get(0).view().endOffset();
        return replicas.stream()
                .allMatch(replica -> replica.view().endOffset() == end && replica.lastStableOffset() == end);
    }

    /** Judges each replica at rest as if a consumer read all of its local log, and compares what they would show. */
    void requireComplete(History history) {
        List<Partition> replicas = replicas(history.partition);
        long commonStart = replicas.stream()
                .mapToLong(replica -> replica.view().localStartOffset())
                .max()
                .orElseThrow();
        List<Object> shown = new ArrayList<>();
        for (Partition replica : replicas) {
            LogView log = replica.view();
            history.onLogStart(log.startOffset(), history.deletedBelow());
            List<Write> all = history.onRead(
                    log.localStartOffset(),
                    Math.max(log.endOffset(), history.knownEnd()),
                    read(log, log.localStartOffset()));
            history.requireLatestValues(all);
            shown.add(history.compacted ? values(all) : headers(log, commonStart));
        }
        require(
                shown.stream().distinct().count() == 1,
                Invariant.CONSISTENCY,
                () -> "The replicas of " + history.partition + " differ: " + shown);
    }

    private static List<ReadCommitted.Entry> read(LogView log, long from) {
        List<AbortedTransaction> aborted = log.abortedIn(from, log.endOffset()).stream()
                .map(each -> new AbortedTransaction()
                        .setProducerId(each.producerId())
                        .setFirstOffset(each.firstOffset()))
                .toList();
        return ReadCommitted.entries(from, Logs.batches(log, from), aborted);
    }

    private static List<List<Long>> headers(LogView log, long from) {
        return Logs.batches(log, from).stream()
                .map(batch -> List.of(batch.baseOffset(), (long) batch.partitionLeaderEpoch(), batch.checksum()))
                .toList();
    }

    private static Map<String, Integer> values(List<Write> writes) {
        Map<String, Integer> values = new HashMap<>();
        writes.forEach(write -> values.compute(write.key(), (key, earlier) -> write.tombstone() ? null : write.id()));
        return values;
    }
}
