package io.kagami.broker.mirror.ports;

import io.kagami.broker.group.CoordinatorGroups;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.shard.ShardBatcher;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.shard.CoordinatorTopic;
import io.kagami.broker.partition.shard.ShardRouter;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Rewound;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.platform.Tasks;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** The consumer groups of the whole cluster. A request for all groups needs every partition of {@code __consumer_offsets}. Thread-safe. */
public final class ClusterGroups implements LocalGroups {
    /** {@link LocalGroups} for one partition of {@code __consumer_offsets}, on its leader. */
    interface GroupCalls {
        CompletionStage<List<Standing>> standing(int shard, List<Query> queries);

        CompletionStage<Map<String, Standing>> standings(int shard, Set<String> topics);

        /** Omits the shards that cannot be read; {@link #standings} gives the reason. */
        CompletionStage<Map<Integer, Map<String, Standing>>> standingsOfAll(List<Integer> shards, Set<String> topics);

        CompletionStage<Set<PartitionName>> commit(int shard, String group, Map<PartitionName, Change> changes);

        CompletionStage<Set<PartitionName>> delete(int shard, String group, Map<PartitionName, Change> changes);

        CompletionStage<Void> expire(int shard, String group, Map<PartitionName, Change> changes);

        /** Requires format 11, as does the next. */
        CompletionStage<Void> evict(int shard, String group);

        CompletionStage<Void> fence(int shard, String group, Map<PartitionName, Long> offsets);

        CompletionStage<Void> flush(int shard);

        CompletionStage<Void> rewrite(int shard);

        /** Omits the shards that cannot be read. */
        CompletionStage<Map<String, Arrival>> arrivals(List<Integer> shards, String mirror);

        CompletionStage<Void> admit(int shard, String mirror, String group, boolean admitted);

        CompletionStage<List<Rewound>> rewind(
                int shard, int sender, PartitionName partition, long toOffset, int leaderEpoch);
    }

    record Query(String group, List<PartitionName> partitions) {}

    /** A sync reads hundreds of groups at once; all but the first arrive within this pause. */
    private static final long QUERY_PAUSE_MS = 5;

    /** A read of topics visits every group, so the reads of a large cluster must be rarer to take the same share of the CPU. */
    private static final int TOPICS_PER_READ_PAUSE_MS = 10;

    private static final long ARRIVALS_TIMEOUT_MS = 2_000;

    private final Cluster cluster;
    private final CoordinatorGroups local;
    private final LocalPartitions logs;
    private final ShardRouter<GroupCalls> router;
    private final ShardBatcher<Query, Standing> queries;

    /** A failback truncates all partitions at once, and each needs every shard. */
    private final SharedCall<String, Map<PartitionName, Map<String, GroupPosition>>> reads;

    private final SharedCall<Void, Void> flushes = new SharedCall<>(any -> flush());

    public ClusterGroups(Cluster cluster, NodeCalls calls, CoordinatorGroups local, LocalPartitions logs) {
        this.cluster = cluster;
        this.local = local;
        this.logs = logs;
        this.router = new ShardRouter<>(cluster, calls, OffsetsTopic.NAME, GroupCalls.class, new Served());
        this.queries = new ShardBatcher<>(
                (shard, batch) -> router.call(shard, leader -> leader.standing(shard, batch)),
                shards -> QUERY_PAUSE_MS);
        this.reads = new SharedCall<>(
                topics -> standings(new HashSet<>(topics)).thenApply(ClusterGroups::byPartition),
                Integer.MAX_VALUE,
                read -> cluster.image().topics().size() / TOPICS_PER_READ_PAUSE_MS);
    }

    private int shards() {
        return cluster.image().partitionCount(OffsetsTopic.NAME);
    }

    private <T> CompletionStage<T> onShardOf(String group, BiFunction<GroupCalls, Integer, CompletionStage<T>> work) {
        int shard = CoordinatorTopic.partitionOf(group, shards());
        return router.call(shard, calls -> work.apply(calls, shard));
    }

    private static <K extends Comparable<K>, T> Map<K, T> merge(List<Map<K, T>> parts) {
        Map<K, T> all = new TreeMap<>();
        parts.forEach(all::putAll);
        return all;
    }

    @Override
    public CompletionStage<Standing> standing(String group, Collection<PartitionName> partitions) {
        return shards() == 0
                ? CompletableFuture.completedFuture(Standing.NONE)
                : queries.submit(
                        CoordinatorTopic.partitionOf(group, shards()), new Query(group, List.copyOf(partitions)));
    }

