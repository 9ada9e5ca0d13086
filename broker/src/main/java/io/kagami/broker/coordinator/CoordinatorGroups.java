package io.kagami.broker.coordinator;

import io.kagami.broker.core.group.GroupRecord.Commit;
import io.kagami.broker.core.group.GroupShard;
import io.kagami.broker.core.group.OffsetMoves;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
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
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The groups of this cluster as the mirrors see them: they commit for topics that no live member subscribes to. A shard that is being
 * loaded is asked again for a while. Thread-safe, nothing blocks.
 */
public final class CoordinatorGroups implements LocalGroups {
    private static final int TRIES_MAX = 100;
    private static final long TRY_AGAIN_MS = 50;
    /** Offsets of one partition moved with one append. */
    private static final int MOVES_MAX = 500;

    private static final Executor LATER = Tasks.delayed(TRY_AGAIN_MS, Tasks.blocking("group-retry"));

    private final GroupCoordinator coordinator;

    private final Supplier<List<ShardHost>> hosts;
    private final int triesMax;

    public CoordinatorGroups(GroupCoordinator coordinator) {
        this(coordinator, coordinator::everyHost, TRIES_MAX);
    }

    private CoordinatorGroups(GroupCoordinator coordinator, Supplier<List<ShardHost>> hosts, int triesMax) {
        this.coordinator = coordinator;
        this.hosts = hosts;
        this.triesMax = triesMax;
    }

    /** The groups of one partition of {@code __consumer_offsets}. Nothing is retried, because the partition may have moved. */
    public CoordinatorGroups onlyShard(int partition) {
        return new CoordinatorGroups(
                coordinator,
                () -> List.of(coordinator
                        .host(partition)
                        .orElseThrow(() -> new ShardUnavailable(
                                Errors.NOT_COORDINATOR, "the broker does not lead the partition"))),
                1);
    }

    public CompletionStage<Void> ensureTopic() {
        return coordinator.ensureTopic();
    }

    @Override
    public CompletionStage<Standing> standing(String group, Collection<At> partitions) {
        return patiently(() -> {
            if (hosts.get().isEmpty()) {
                return CompletableFuture.completedFuture(Standing.NONE);
            }
            return coordinator.hostOf(group).read(Standing.class, shard -> standing(shard, group, partitions));
        });
    }

    private static Standing standing(GroupShard shard, String group, Collection<At> partitions) {
        Standing all = ofTopics(shard, group, partitions.stream().map(At::topic).collect(Collectors.toSet()));
        all.offsets().keySet().retainAll(new HashSet<>(partitions));
        return all;
    }

    private static Standing ofTopics(GroupShard shard, String group, Set<String> topics) {
        Map<At, Committed> offsets = new HashMap<>();
        shard.committedBy(group, topics).forEach(row -> {
            Commit commit = row.value();
            if (commit.offset() >= 0) {
                offsets.put(
                        new At(row.topic(), row.partition()),
                        new Committed(commit.offset(), commit.leaderEpoch(), commit.metadata()));
            }
        });
        return new Standing(shard.subscribed(group, topics), offsets);
    }

    @Override
    public CompletionStage<Map<String, Standing>> standings(Set<String> topics) {
        return onEvery(host -> host.read(Standings.class, shard -> ofShard(shard, topics)))
                .thenApply(shards -> {
                    Map<String, Standing> all = new HashMap<>();
                    shards.forEach(shard -> all.putAll(shard.groups()));
                    return all;
                });
    }

    private record Standings(Map<String, Standing> groups) {}

    private static Standings ofShard(GroupShard shard, Set<String> topics) {
        Map<String, Standing> groups = new HashMap<>();
        for (String group : shard.groupIds()) {
            Standing standing = ofTopics(shard, group, topics);
            if (!standing.offsets().isEmpty() || !standing.subscribed().isEmpty()) {
                groups.put(group, standing);
            }
        }
        return new Standings(groups);
    }

    @Override
    public CompletionStage<Void> flush() {
        return onEvery(ShardHost::force).thenApply(flushed -> null);
    }

    @Override
    public CompletionStage<Set<At>> commit(String group, Map<At, Change> changes) {
        return commit(group, changes, (at, change) -> true);
    }

    /** @param current is asked on the shard's loop, right before the commit; a change that it rejects is left out */
    public CompletionStage<Set<At>> commit(String group, Map<At, Change> changes, BiPredicate<At, Change> current) {
        return coordinator
                .ensureTopic()
                .thenCompose(done -> patiently(() -> coordinator
                        .hostOf(group)
                        .change(
                                OffsetCommitResponseData.class,
                                (shard, token, now) -> shard.onMirrorCommit(
                                        token,
                                        request(group, changes, current, standing(shard, group, changes.keySet())),
                                        now))))
                .thenApply(reply -> applied(group, reply));
    }

