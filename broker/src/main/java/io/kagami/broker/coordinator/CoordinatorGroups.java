package io.kagami.broker.coordinator;

import io.kagami.broker.core.group.GroupRecord.Commit;
import io.kagami.broker.core.group.GroupShard;
import io.kagami.broker.core.group.OffsetMoves;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * The groups of this cluster as the mirrors see them: they commit like a tool does, into a group without members. A shard that is being
 * loaded is asked again for a while. Thread-safe, nothing blocks.
 */
public final class CoordinatorGroups implements LocalGroups {
    private static final int TRIES_MAX = 100;
    private static final long TRY_AGAIN_MS = 50;
    /** Offsets of one partition moved with one append. */
    private static final int MOVES_MAX = 500;

    private static final Executor LATER = CompletableFuture.delayedExecutor(TRY_AGAIN_MS, TimeUnit.MILLISECONDS);

    private final GroupCoordinator coordinator;

    public CoordinatorGroups(GroupCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    @Override
    public CompletionStage<Standing> standing(String group, Collection<At> partitions) {
        return patiently(() -> {
            if (coordinator.everyHost().isEmpty()) {
                return CompletableFuture.completedFuture(new Standing(0, Map.of()));
            }
            return coordinator.hostOf(group).read(Standing.class, shard -> standing(shard, group, partitions));
        });
    }

    private static Standing standing(GroupShard shard, String group, Collection<At> partitions) {
        Map<String, List<Integer>> topics = new TreeMap<>();
        partitions.forEach(
                at -> topics.computeIfAbsent(at.topic(), t -> new ArrayList<>()).add(at.partition()));
        OffsetFetchRequestGroup request = new OffsetFetchRequestGroup().setGroupId(group);
        topics.forEach((topic, numbers) -> request.topics()
                .add(new OffsetFetchRequestTopics().setName(topic).setPartitionIndexes(numbers)));
        OffsetFetchResponseGroup found = shard.fetchOffsets(request);
        Map<At, Committed> offsets = new HashMap<>();
        found.topics().forEach(topic -> topic.partitions().forEach(row -> {
            if (row.committedOffset() >= 0) {
                offsets.put(
                        new At(topic.name(), row.partitionIndex()),
                        new Committed(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()));
            }
        }));
        return new Standing(shard.membersOf(group), offsets);
    }

    @Override
    public CompletionStage<Void> commit(String group, Map<At, Change> changes) {
        return coordinator
                .ensureTopic()
                .thenCompose(done -> patiently(() -> coordinator
                        .hostOf(group)
                        .change(
                                OffsetCommitResponseData.class,
                                (shard, token, now) -> shard.onCommit(
                                        token,
                                        request(group, changes, standing(shard, group, changes.keySet())),
                                        OffsetCommitRequestData.HIGHEST_SUPPORTED_VERSION,
                                        now))))
                .thenAccept(reply -> check(group, reply));
    }

    /** No generation, no member, no end of its own: as a tool commits. */
    private static OffsetCommitRequestData request(String group, Map<At, Change> changes, Standing now) {
        Map<String, OffsetCommitRequestTopic> topics = new TreeMap<>();
        changes.forEach((at, change) -> {
            Committed here = now.offsets().get(at);
            if (change.from() != (here == null ? -1 : here.offset())) {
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

    private static void check(String group, OffsetCommitResponseData reply) {
        reply.topics().forEach(topic -> topic.partitions().forEach(row -> {
            Errors error = Errors.forCode(row.errorCode());
            if (error == Errors.UNKNOWN_MEMBER_ID) {
                throw new Refused(Errors.NON_EMPTY_GROUP.code(), "group " + Printable.of(group) + " has members here");
            }
            if (error != Errors.NONE) {
                throw new Refused(
                        error.code(),
                        "the offset of group " + Printable.of(group) + " for " + topic.name() + "-"
                                + row.partitionIndex() + " was not stored: " + error.name());
            }
        }));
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
                    return before.isEmpty()
                            ? CompletableFuture.completedFuture(before)
                            : host.force().thenApply(done -> before);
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
        return patiently(() -> CompletableFuture.completedFuture(coordinator.everyHost()))
                .thenCompose(hosts -> {
                    List<CompletableFuture<T>> parts = hosts.stream()
                            .map(host -> patiently(() -> question.ask(host)).toCompletableFuture())
                            .toList();
                    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                            .thenApply(done ->
                                    parts.stream().map(CompletableFuture::join).toList());
                });
    }

    private static <T> CompletionStage<T> patiently(Supplier<CompletionStage<T>> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        attempt(question, 1, answer);
        return answer;
    }

    private static <T> void attempt(Supplier<CompletionStage<T>> question, int number, CompletableFuture<T> answer) {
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
            } else if (soon && number < TRIES_MAX) {
                LATER.execute(() -> attempt(question, number + 1, answer));
            } else {
                answer.completeExceptionally(cause);
            }
        });
    }
}