    private Collection<List<Integer>> shardsByLeader() {
        TopicImage offsets = cluster.image().topics().get(OffsetsTopic.NAME);
        return IntStream.range(0, offsets == null ? 0 : offsets.partitions())
                .boxed()
                .collect(Collectors.groupingBy(shard -> offsets.partition(shard).leader()))
                .values();
    }

    @Override
    public CompletionStage<Map<String, Arrival>> arrivals(String mirror) {
        return available(shardsByLeader().stream()
                .map(shards -> Tasks.orTimeout(
                        router.callOnce(shards.get(0), calls -> calls.arrivals(shards, mirror)), ARRIVALS_TIMEOUT_MS))
                .toList());
    }

    /** A shard that is unavailable assigns no partitions either, and must not delay the groups of the others. */
    private static CompletionStage<Map<String, Arrival>> available(
            List<CompletableFuture<Map<String, Arrival>>> parts) {
        return Tasks.all(parts.stream()
                        .map(part -> part.exceptionally(unavailable -> Map.of()))
                        .toList())
                .thenApply(ClusterGroups::merge);
    }

    /** Not retried, because the decision would be outdated. */
    @Override
    public CompletionStage<Void> admit(String mirror, String group, boolean admitted) {
        int shard = CoordinatorTopic.partitionOf(group, shards());
        return router.callOnce(shard, calls -> calls.admit(shard, mirror, group, admitted));
    }

    @Override
    public CompletionStage<Map<String, Standing>> standings(Set<String> topics) {
        return Tasks.all(shardsByLeader().stream()
                        .map(shards -> standingsOfNode(shards, topics))
                        .toList())
                .thenApply(ClusterGroups::merge);
    }

    /** Sends the topics once. A shard that has moved or is loading gets its own call, which is retried. */
    private CompletableFuture<Map<String, Standing>> standingsOfNode(List<Integer> shards, Set<String> topics) {
        return router.call(shards.get(0), calls -> calls.standingsOfAll(shards, topics))
                .thenCompose(read -> Tasks.all(shards.stream()
                        .map(shard -> read.containsKey(shard)
                                ? CompletableFuture.completedFuture(read.get(shard))
                                : router.call(shard, calls -> calls.standings(shard, topics)))
                        .toList()))
                .thenApply(ClusterGroups::merge);
    }

    @Override
    public CompletionStage<Set<PartitionName>> commit(String group, Map<PartitionName, Change> changes) {
        return local.ensureTopic()
                .thenCompose(exists -> onShardOf(group, (calls, shard) -> calls.commit(shard, group, changes)));
    }

    @Override
    public CompletionStage<Set<PartitionName>> delete(String group, Map<PartitionName, Change> changes) {
        return onShardOf(group, (calls, shard) -> calls.delete(shard, group, changes));
    }

    @Override
    public CompletionStage<Void> expire(String group, Map<PartitionName, Change> changes) {
        return onShardOf(group, (calls, shard) -> calls.expire(shard, group, changes));
    }

    @Override
    public CompletionStage<Void> evict(String group) {
        return onShardOf(group, (calls, shard) -> calls.evict(shard, group));
    }

    @Override
    public CompletionStage<Void> fence(String group, Map<PartitionName, Long> offsets) {
        return onShardOf(group, (calls, shard) -> calls.fence(shard, group, offsets));
    }

    @Override
    public Retention retention() {
        return local.retention();
    }

    @Override
    public CompletionStage<Void> flush() {
        return Tasks.all(IntStream.range(0, shards())
                        .mapToObj(shard -> router.call(shard, calls -> calls.flush(shard)))
                        .toList())
                .thenApply(flushed -> null);
    }

