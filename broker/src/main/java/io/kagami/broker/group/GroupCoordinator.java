package io.kagami.broker.group;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.core.classic.ForwardedTopics;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.partition.shard.CoordinatorTimerLoop;
import io.kagami.broker.partition.shard.ShardedTopic;
import io.kagami.mirror.ports.LocalGroups.Retention;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/**
 * The shards of the partitions of {@code __consumer_offsets} that this broker leads, found by group id. Thread-safe, nothing
 * blocks. Closing it ends its timer thread; do so before the partitions close.
 */
public final class GroupCoordinator implements AutoCloseable {
    private static final long LOOK_FOR_PARTITIONS_MS = 250;

    private final CoordinatorTimerLoop timers = new CoordinatorTimerLoop();
    private final ShardedTopic<ShardHost> shards;
    private final CoordinatorMemory memory;
    private final Clocks clocks;
    private final GroupLimits limits;
    private final long expiryMs;
    private volatile OffsetRetention retention;
    private volatile ForwardedTopics forwarded;

    private GroupCoordinator(
            Cluster cluster,
            Partitions partitions,
            OffsetsTopic topic,
            GroupLimits limits,
            CoordinatorMemory memory,
            Supplier<ConsumerLimits> consumerLimits,
            long expiryMs,
            Clocks clocks) {
        // The coordinator starts before the mirrors. If they have stored anything, no offset expires until they are up.
        long startMs = cluster.image().topics().keySet().stream().anyMatch(OwnTopics::reserved)
                ? OffsetRetention.NOT_STARTED
                : OffsetRetention.NO_DELAY;
        this.retention = (group, name, partition) -> startMs;
        this.memory = memory;
        this.clocks = clocks;
        this.limits = limits;
        this.expiryMs = expiryMs;
        this.forwarded = ForwardedTopics.of(cluster.image());
        this.shards = new ShardedTopic<>(
                cluster,
                partitions,
                OffsetsTopic.NAME,
                topic.asMade(),
                (partition, tenure) -> new ShardHost(
                        partition,
                        tenure,
                        memory,
                        limits,
                        consumerLimits,
                        () -> forwarded,
                        cluster,
                        partitions,
                        clocks,
                        timers));
    }

    /**
     * @param consumerLimits asked anew when settings of brokers have changed
     * @param expiryMs time between two looks for offsets and groups whose time is over
     */
    public static GroupCoordinator start(
            Cluster cluster,
            Partitions partitions,
            OffsetsTopic topic,
            GroupLimits limits,
            CoordinatorMemory memory,
            Supplier<ConsumerLimits> consumerLimits,
            long expiryMs,
            Clocks clocks) {
        GroupCoordinator coordinator =
                new GroupCoordinator(cluster, partitions, topic, limits, memory, consumerLimits, expiryMs, clocks);
        coordinator.timers.every(LOOK_FOR_PARTITIONS_MS, coordinator.shards::openAll);
        coordinator.timers.every(
                expiryMs, () -> coordinator.shards.open().forEach(host -> host.expire(coordinator.retention)));
        cluster.listen(coordinator::onImage);
        coordinator.shards.follow();
        coordinator.shards.openAll();
        return coordinator;
    }

    /** The transaction coordinator shares it. */
    public CoordinatorMemory memory() {
        return memory;
    }

    /** @param mirrors is called on the shards' loops */
    public void retainOffsets(OffsetRetention mirrors) {
        retention = mirrors;
    }

    Retention retention() {
        return new Retention(clocks.settled().millis() - limits.offsetsRetentionMs(), expiryMs);
    }

    private void onImage(ClusterImage before, ClusterImage after) {
        if (ForwardedTopics.mayDiffer(before, after)) {
            forwarded = ForwardedTopics.of(after);
        }
        if (before.topics() != after.topics()
                || before.mirrors() != after.mirrors()
                || before.groupConfigs() != after.groupConfigs()
                || before.security().acls() != after.security().acls()
                || before.brokerConfigs() != after.brokerConfigs()) {
            shards.open().forEach(ShardHost::imageChanged);
        }
        for (TopicImage topic : TopicChange.deleted(before, after)) {
            shards.open().forEach(host -> host.topicDeleted(topic.name(), after.index()));
        }
    }

    /** Makes sure that the topic exists; completes when its metadata is there. */
    public CompletionStage<Void> ensureTopic() {
        return shards.ensure();
    }

    /** The broker that coordinates the group, or -1. */
    public int leaderOf(String groupId) {
        return shards.leaderOf(groupId);
    }

    /** @throws ShardUnavailable NOT_COORDINATOR when there is none, also before the topic was ever needed */
    public ShardHost hostOf(String groupId) {
        return shards.hostOf(groupId);
    }

    /** Partition of {@code __consumer_offsets} that has the group; -1 while there is no such topic. */
    public int partitionOf(String groupId) {
        return shards.partitionOf(groupId);
    }

    /** Empty unless this broker leads the partition. */
    public Optional<ShardHost> host(int partition) {
        return shards.host(partition);
    }

    /** The hosts of all partitions that this broker leads. */
    public List<ShardHost> all() {
        return shards.all();
    }

    /** Of partitions of its topic that cannot be read, a sentence each. Any thread. */
    public List<String> troubles() {
        return shards.troubles();
    }

    public Map<TopicPartition, ShardSize> shardSizes() {
        return shards.sizes();
    }

    @Override
    public void close() {
        timers.close();
        shards.close();
    }
}
