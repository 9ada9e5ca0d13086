package io.kagami.broker.group.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * OffsetCommit 2-10, OffsetFetch 1-10, OffsetDelete 0. Topic ids (version 10) become names here and ids again in the answer; the shards
 * know names. Mirror topics may be committed for: reading them is what they are for.
 */
public final class CommitHandler {
    private static final short TOPIC_IDS_FROM = 10;
    private static final short GROUPS_FROM = 8;
    private static final short TOP_LEVEL_ERROR_FROM = 2;

    private final Cluster cluster;
    private final GroupCoordinator coordinator;

    public CommitHandler(Cluster cluster, GroupCoordinator coordinator) {
        this.cluster = cluster;
        this.coordinator = coordinator;
    }

    public CompletionStage<ApiMessage> commit(Request request, Session session) {
        OffsetCommitRequestData body = (OffsetCommitRequestData) request.body();
        return commit(body, request.version() >= TOPIC_IDS_FROM, request.version(), null)
                .thenApply(reply -> reply);
    }

    /**
     * @param byId topics are named by id
     * @param version of OffsetCommit
     * @param producer in whose transaction it happens, null for none
     */
    public CompletionStage<OffsetCommitResponseData> commit(
            OffsetCommitRequestData body, boolean byId, short version, Outcome.Producer producer) {
        ClusterImage image = cluster.image();
        OffsetCommitRequestData known = body.duplicate().setTopics(new ArrayList<>());
        OffsetCommitResponseData refused = new OffsetCommitResponseData();
        for (OffsetCommitRequestTopic topic : body.topics()) {
            Optional<TopicImage> found = byId
                    ? image.topic(topic.topicId())
                    : Optional.ofNullable(image.topics().get(topic.name()));
            int count = found.map(TopicImage::partitions).orElse(0);
            List<OffsetCommitRequestPartition> good = new ArrayList<>();
            List<OffsetCommitRequestPartition> bad = new ArrayList<>();
            topic.partitions()
                    .forEach(p -> (p.partitionIndex() >= 0 && p.partitionIndex() < count ? good : bad).add(p));
            if (!good.isEmpty()) {
                known.topics()
                        .add(new OffsetCommitRequestTopic()
                                .setName(found.orElseThrow().name())
                                .setTopicId(topic.topicId())
                                .setPartitions(good));
            }
            Errors why = byId && found.isEmpty() ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
            if (!bad.isEmpty() || topic.partitions().isEmpty()) {
                refused.topics().add(refusal(topic, bad, why));
            }
        }
        if (known.topics().isEmpty()) {
            return CompletableFuture.completedFuture(refused);
        }
        return CoordinatorResponses.orElse(
                        GroupHandler.atShard(
                                coordinator,
                                body.groupId(),
                                GroupHandler.host(
                                        OffsetCommitResponseData.class,
                                        (shard, token, now) -> shard.onCommit(
                                                token, withoutDeleted(known, image, refused), version, producer, now))),
                        error -> refusal(known, error))
                .thenApply(reply -> merge((OffsetCommitResponseData) reply, refused));
    }

    /** A topic may be gone since the look: what is committed for it now would be met by one that gets its name later. */
    @SuppressWarnings("ReferenceEquality") // An image shares the map with its predecessor unless a topic has changed.
    private OffsetCommitRequestData withoutDeleted(
            OffsetCommitRequestData known, ClusterImage seen, OffsetCommitResponseData refused) {
        ClusterImage now = cluster.image();
        if (now.topics() == seen.topics()) {
            return known;
        }
        OffsetCommitRequestData still = known.duplicate().setTopics(new ArrayList<>());
        for (OffsetCommitRequestTopic topic : known.topics()) {
            TopicImage here = now.topics().get(topic.name());
            if (here != null
                    && here.incarnation() == seen.topics().get(topic.name()).incarnation()) {
                still.topics().add(topic);
            } else {
                refused.topics().add(refusal(topic, topic.partitions(), Errors.UNKNOWN_TOPIC_OR_PARTITION));
            }
        }
        return still;
    }

    private static OffsetCommitResponseTopic refusal(
            OffsetCommitRequestTopic topic, List<OffsetCommitRequestPartition> partitions, Errors why) {
        OffsetCommitResponseTopic row =
                new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
        partitions.forEach(partition -> row.partitions()
                .add(new OffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(why.code())));
        return row;
    }

    private static OffsetCommitResponseData refusal(OffsetCommitRequestData request, Errors why) {
        OffsetCommitResponseData reply = new OffsetCommitResponseData();
        request.topics().forEach(topic -> reply.topics().add(refusal(topic, topic.partitions(), why)));
        return reply;
    }

