package io.kagami.sim.world;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.mirror.shard.LedShards;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.ReplicaState;
import io.kagami.log.PartitionLog;
import io.kagami.sim.disk.PageCache;
import io.kagami.sim.runtime.Hooks;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.runtime.Scheduler;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** The rules that hold at each step of every simulation. A broken one loses a record only if a rare fault follows at once. */
final class StepAudit {
    /** A frame of the Raft log has a magic, a length, a CRC and a count before the index of its first entry. */
    private static final int FRAME_MAGIC = 0x4B524652;

    private static final int FIRST_INDEX_POSITION = 16;

    private final Scheduler scheduler;
    private final List<Node> nodes;
    private final Map<PartitionId, Committed> committed = new HashMap<>();

    /** The followers that are applying a response, and have appended its records. */
    private final Set<Replica> appending = new HashSet<>();

    private record Committed(int leaderEpoch, long highWatermark) {}

    /** @param nodes a view of the cluster's nodes */
    StepAudit(Scheduler scheduler, List<Node> nodes) {
        this.scheduler = scheduler;
        this.nodes = nodes;
        Hooks hooks = scheduler.hooks();
        hooks.watch(Probe.HIGH_WATERMARK, (state, none) -> checkIsr((ReplicaState) state));
        hooks.watch(Probe.ISR_PROPOSAL, (state, proposal) -> checkIsr((ReplicaState) state));
        hooks.watch(Probe.FOLLOWER_APPEND, (writes, none) -> appending.add(BrokerAccess.replicaOf(writes)));
        hooks.watch(
                Probe.LEADER_RESPONSE,
                (replica, applied) -> onResponse((Replica) replica, (CompletionStage<?>) applied));
        hooks.watch(Probe.LOG_CHANGE, (log, none) -> checkProducersEnd((PartitionLog) log));
        hooks.watch(Probe.TRUNCATION, (log, none) -> checkProducers((PartitionLog) log));
        hooks.watch(
                Probe.STATE_WRITE,
                (shard, outcome) -> running()
                        .ifPresent(node -> ((CompletionStage<?>) outcome)
                                .thenRun(() -> checkFlushed(node, (LedShards.Shard<?, ?>) shard))));
    }

    private Optional<Node> running() {
        return nodes.stream()
                .filter(node -> node.process() == scheduler.process())
                .findAny();
    }

    /** A node flushes a Raft entry before it acknowledges it, and so before it applies it. */
    void onApplied(Node node, ClusterImage image) {
        for (Path file : NodeFiles.below(node, node.settings().get("metadata.log.dir"))) {
            ByteBuffer tail =
                    NodeFiles.kind(file).equals("log-.raft") ? PageCache.unflushed(file) : ByteBuffer.allocate(0);
            require(
                    tail.limit() < FIRST_INDEX_POSITION + Long.BYTES
                            || tail.getInt(0) != FRAME_MAGIC
                            || tail.getLong(FIRST_INDEX_POSITION) > image.index(),
                    Invariant.FLUSHED,
                    () -> node + " has applied entry " + image.index() + ", but not flushed entry "
                            + tail.getLong(FIRST_INDEX_POSITION));
        }
    }

    /** A leader appends the next batch only after it has responded, so only the remains of a failed append may be unflushed at a response. */
    private void checkFlushed(Node node, LedShards.Shard<?, ?> shard) {
        if (shard.partition().tenure() == shard.tenure()) {
            requireFlushed(node, shard.partition());
        }
    }

    /** A follower flushes the mirrors' own topics as their leader does. Only a new leader can make it append again meanwhile. */
    private void onResponse(Replica follower, CompletionStage<?> applied) {
        if (appending.remove(follower) && OwnTopics.reserved(follower.topic())) {
            int epoch = follower.leaderEpoch();
            long endOffset = follower.view().endOffset();
            running()
                    .ifPresent(node -> applied.thenRun(() -> {
                        if (follower.leaderEpoch() == epoch && follower.view().endOffset() == endOffset) {
                            requireFlushed(node, follower);
                        }
                    }));
        }
    }

    private void requireFlushed(Node node, Partition replica) {
        TopicPartition partition = new TopicPartition(replica.topic(), replica.partition());
        require(
                replica.mode() == Partition.Mode.OFFLINE
                        || NodeFiles.of(node, partition, ".log").stream()
                                .noneMatch(file -> PageCache.unflushed(file).hasRemaining()),
                Invariant.FLUSHED,
                () -> node + " acknowledges a write to " + partition + " before its flush");
    }