    /** No generation, no member, no end of its own: as a tool commits. */
    private static OffsetCommitRequestData request(
            String group, Map<At, Change> changes, BiPredicate<At, Change> current, Standing now) {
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
        return error == Errors.COORDINATOR_NOT_AVAILABLE
                ? "; if the coordinator has reached its memory limit, delete unused groups, raise coordinator.state.max.bytes or add the group to groups.exclude"
                : "";
    }

    private static Set<At> applied(String group, OffsetCommitResponseData reply) {
        Set<At> applied = new HashSet<>();
        reply.topics().forEach(topic -> topic.partitions().forEach(row -> {
            Errors error = Errors.forCode(row.errorCode());
            if (error != Errors.NONE) {
                throw new Refused(
                        error.code(),
                        "the offset of group " + Printable.of(group) + " for " + topic.name() + "-"
                                + row.partitionIndex() + " was not stored: " + error.name() + hint(error));
            }
            applied.add(new At(topic.name(), row.partitionIndex()));
        }));
        return applied;
    }

    @Override
    public CompletionStage<List<Rewound>> rewind(String topic, int partition, long toOffset, int leaderEpoch) {
        OffsetMoves back = OffsetMoves.back(topic, partition, toOffset, leaderEpoch);
        return onEvery(host -> moveAll(host, back, new ArrayList<>()))
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }

    private static CompletionStage<List<Rewound>> moveAll(ShardHost host, OffsetMoves back, List<Rewound> before) {
        return host.change(OffsetMoves.class, (shard, token, now) -> shard.onMoveBack(token, back, MOVES_MAX, now))
                .thenCompose(answer -> {
                    if (answer.error() != Errors.NONE) {
                        throw new ShardUnavailable(
                                answer.error(),
                                "the committed offsets for " + back.topic() + "-" + back.partition()
                                        + " could not be set back");
                    }
                    answer.moved().forEach((group, from) -> before.add(new Rewound(group, from)));
                    if (answer.moved().size() == MOVES_MAX) {
                        return moveAll(host, back, before);
                    }
                    // Also if nothing moved: an earlier attempt may have written the rewind and failed to flush it.
                    return host.force().thenApply(done -> before);
                });
    }

    @Override
    public CompletionStage<Map<String, Committed>> committed(String topic, int partition) {
        return onEvery(host -> host.read(Found.class, shard -> new Found(shard.committedFor(topic, partition))))
                .thenApply(found -> {
                    Map<String, Committed> all = new TreeMap<>();
                    found.forEach(part -> part.commits()
                            .forEach((group, commit) -> all.put(
                                    group, new Committed(commit.offset(), commit.leaderEpoch(), commit.metadata()))));
                    return all;
                });
    }

    private record Found(Map<String, Commit> commits) {}

    private interface AtHost<T> {
        CompletionStage<T> ask(ShardHost host);
    }

    /** Of all shards, or none: a group that was not looked at might be the one that matters. */
    private <T> CompletionStage<List<T>> onEvery(AtHost<T> question) {
        return patiently(() -> CompletableFuture.completedFuture(hosts.get())).thenCompose(all -> {
            List<CompletableFuture<T>> parts = all.stream()
                    .map(host -> patiently(() -> question.ask(host)).toCompletableFuture())
                    .toList();
            return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                    .thenApply(
                            done -> parts.stream().map(CompletableFuture::join).toList());
        });
    }

    private <T> CompletionStage<T> patiently(Supplier<CompletionStage<T>> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        attempt(question, 1, answer);
        return answer;
    }

    private <T> void attempt(Supplier<CompletionStage<T>> question, int number, CompletableFuture<T> answer) {
        CompletionStage<T> asked;
        try {
            asked = question.get();
        } catch (ShardUnavailable e) {
            asked = CompletableFuture.failedFuture(e);
        }
        asked.whenComplete((value, failure) -> {
            Throwable cause = Causes.of(failure);
            // a topic that was created just now may not be open here yet
            boolean soon = cause instanceof ShardUnavailable;
            if (cause == null) {
                answer.complete(value);
            } else if (soon && number < triesMax) {
                LATER.execute(() -> attempt(question, number + 1, answer));
            } else {
                answer.completeExceptionally(cause);
            }
        });
    }
}
