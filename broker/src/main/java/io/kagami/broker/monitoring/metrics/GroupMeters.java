package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.config.MetricsConfig;
import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.ShardHost;
import io.kagami.broker.group.core.GroupShard;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.monitoring.metrics.GroupLag.Group;
import io.kagami.broker.monitoring.metrics.GroupLag.Offset;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.api.fetch.HighWatermarks;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads the committed offsets of the groups that this broker coordinates, then the high watermarks from the leaders. Blocks; one scrape at a time. */
final class GroupMeters {
    /** A node that does not respond is asked again after this time. */
    private static final long CALL_TIMEOUT_MS = 10_000;

    private record ShardGroups(List<Group> groups) {}

    /** A scrape has all offsets of the node at once, and as objects they would take more heap than in their groups. */
    private static final class PackedOffsets extends AbstractCollection<Offset> {
        final Map<PartitionName, Long> committed = new PackedMap<>(Codec.PARTITION, Codec.NUMBER);

        @Override
        public Iterator<Offset> iterator() {
            return committed.entrySet().stream()
                    .map(each -> new Offset(each.getKey().topic(), each.getKey().partition(), each.getValue()))
                    .iterator();
        }

        @Override
        public int size() {
            return committed.size();
        }
    }

    private final Cluster cluster;
    private final GroupCoordinator coordinator;
    private final NodeCalls calls;
    private final GroupLag lag;
    private final Lookups<ShardHost> shards;
    private final Lookups<Integer> leaders;

    GroupMeters(Cluster cluster, GroupCoordinator coordinator, NodeCalls calls, MetricsConfig config) {
        this.cluster = cluster;
        this.coordinator = coordinator;
        this.calls = calls;
        this.lag = new GroupLag(config.groupSeriesMax(), config.perPartition());
        this.shards = new Lookups<>("committed offsets", config.lookupTimeoutMs());
        this.leaders = new Lookups<>("high watermarks", config.lookupTimeoutMs());
    }

    void collect(Samples samples) {
        ClusterImage image = cluster.image();
        Set<String> topics = image.topics().keySet();
        List<ShardHost> hosts = coordinator.all();
        Map<ShardHost, ShardGroups> read =
                shards.run(hosts, host -> host.read(ShardGroups.class, shard -> groups(shard, topics)));
        samples.add("kagami_group_coordinator_unavailable_partitions", hosts.size() - read.size());
        samples.add(
                "kagami_coordinator_state_bytes", (double) coordinator.memory().used());
        samples.add("kagami_coordinator_state_limit_bytes", (double)
                coordinator.memory().limit());
        List<Group> groups =
                read.values().stream().flatMap(shard -> shard.groups().stream()).toList();
        Map<HighWatermarks.Key, Long> ends = highWatermarks(image, groups);
        lag.collect(groups, offset -> ends.getOrDefault(key(image, offset), GroupLag.UNKNOWN), samples);
    }

    private static ShardGroups groups(GroupShard shard, Set<String> topics) {
        List<Group> groups = new ArrayList<>();
        for (String id : shard.groupIds()) {
            PackedOffsets offsets = new PackedOffsets();
            shard.committedBy(id, topics).stream()
                    .filter(row -> row.value().offset() >= 0)
                    .forEach(row -> offsets.committed.put(
                            new PartitionName(row.topic(), row.partition()),
                            row.value().offset()
                                    + shard.position(row).shareState().doneCount()));
            groups.add(new Group(id, shard.membersOf(id), offsets));
        }
        return new ShardGroups(groups);
    }

    private Map<HighWatermarks.Key, Long> highWatermarks(ClusterImage image, List<Group> groups) {
        Map<Integer, Set<HighWatermarks.Key>> byLeader = new HashMap<>();
        for (Group group : groups) {
            for (Offset offset : group.offsets()) {
                TopicImage topic = image.topics().get(offset.topic());
                int leader = offset.partition() >= 0 && offset.partition() < topic.partitions()
                        ? topic.partition(offset.partition()).leader()
                        : -1;
                if (leader >= 0) {
                    byLeader.computeIfAbsent(leader, any -> new HashSet<>()).add(key(image, offset));
                }
            }
        }
        Map<HighWatermarks.Key, Long> ends = new HashMap<>();
        leaders.run(
                        byLeader.keySet(),
                        node -> calls.on(node, HighWatermarks.class, "", CALL_TIMEOUT_MS)
                                .read(List.copyOf(byLeader.get(node))))
                .values()
                .forEach(ends::putAll);
        return ends;
    }

    private static HighWatermarks.Key key(ClusterImage image, Offset offset) {
        return new HighWatermarks.Key(image.topics().get(offset.topic()).id(), offset.partition());
    }
}