    /** The controller may already have accepted a proposed member. One with other metadata or a reopened log may have lost records since its fetch. */
    private void checkIsr(ReplicaState state) {
        // A cluster that was recovered from a bucket has the same partition IDs.
        if (!state.leads() || running().isEmpty()) {
            return;
        }
        BrokerAccess.Leadership leader = BrokerAccess.leadership(state);
        PartitionImage image = leader.image();
        long highWatermark = state.watermarks().high();
        Committed before = committed.put(leader.id(), new Committed(image.leaderEpoch(), highWatermark));
        // After a truncation, a member may lack offloaded offsets. It takes them from the bucket before it leads.
        BucketHead head = running()
                .filter(Node::ready)
                .map(node -> node.partitions().image().bucket().head(leader.id()))
                .orElse(BucketHead.NONE);
        if (head.isOffloaded() && highWatermark <= head.offloadedEnd()) {
            return;
        }
        boolean risen =
                before != null && before.highWatermark() < highWatermark && !isStartOfRange(leader.id(), highWatermark);
        if (risen && before.leaderEpoch() == image.leaderEpoch()) {
            checkAcknowledged(state, leader);
        }
        for (Node node : nodes) {
            if (node.id() == image.leader() || !node.ready()) {
                continue;
            }
            ClusterImage known = node.partitions().image();
            boolean member = image.isr().contains(node.id())
                    || Long.valueOf(known.brokers().epoch(node.id()))
                            .equals(leader.proposed().get(node.id()));
            known.topic(leader.id().topicId())
                    .filter(topic -> member)
                    .flatMap(topic ->
                            node.partitions().replica(topic.name(), leader.id().partition()))
                    .map(Replica.class::cast)
                    .filter(replica -> replica.readable() && replica.renewals() == 0 && replica.settled())
                    .filter(replica -> replica.view().endOffset() < highWatermark)
                    .filter(replica -> risen || !isTruncatedIntoGap(replica, image))
                    .ifPresent(replica -> require(
                            !image.equals(replica.role().image()),
                            Invariant.DURABILITY,
                            () -> replica.topic() + "-" + replica.partition() + " has the high watermark "
                                    + highWatermark + ", but ends at "
                                    + replica.view().endOffset() + " on " + node + ": " + leader));
        }
    }

    /** A mirror's truncation ends a log at its last batch, which is below the leader's if only this replica has compacted that one away. */
    private static boolean isTruncatedIntoGap(Replica replica, PartitionImage image) {
        return image.mirroring().readOnly()
                && replica.view().compactedTo() > replica.view().startOffset()
                && replica.view().compactedTo() >= replica.view().endOffset();
    }

    /** The log of a kept range begins at its first linked segment, which commits nothing. */
    private boolean isStartOfRange(PartitionId id, long highWatermark) {
        return running()
                .filter(Node::ready)
                .flatMap(node -> node.partitions()
                        .image()
                        .topic(id.topicId())
                        .filter(topic -> OwnTopics.isKept(topic.name()))
                        .flatMap(topic -> node.partitions().replica(topic.name(), 0)))
                .filter(replica -> replica.view().startOffset() == highWatermark)
                .isPresent();
    }

    /** The high watermark has just risen. */
    private void checkAcknowledged(ReplicaState state, BrokerAccess.Leadership leader) {
        Stream.concat(leader.image().isr().stream(), leader.proposed().keySet().stream())
                .filter(member -> member != leader.image().leader())
                .forEach(member -> require(
                        BrokerAccess.acknowledgedOffset(state, member)
                                >= state.watermarks().high(),
                        Invariant.DURABILITY,
                        () -> "The high watermark rises to "
                                + state.watermarks().high() + " without node " + member + ": " + leader));
    }

    private void checkProducersEnd(PartitionLog log) {
        require(
                log.producers().unchangedBelow(log.view().endOffset()),
                Invariant.PRODUCER_STATE,
                () -> log.name() + " ends at " + log.view().endOffset() + ", before the last batch of its "
                        + log.producers());
    }

    private void checkProducers(PartitionLog log) {
        long end = log.view().endOffset();
        log.producers()
                .entries()
                .forEach(entry -> require(
                        entry.firstOffset() < end
                                && entry.batches().stream().allMatch(batch -> batch.lastOffset() < end),
                        Invariant.PRODUCER_STATE,
                        () -> log.name() + " is truncated to " + end + ", and keeps " + entry));
    }

    /** It does not throw, because the product would handle the exception. */
    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        if (!holds) {
            scheduler.fail(new Violation(invariant, otherwise.get(), null));
        }
    }
}