    /** A group's coordinator sees the new leader epoch before any later call of this node, and then refuses the changes with an older one. */
    @Override
    public CompletionStage<Void> fenceCommits(MirrorPartition partition) {
        return logs.position(partition)
                .map(log -> logs.raiseLeaderEpoch(partition, Math.addExact(log.leaderEpoch(), 1))
                        .<Void>thenApply(raised -> null))
                .orElseGet(() -> CompletableFuture.failedFuture(
                        new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "this node no longer leads " + partition)));
    }

    @Override
    public CompletionStage<List<Rewound>> rewind(String topic, int partition, long toOffset, int leaderEpoch) {
        PartitionName at = new PartitionName(topic, partition);
        return committed(topic, partition)
                .thenCompose(groups -> Tasks.all(groups.entrySet().stream()
                        .filter(group -> group.getValue().endOffset() > toOffset)
                        .map(group -> CoordinatorTopic.partitionOf(group.getKey(), shards()))
                        .distinct()
                        .map(shard -> router.call(
                                shard, calls -> calls.rewind(shard, cluster.nodeId(), at, toOffset, leaderEpoch)))
                        .toList()))
                // Also if nothing moved: an earlier attempt may have written the rewind and failed to flush it.
                .thenCompose(lists -> flushes.request()
                        .thenApply(
                                flushed -> lists.stream().flatMap(List::stream).toList()));
    }

    @Override
    public CompletionStage<Map<String, GroupPosition>> committed(String topic, int partition) {
        return reads.request(topic).thenApply(all -> all.getOrDefault(new PartitionName(topic, partition), Map.of()));
    }

    /** See {@link CoordinatorGroups#rewrite}. */
    public CompletionStage<Void> rewrite(int shard) {
        return router.call(shard, calls -> calls.rewrite(shard));
    }

    private static Map<PartitionName, Map<String, GroupPosition>> byPartition(Map<String, Standing> groups) {
        Map<PartitionName, Map<String, GroupPosition>> all = new HashMap<>();
        groups.forEach((group, standing) -> standing.offsets()
                .forEach((at, committed) ->
                        all.computeIfAbsent(at, any -> new TreeMap<>()).put(group, committed)));
        return all;
    }

    private final class Served implements GroupCalls {

        @Override
        public CompletionStage<List<Standing>> standing(int shard, List<Query> batch) {
            return Tasks.all(batch.stream()
                    .map(query -> local.standing(shard, query.group(), query.partitions())
                            .toCompletableFuture())
                    .toList());
        }

        @Override
        public CompletionStage<Map<String, Standing>> standings(int shard, Set<String> topics) {
            return local.standings(shard, topics);
        }

        @Override
        public CompletionStage<Map<Integer, Map<String, Standing>>> standingsOfAll(
                List<Integer> shards, Set<String> topics) {
            return Tasks.all(shards.stream()
                            .map(shard -> standings(shard, topics)
                                    .thenApply(groups -> Map.of(shard, groups))
                                    .exceptionally(unreadable -> Map.of())
                                    .toCompletableFuture())
                            .toList())
                    .thenApply(ClusterGroups::merge);
        }

        @Override
        public CompletionStage<Set<PartitionName>> commit(int shard, String group, Map<PartitionName, Change> changes) {
            return local.commit(shard, group, changes, this::isCurrent);
        }

        @Override
        public CompletionStage<Set<PartitionName>> delete(int shard, String group, Map<PartitionName, Change> changes) {
            return local.delete(shard, group, changes, this::isCurrent);
        }

        @Override
        public CompletionStage<Void> expire(int shard, String group, Map<PartitionName, Change> changes) {
            return local.expire(shard, group, changes, this::isCurrent);
        }

        @Override
        public CompletionStage<Map<String, Arrival>> arrivals(List<Integer> shards, String mirror) {
            return available(shards.stream()
                    .map(shard -> local.arrivals(shard, mirror).toCompletableFuture())
                    .toList());
        }

        @Override
        public CompletionStage<Void> admit(int shard, String mirror, String group, boolean admitted) {
            return local.admit(shard, mirror, group, admitted);
        }

        private boolean isCurrent(PartitionName at, Change change) {
            TopicImage topic = cluster.image().topics().get(at.topic());
            return topic != null
                    && at.partition() < topic.partitions()
                    && topic.partition(at.partition()).leaderEpoch() <= change.partitionEpoch();
        }

        @Override
        public CompletionStage<Void> evict(int shard, String group) {
            return local.evict(shard, group);
        }

        @Override
        public CompletionStage<Void> fence(int shard, String group, Map<PartitionName, Long> offsets) {
            return local.fence(shard, group, offsets);
        }

        @Override
        public CompletionStage<Void> flush(int shard) {
            return local.flush(shard);
        }

        @Override
        public CompletionStage<Void> rewrite(int shard) {
            return local.rewrite(shard);
        }

        @Override
        public CompletionStage<List<Rewound>> rewind(
                int shard, int sender, PartitionName partition, long toOffset, int leaderEpoch) {
            // A former leader that resumes after a pause would rewind groups that have since read its successor's
            // records.
            TopicImage topic = cluster.image().topics().get(partition.topic());
            if (topic == null
                    || partition.partition() >= topic.partitions()
                    || !topic.partition(partition.partition()).ledBy(sender)) {
                return CompletableFuture.failedFuture(new Refused(
                        Errors.FENCED_LEADER_EPOCH.code(), "node " + sender + " no longer leads the partition"));
            }
            return local.rewind(shard, partition, toOffset, leaderEpoch);
        }
    }
}