    /** One row per topic, also where some of its partitions were known and some not. */
    private static OffsetCommitResponseData merge(OffsetCommitResponseData reply, OffsetCommitResponseData refused) {
        Map<Object, OffsetCommitResponseTopic> rows = new HashMap<>();
        reply.topics().forEach(row -> rows.putIfAbsent(idOrName(row), row));
        for (OffsetCommitResponseTopic topic : refused.topics()) {
            OffsetCommitResponseTopic same = rows.putIfAbsent(idOrName(topic), topic);
            if (same == null) {
                reply.topics().add(topic);
            } else {
                same.partitions().addAll(topic.partitions());
            }
        }
        return reply;
    }

    private static Object idOrName(OffsetCommitResponseTopic row) {
        return row.topicId().equals(Uuid.ZERO_UUID) ? row.name() : row.topicId();
    }

    public CompletionStage<ApiMessage> fetch(Request request, Session session) {
        OffsetFetchRequestData body = (OffsetFetchRequestData) request.body();
        short version = request.version();
        if (version < GROUPS_FROM) {
            return fetchOne(oneGroup(body), version, body.requireStable())
                    .thenApply(group -> oneGroup(group, body, version));
        }
        List<CompletableFuture<OffsetFetchResponseGroup>> parts = new Repeats()
                .limit(body.groups(), OffsetFetchRequestGroup::groupId).stream()
                        .map(group ->
                                fetchOne(group, version, body.requireStable()).toCompletableFuture())
                        .toList();
        return Tasks.all(parts).thenApply(all -> new OffsetFetchResponseData().setGroups(all));
    }

    private CompletionStage<OffsetFetchResponseGroup> fetchOne(
            OffsetFetchRequestGroup asked, short version, boolean stable) {
        if (asked.topics() != null) {
            Repeats repeats = new Repeats();
            asked.topics()
                    .forEach(topic -> topic.setPartitionIndexes(repeats.limit(
                            List.of(topic.name(), topic.topicId()), topic.partitionIndexes(), partition -> partition)));
        }
        ClusterImage image = cluster.image();
        boolean byId = version >= TOPIC_IDS_FROM;
        List<OffsetFetchResponseTopics> unknown = new ArrayList<>();
        OffsetFetchRequestGroup named = byId && asked.topics() != null ? withNames(asked, image, unknown) : asked;
        return GroupHandler.atShard(
                        coordinator,
                        asked.groupId(),
                        host -> host.read(
                                OffsetFetchResponseGroup.class,
                                shard -> stable
                                        ? shard.fetchStableOffsets(named, this::isMirrored)
                                        : shard.fetchOffsets(named)))
                .thenApply(reply -> byId ? withIds(reply, image, unknown) : reply)
                .exceptionally(failure -> new OffsetFetchResponseGroup()
                        .setGroupId(asked.groupId())
                        .setErrorCode(CoordinatorResponses.errorOf(failure).code()));
    }

    private boolean isMirrored(String name) {
        TopicImage topic = cluster.image().topics().get(name);
        return topic != null && topic.role().isWrittenByMirror();
    }

