package io.kagami.broker.group;

import io.kagami.broker.group.core.GroupShard;
import io.kagami.broker.group.core.offsets.OffsetMoves;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Retention;
import io.kagami.mirror.ports.LocalGroups.Rewound;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The groups of the shards that this broker leads, as the mirrors see them: they commit for topics that no live member subscribes to. A call
 * to an unavailable shard fails with {@link Refused} and is not retried, because the shard may have moved. Thread-safe; nothing blocks.
 */
public final class CoordinatorGroups {
    /** Offsets of one partition moved with one append. */
    private static final int MOVES_MAX = 500;

    private final GroupCoordinator coordinator;
    private final Function<Set<Long>, CompletionStage<?>> abort;

    /** @param abort aborts the transactions of these producers */
    public CoordinatorGroups(GroupCoordinator coordinator, Function<Set<Long>, CompletionStage<?>> abort) {
        this.coordinator = coordinator;
        this.abort = abort;
    }

    public CompletionStage<Void> ensureTopic() {
        return coordinator.ensureTopic();
    }

    private <T> CompletionStage<T> on(int shardId, Function<ShardHost, CompletionStage<T>> work) {
        return coordinator
                .host(shardId)
                .map(work)
                .orElseGet(() -> CompletableFuture.failedFuture(
                        new ShardUnavailable(Errors.NOT_COORDINATOR, "the broker does not lead the partition")))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Causes.of(failure) instanceof ShardUnavailable e
                                ? new Refused(e.error().code(), e.getMessage())
                                : failure));
    }

    public CompletionStage<Standing> standing(int shardId, String group, Collection<PartitionName> partitions) {
        return on(shardId, host -> host.read(Standing.class, shard -> standing(shard, group, partitions)));
    }

    private static Standing standing(GroupShard shard, String group, Collection<PartitionName> partitions) {
        Standing all = ofTopics(
                shard, group, partitions.stream().map(PartitionName::topic).collect(Collectors.toSet()));
        all.offsets().keySet().retainAll(new HashSet<>(partitions));
        return all;
    }

    private static Standing ofTopics(GroupShard shard, String group, Set<String> topics) {
        Map<PartitionName, GroupPosition> offsets = new HashMap<>();
        shard.committedBy(group, topics).forEach(row -> {
            if (row.value().offset() >= 0) {
                offsets.put(new PartitionName(row.topic(), row.partition()), shard.position(row));
            }
        });
        return new Standing(shard.subscribed(group, topics), offsets, Set.of(), shard.positionType(group));
    }

    public CompletionStage<Map<String, Standing>> standings(int shardId, Set<String> topics) {
        return on(shardId, host -> host.read(Standings.class, shard -> ofShard(shard, topics, host.image())))
                .thenApply(Standings::groups);
    }

    private record Standings(Map<String, Standing> groups) {}

    private static Standings ofShard(GroupShard shard, Set<String> topics, ClusterImage image) {
        Map<String, Standing> groups = new HashMap<>();
        for (String group : shard.groupIds()) {
            Standing standing = ofTopics(shard, group, topics);
            if (!standing.offsets().isEmpty() || !standing.subscribed().isEmpty()) {
                Set<String> pushed = standing.offsets().keySet().stream()
                        .map(at -> image.topics().get(at.topic()))
                        .filter(topic -> topic != null && topic.role().isPushed())
                        .map(TopicImage::name)
                        .collect(Collectors.toSet());
                groups.put(
                        group,
                        pushed.isEmpty()
                                ? standing
                                : new Standing(
                                        standing.subscribed(),
                                        standing.offsets(),
                                        beforeStop(shard, group, pushed, image),
                                        standing.type()));
            }
        }
        return new Standings(groups);
    }

    private static Set<PartitionName> beforeStop(
            GroupShard shard, String group, Set<String> topics, ClusterImage image) {
        Set<PartitionName> partitions = new HashSet<>();
        shard.committedBy(group, topics).forEach(row -> {
            TopicImage topic = image.topics().get(row.topic());
            if (row.partition() < topic.partitions()
                    && row.value().commitTimestampMs()
                            <= topic.partition(row.partition()).mirroring().releasedAtMs()) {
                partitions.add(new PartitionName(row.topic(), row.partition()));
            }
        });
        return partitions;
    }

    public CompletionStage<Map<String, Arrival>> arrivals(int shardId, String mirror) {
        return on(shardId, host -> host.read(Arrivals.class, shard -> new Arrivals(shard.arrivals(mirror))))
                .thenApply(Arrivals::groups);
    }

    private record Arrivals(Map<String, Arrival> groups) {}

    public CompletionStage<Void> admit(int shardId, String mirror, String group, boolean admitted) {
        return on(
                        shardId,
                        host -> host.change(
                                Errors.class,
                                (shard, token, now) -> shard.onAdmission(token, mirror, group, admitted, now)))
                .thenApply(done -> null);
    }

    /** Completes when the removal is on disk, so that no successor knows the members. */
    public CompletionStage<Void> evict(int shardId, String group) {
        return on(
                shardId,
                host -> host.change(
                                LeaveGroupResponseData.class,
                                (shard, token, now) -> shard.onEviction(token, group, now))
                        .thenCompose(reply -> {
                            if (reply.errorCode() != 0) {
                                throw new ShardUnavailable(
                                        Errors.forCode(reply.errorCode()), "the members could not be removed");
                            }
                            return host.force();
                        }));
    }

    public CompletionStage<Void> fence(int shardId, String group, Map<PartitionName, Long> offsets) {
        return on(shardId, host -> host.read(Producers.class, shard -> new Producers(shard.fence(group, offsets))))
                .thenCompose(open -> open.ids().isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : abort.apply(open.ids()).thenApply(_ -> null));
    }

    private record Producers(Set<Long> ids) {}

    public CompletionStage<Void> flush(int shardId) {
        return on(shardId, ShardHost::force);
    }

    /** Stores the shard's committed offsets again, after its log has lost records. */
    public CompletionStage<Void> rewrite(int shardId) {
        return on(
                shardId,
                host -> host.change(Errors.class, GroupShard::onRewrite).thenCompose(error -> {
                    if (error != Errors.NONE) {
                        throw new ShardUnavailable(error, "the committed offsets could not be stored again");
                    }
                    return host.force();
                }));
    }

    /** @param current is tested on the shard's loop, right before the commit; a change that it rejects is left out */
    public CompletionStage<Set<PartitionName>> commit(
            int shardId, String group, Map<PartitionName, Change> changes, BiPredicate<PartitionName, Change> current) {
        return on(
                        shardId,
                        host -> host.change(
                                OffsetCommitResponseData.class,
                                (shard, token, now) -> shard.onMirrorCommit(
                                        token,
                                        request(group, changes, current, standing(shard, group, changes.keySet())),
                                        changes.values().stream()
                                                .anyMatch(change -> change.to().isShare()),
                                        now)))
                .thenApply(reply -> applied(group, reply));
    }

    /** No generation, no member, no end of its own: as a tool commits. */
    private static OffsetCommitRequestData request(
            String group,
            Map<PartitionName, Change> changes,
            BiPredicate<PartitionName, Change> current,
            Standing now) {
        Map<String, OffsetCommitRequestTopic> topics = new TreeMap<>();
        changes.forEach((at, change) -> {
            if (!change.appliesTo(now, at) || !current.test(at, change)) {
                return;
            }
            topics.computeIfAbsent(at.topic(), t -> new OffsetCommitRequestTopic().setName(t))
                    .partitions()
                    .add(new OffsetCommitRequestPartition()
                            .setPartitionIndex(at.partition())
                            .setCommittedOffset(change.to().offset())
                            .setCommittedLeaderEpoch(change.to().leaderEpoch())
                            .setCommittedMetadata(change.to().metadata()));
        });
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setGenerationIdOrMemberEpoch(-1)
                .setMemberId("")
                .setRetentionTimeMs(-1)
                .setTopics(new ArrayList<>(topics.values()));
    }

    private static String hint(Errors error) {
        if (error == Errors.GROUP_ID_NOT_FOUND) {
            return "; it is a share group on only one of the clusters, so add it to groups.exclude, or delete it on the destination, which loses its offsets";
        }
        return error == Errors.POLICY_VIOLATION
                ? "; the coordinator has no room for further synced offsets, so raise coordinator.state.max.bytes, add the group to groups.exclude, or delete unused groups with their offsets"
                : "";
    }

    private static Set<PartitionName> applied(String group, OffsetCommitResponseData reply) {
        Set<PartitionName> applied = new HashSet<>();
        reply.topics()
                .forEach(topic -> topic.partitions().forEach(row -> {
                    Errors error = Errors.forCode(row.errorCode());
                    if (error != Errors.NONE) {
                        throw new Refused(
                                error.code(),
                                "the offset of group " + Printable.of(group) + " for " + topic.name() + "-"
                                        + row.partitionIndex() + " was not stored: " + error.name() + hint(error));
                    }
                    applied.add(new PartitionName(topic.name(), row.partitionIndex()));
                }));
        return applied;
    }

    /** As {@link #commit}. */
    public CompletionStage<Set<PartitionName>> delete(
            int shardId, String group, Map<PartitionName, Change> changes, BiPredicate<PartitionName, Change> current) {
        return on(
                        shardId,
                        host -> host.change(
                                OffsetDeleteResponseData.class,
                                (shard, token, now) -> shard.onMirrorDelete(
                                        token,
                                        deletion(group, changes, current, standing(shard, group, changes.keySet())),
                                        now)))
                .thenApply(CoordinatorGroups::deleted);
    }

    /** As {@link #delete}, for the offsets whose retention has passed. */
    public CompletionStage<Void> expire(
            int shardId, String group, Map<PartitionName, Change> changes, BiPredicate<PartitionName, Change> current) {
        OffsetRetention released = (same, topic, partition) -> {
            PartitionName at = new PartitionName(topic, partition);
            return changes.containsKey(at) && current.test(at, changes.get(at))
                    ? OffsetRetention.NO_DELAY
                    : OffsetRetention.NOT_STARTED;
        };
        return on(
                        shardId,
                        host -> host.change(
                                OffsetDeleteResponseData.class,
                                (shard, token, now) -> shard.onMirrorExpiry(token, group, released, host.settledMs())))
                .thenAccept(CoordinatorGroups::requireSuccess);
    }

    public CoordinatorMemory memory() {
        return coordinator.memory();
    }

    public Retention retention() {
        return coordinator.retention();
    }

    private static OffsetDeleteRequestData deletion(
            String group,
            Map<PartitionName, Change> changes,
            BiPredicate<PartitionName, Change> current,
            Standing now) {
        Map<String, OffsetDeleteRequestTopic> topics = new TreeMap<>();
        changes.forEach((at, change) -> {
            if (change.appliesTo(now, at) && current.test(at, change)) {
                topics.computeIfAbsent(at.topic(), name -> new OffsetDeleteRequestTopic().setName(name))
                        .partitions()
                        .add(new OffsetDeleteRequestPartition().setPartitionIndex(at.partition()));
            }
        });
        OffsetDeleteRequestData request = new OffsetDeleteRequestData().setGroupId(group);
        request.topics().addAll(topics.values());
        return request;
    }

    private static void requireSuccess(OffsetDeleteResponseData reply) {
        if (reply.errorCode() != 0) {
            throw new Refused(
                    reply.errorCode(), Errors.forCode(reply.errorCode()).name());
        }
    }

    private static Set<PartitionName> deleted(OffsetDeleteResponseData reply) {
        requireSuccess(reply);
        return reply.topics().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(row -> row.errorCode() == 0)
                        .map(row -> new PartitionName(topic.name(), row.partitionIndex())))
                .collect(Collectors.toSet());
    }

    /** The result is durable after a {@link #flush}. */
    public CompletionStage<List<Rewound>> rewind(int shardId, PartitionName at, long toOffset, int leaderEpoch) {
        OffsetMoves back = OffsetMoves.back(at.topic(), at.partition(), toOffset, leaderEpoch);
        return on(shardId, host -> moveAll(host, back, new ArrayList<>()));
    }

    private static CompletionStage<List<Rewound>> moveAll(ShardHost host, OffsetMoves back, List<Rewound> before) {
        return host.change(OffsetMoves.class, (shard, token, now) -> shard.onMoveBack(token, back, MOVES_MAX, now))
                .thenCompose(response -> {
                    if (response.error() != Errors.NONE) {
                        throw new ShardUnavailable(
                                response.error(),
                                "the committed offsets for " + back.topic() + "-" + back.partition()
                                        + " could not be set back");
                    }
                    response.moved().forEach((group, from) -> before.add(new Rewound(group, from)));
                    if (response.moved().size() == MOVES_MAX) {
                        return moveAll(host, back, before);
                    }
                    return CompletableFuture.completedFuture(before);
                });
    }
}