    private static OffsetFetchRequestGroup withNames(
            OffsetFetchRequestGroup asked, ClusterImage image, List<OffsetFetchResponseTopics> unknown) {
        OffsetFetchRequestGroup named = asked.duplicate().setTopics(new ArrayList<>());
        for (OffsetFetchRequestTopics topic : asked.topics()) {
            Optional<TopicImage> found = image.topic(topic.topicId());
            if (found.isPresent()) {
                named.topics()
                        .add(new OffsetFetchRequestTopics()
                                .setName(found.get().name())
                                .setTopicId(topic.topicId())
                                .setPartitionIndexes(topic.partitionIndexes()));
                continue;
            }
            OffsetFetchResponseTopics row = new OffsetFetchResponseTopics().setTopicId(topic.topicId());
            topic.partitionIndexes()
                    .forEach(partition -> row.partitions()
                            .add(new OffsetFetchResponsePartitions()
                                    .setPartitionIndex(partition)
                                    .setCommittedOffset(-1)
                                    .setMetadata("")
                                    .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())));
            unknown.add(row);
        }
        return named;
    }

    /** Topics that are gone have no id and are left out. */
    private static OffsetFetchResponseGroup withIds(
            OffsetFetchResponseGroup reply, ClusterImage image, List<OffsetFetchResponseTopics> unknown) {
        List<OffsetFetchResponseTopics> rows = new ArrayList<>();
        for (OffsetFetchResponseTopics row : reply.topics()) {
            TopicImage topic = image.topics().get(row.name());
            if (topic != null) {
                rows.add(row.setTopicId(topic.id()));
            }
        }
        rows.addAll(unknown);
        return reply.setTopics(rows);
    }

    private static OffsetFetchRequestGroup oneGroup(OffsetFetchRequestData body) {
        OffsetFetchRequestGroup group = new OffsetFetchRequestGroup().setGroupId(body.groupId());
        return body.topics() == null
                ? group.setTopics(null)
                : group.setTopics(body.topics().stream()
                        .map(topic -> new OffsetFetchRequestTopics()
                                .setName(topic.name())
                                .setPartitionIndexes(topic.partitionIndexes()))
                        .toList());
    }

    /** Version 1 has no error of the group: it goes on every partition, or consumers would begin anew. */
    private static OffsetFetchResponseData oneGroup(
            OffsetFetchResponseGroup group, OffsetFetchRequestData body, short version) {
        OffsetFetchResponseData reply = new OffsetFetchResponseData();
        if (group.errorCode() != 0 && version < TOP_LEVEL_ERROR_FROM && body.topics() != null) {
            body.topics().forEach(topic -> {
                OffsetFetchResponseTopic row = new OffsetFetchResponseTopic().setName(topic.name());
                topic.partitionIndexes()
                        .forEach(partition -> row.partitions()
                                .add(new OffsetFetchResponsePartition()
                                        .setPartitionIndex(partition)
                                        .setCommittedOffset(-1)
                                        .setMetadata("")
                                        .setErrorCode(group.errorCode())));
                reply.topics().add(row);
            });
            return reply;
        }
        for (OffsetFetchResponseTopics topic : group.topics()) {
            OffsetFetchResponseTopic row = new OffsetFetchResponseTopic().setName(topic.name());
            topic.partitions()
                    .forEach(partition -> row.partitions()
                            .add(new OffsetFetchResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setCommittedOffset(partition.committedOffset())
                                    .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                    .setMetadata(partition.metadata())
                                    .setErrorCode(partition.errorCode())));
            reply.topics().add(row);
        }
        return reply.setErrorCode(group.errorCode());
    }

    public CompletionStage<ApiMessage> delete(Request request, Session session) {
        OffsetDeleteRequestData body = (OffsetDeleteRequestData) request.body();
        ClusterImage image = cluster.image();
        OffsetDeleteRequestTopicCollection known = new OffsetDeleteRequestTopicCollection();
        List<OffsetDeleteResponseTopic> unknown = new ArrayList<>();
        for (OffsetDeleteRequestTopic topic : body.topics()) {
            TopicImage found = image.topics().get(topic.name());
            OffsetDeleteRequestTopic good = new OffsetDeleteRequestTopic().setName(topic.name());
            OffsetDeleteResponseTopic bad = new OffsetDeleteResponseTopic().setName(topic.name());
            for (OffsetDeleteRequestPartition partition : topic.partitions()) {
                if (found != null
                        && partition.partitionIndex() >= 0
                        && partition.partitionIndex() < found.partitions()) {
                    good.partitions().add(partition.duplicate());
                } else {
                    bad.partitions()
                            .add(new OffsetDeleteResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
                }
            }
            if (!good.partitions().isEmpty()) {
                known.add(good);
            }
            if (!bad.partitions().isEmpty()) {
                unknown.add(bad);
            }
        }
        OffsetDeleteRequestData filtered =
                new OffsetDeleteRequestData().setGroupId(body.groupId()).setTopics(known);
        return CoordinatorResponses.orElse(
                GroupHandler.atShard(
                                coordinator,
                                body.groupId(),
                                GroupHandler.host(
                                        OffsetDeleteResponseData.class,
                                        (shard, token, now) -> shard.onDeleteOffsets(token, filtered, now)))
                        .thenApply(reply -> merge(reply, unknown)),
                error -> new OffsetDeleteResponseData().setErrorCode(error.code()));
    }

    private static OffsetDeleteResponseData merge(
            OffsetDeleteResponseData reply, List<OffsetDeleteResponseTopic> unknown) {
        if (reply.errorCode() != 0) {
            return reply;
        }
        for (OffsetDeleteResponseTopic topic : unknown) {
            OffsetDeleteResponseTopic same = reply.topics().find(topic.name());
            if (same == null) {
                reply.topics().add(topic);
            } else {
                topic.partitions().forEach(row -> same.partitions().add(row.duplicate()));
            }
        }
        return reply;
    }
}
