package io.kagami.broker.transaction.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.api.CommitHandler;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.produce.PendingFailovers;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.broker.transaction.TxnHost;
import io.kagami.broker.transaction.core.TxnAnswer;
import io.kagami.broker.transaction.core.TxnShard.Init;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResultCollection;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * InitProducerId 0-5, AddPartitionsToTxn 0-5, AddOffsetsToTxn 0-4, EndTxn 0-5, TxnOffsetCommit 0-6: what transactional producers ask. Both
 * forms of the protocol: the older one, in which partitions are named before they are written to, and that of KIP-890.
 */
public final class TransactionHandler {
    private static final short INIT_FENCED_FROM = 4;
    private static final short FENCED_FROM = 2;
    private static final short TRANSACTIONS_FROM = 4;
    private static final short END_BUMPS_FROM = 5;
    private static final short OFFSETS_JOIN_FROM = 5;
    private static final short OFFSET_TOPIC_IDS_FROM = 6;
    private static final short OFFSETS_ABORTABLE_FROM = 4;
    /** Versions of OffsetCommit whose errors are the same. */
    private static final short LIKE_COMMIT = 5;

    private static final short LIKE_COMMIT_BY_ID = 10;
    private static final short OLDER = 0;
    private static final short BUMPS = 2;

    private final TxnCoordinator transactions;
    private final GroupCoordinator groups;
    private final CommitHandler commits;
    private final Partitions partitions;
    private final ProducerIds ids;
    private final MirroredCommits mirrored;
    private final PendingFailovers failovers;

    public TransactionHandler(
            TxnCoordinator transactions,
            GroupCoordinator groups,
            CommitHandler commits,
            Partitions partitions,
            ProducerIds ids,
            MirroredCommits mirrored,
            PendingFailovers failovers) {
        this.transactions = transactions;
        this.groups = groups;
        this.commits = commits;
        this.partitions = partitions;
        this.ids = ids;
        this.mirrored = mirrored;
        this.failovers = failovers;
    }

    public CompletionStage<ApiMessage> init(Request request, Session session) {
        InitProducerIdRequestData body = (InitProducerIdRequestData) request.body();
        if (body.producerId() == -1 ^ body.producerEpoch() == -1) {
            return CompletableFuture.completedFuture(let(-1, (short) -1).setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        if (body.transactionalId() == null) {
            // clients ask again after this code
            return ids.next()
                    .handle((id, failure) -> failure == null
                            ? let(id, (short) 0)
                            : let(-1, (short) -1).setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
        }
        Init ask =
                new Init(body.transactionalId(), body.transactionTimeoutMs(), body.producerId(), body.producerEpoch());
        return withId(fresh ->
                        transactions.change(ask.id(), (shard, token, now) -> shard.onInit(token, ask, fresh, now)))
                .handle((answer, failure) -> {
                    Errors error = failure == null ? answer.error() : CoordinatorResponses.errorOf(failure);
                    return error == Errors.NONE
                            ? let(answer.producerId(), answer.epoch())
                            : let(-1, (short) -1)
                                    .setErrorCode(known(error, request.version() >= INIT_FENCED_FROM)
                                            .code());
                });
    }

    private static InitProducerIdResponseData let(long id, short epoch) {
        return new InitProducerIdResponseData().setProducerId(id).setProducerEpoch(epoch);
    }

    /** Producers that do not know the newer code are told by the older one that they are over. */
    private static Errors known(Errors error, boolean knowsFenced) {
        return error == Errors.PRODUCER_FENCED && !knowsFenced ? Errors.INVALID_PRODUCER_EPOCH : error;
    }

    /** Asks without a new producer id first, since it is rarely needed. */
    private CompletionStage<TxnAnswer> withId(LongFunction<CompletionStage<TxnAnswer>> question) {
        return question.apply(-1)
                .thenCompose(answer -> answer.needsId()
                        ? freshId().thenCompose(question::apply)
                        : CompletableFuture.completedFuture(answer));
    }

    /** A block of ids needs the metadata quorum, so producers are told to try again while it has no leader. */
    private CompletionStage<Long> freshId() {
        return ids.next().exceptionally(failure -> {
            throw new ShardUnavailable(Errors.COORDINATOR_LOAD_IN_PROGRESS, "no producer id is available: " + failure);
        });
    }

    public CompletionStage<ApiMessage> addPartitions(Request request, Session session) {
        AddPartitionsToTxnRequestData body = (AddPartitionsToTxnRequestData) request.body();
        AddPartitionsToTxnResponseData reply = new AddPartitionsToTxnResponseData();
        if (request.version() < TRANSACTIONS_FROM) {
            Producer who = new Producer(
                    body.v3AndBelowTransactionalId(), body.v3AndBelowProducerId(), body.v3AndBelowProducerEpoch());
            boolean fenced = request.version() >= FENCED_FROM;
            if (body.v3AndBelowTopics().stream().anyMatch(topic -> OwnTopics.contains(topic.name()))) {
                return CompletableFuture.completedFuture(reply.setResultsByTopicV3AndBelow(rows(
                        body.v3AndBelowTopics(),
                        at -> OwnTopics.contains(at.topic())
                                ? Errors.TOPIC_AUTHORIZATION_FAILED
                                : Errors.OPERATION_NOT_ATTEMPTED)));
            }
            return add(who, body.v3AndBelowTopics(), false, OLDER, fenced)
                    .thenApply(reply::setResultsByTopicV3AndBelow);
        }
        List<CompletableFuture<AddPartitionsToTxnResult>> parts = new ArrayList<>();
        for (AddPartitionsToTxnTransaction each : body.transactions()) {
            Producer who = new Producer(each.transactionalId(), each.producerId(), each.producerEpoch());
            // A partition leader adds partitions only for producers of transaction version 2.
            parts.add(add(who, each.topics(), each.verifyOnly(), BUMPS, true)
                    .thenApply(rows -> new AddPartitionsToTxnResult()
                            .setTransactionalId(each.transactionalId())
                            .setTopicResults(rows))
                    .toCompletableFuture());
        }
        return Tasks.all(parts).thenApply(rows -> {
            rows.forEach(reply.resultsByTransaction()::add);
            return reply;
        });
    }

    /** While a failover is pending, the producer retries this request, so that the timeout of its transaction does not start. */
    private CompletionStage<AddPartitionsToTxnTopicResultCollection> add(
            Producer who,
            AddPartitionsToTxnTopicCollection topics,
            boolean verifyOnly,
            short version,
            boolean knowsFenced) {
        return Tasks.all(topics.stream()
                        .filter(this::hasReadOnlyPartition)
                        .map(topic -> failovers.includes(topic.name()).toCompletableFuture())
                        .toList())
                .thenCompose(pending -> pending.contains(true)
                        ? CompletableFuture.completedFuture(rows(topics, at -> Errors.COORDINATOR_LOAD_IN_PROGRESS))
                        : addAll(who, topics, verifyOnly, version, knowsFenced));
    }

    private boolean hasReadOnlyPartition(AddPartitionsToTxnTopic requested) {
        TopicImage topic = partitions.image().topics().get(requested.name());
        return requested.partitions().stream()
                .anyMatch(number -> has(topic, number)
                        && topic.partition(number).mirroring().readOnly());
    }

    /** All or none: when one cannot be written to, the others get OPERATION_NOT_ATTEMPTED. */
    private CompletionStage<AddPartitionsToTxnTopicResultCollection> addAll(
            Producer who,
            AddPartitionsToTxnTopicCollection topics,
            boolean verifyOnly,
            short version,
            boolean knowsFenced) {
        Map<TopicPartition, Errors> refused =
                new TreeMap<>(Comparator.comparingInt(TopicPartition::partition).thenComparing(TopicPartition::topic));
        Set<TopicPartition> all = new HashSet<>();
        for (AddPartitionsToTxnTopic topic : topics) {
            for (int number : topic.partitions()) {
                TopicPartition at = new TopicPartition(topic.name(), number);
                Errors error = mayWrite(at);
                if (error != Errors.NONE) {
                    refused.put(at, error);
                } else {
                    all.add(at);
                }
            }
        }
        if (!refused.isEmpty()) {
            return CompletableFuture.completedFuture(
                    rows(topics, at -> refused.getOrDefault(at, Errors.OPERATION_NOT_ATTEMPTED)));
        }
        if (verifyOnly) {
            return verify(who, topics);
        }
        return change(who, (shard, token, now) -> shard.onAdd(token, who, all, version, now))
                .thenApply(error -> rows(topics, at -> known(error, knowsFenced)));
    }

    private CompletionStage<AddPartitionsToTxnTopicResultCollection> verify(
            Producer who, AddPartitionsToTxnTopicCollection topics) {
        Map<TopicPartition, CompletableFuture<Errors>> asked = new HashMap<>();
        for (AddPartitionsToTxnTopic topic : topics) {
            for (int number : topic.partitions()) {
                TopicPartition at = new TopicPartition(topic.name(), number);
                asked.put(
                        at,
                        change(who, (shard, token, now) -> shard.onVerify(token, who, at))
                                .toCompletableFuture());
            }
        }
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .thenApply(done -> rows(topics, at -> asked.get(at).join()));
    }

    private interface ByPartition {
        Errors of(TopicPartition at);
    }

    private static AddPartitionsToTxnTopicResultCollection rows(
            AddPartitionsToTxnTopicCollection topics, ByPartition errors) {
        AddPartitionsToTxnTopicResultCollection rows = new AddPartitionsToTxnTopicResultCollection();
        for (AddPartitionsToTxnTopic topic : topics) {
            AddPartitionsToTxnTopicResult row = new AddPartitionsToTxnTopicResult().setName(topic.name());
            for (int number : topic.partitions()) {
                row.resultsByPartition()
                        .add(new AddPartitionsToTxnPartitionResult()
                                .setPartitionIndex(number)
                                .setPartitionErrorCode(errors.of(new TopicPartition(topic.name(), number))
                                        .code()));
            }
            rows.add(row);
        }
        return rows;
    }

    private Errors mayWrite(TopicPartition at) {
        TopicImage topic = partitions.image().topics().get(at.topic());
        if (!has(topic, at.partition())) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        // This response has no message, so Produce refuses a forwarded topic, with the remedy.
        Optional<Partition> leader = partitions.get(at.topic(), at.partition());
        return leader.isPresent()
                        && leader.get().mode() == Partition.Mode.MIRRORED
                        && topic.role().isMirrored()
                        && !topic.role().isForwarded()
                ? Errors.INVALID_REQUEST
                : Errors.NONE;
    }

    /** @param topic null if it does not exist */
    private static boolean has(TopicImage topic, int partition) {
        return topic != null && partition >= 0 && partition < topic.partitions();
    }

    private CompletionStage<Errors> change(Producer who, TxnHost.Event event) {
        if (who.id() == null || who.id().isEmpty()) {
            return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
        }
        return transactions
                .change(who.id(), event)
                .handle((answer, failure) -> failure == null ? answer.error() : CoordinatorResponses.errorOf(failure));
    }

    public CompletionStage<ApiMessage> addOffsets(Request request, Session session) {
        AddOffsetsToTxnRequestData body = (AddOffsetsToTxnRequestData) request.body();
        Producer who = new Producer(body.transactionalId(), body.producerId(), body.producerEpoch());
        return groups.ensureTopic()
                .thenCompose(there -> {
                    Set<TopicPartition> offsets = Set.of(offsetsOf(body.groupId()));
                    return change(who, (shard, token, now) -> shard.onAdd(token, who, offsets, OLDER, now));
                })
                .handle((error, failure) -> new AddOffsetsToTxnResponseData()
                        .setErrorCode((failure == null
                                        ? known(error, request.version() >= FENCED_FROM)
                                        : Errors.COORDINATOR_NOT_AVAILABLE)
                                .code()));
    }

    private TopicPartition offsetsOf(String groupId) {
        return new TopicPartition(OffsetsTopic.NAME, groups.partitionOf(groupId));
    }

    public CompletionStage<ApiMessage> end(Request request, Session session) {
        EndTxnRequestData body = (EndTxnRequestData) request.body();
        Producer who = new Producer(body.transactionalId(), body.producerId(), body.producerEpoch());
        short version = request.version() >= END_BUMPS_FROM ? BUMPS : OLDER;
        if (who.id() == null || who.id().isEmpty()) {
            return CompletableFuture.completedFuture(ended(Errors.INVALID_REQUEST, -1, (short) -1));
        }
        return withId(fresh -> transactions.end(
                        who.id(),
                        (shard, token, now) -> shard.onEnd(token, who, body.committed(), version, fresh, now)))
                .thenCompose(answer -> body.committed() && answer.error() == Errors.INVALID_PRODUCER_ID_MAPPING
                        ? confirmMirrored(who, version)
                        : CompletableFuture.completedFuture(answer))
                .handle((answer, failure) -> failure != null
                        ? ended(CoordinatorResponses.errorOf(failure), -1, (short) -1)
                        : ended(
                                known(answer.error(), request.version() >= FENCED_FROM),
                                answer.producerId(),
                                answer.epoch()));
    }

    /** Nothing is stored, so the producer must initialize its transactional ID before its next transaction. */
    private CompletionStage<TxnAnswer> confirmMirrored(Producer who, short version) {
        short epoch = (short) Math.min(Short.MAX_VALUE, who.epoch() + (version == BUMPS ? 1 : 0));
        return mirrored.confirm(who.id(), who.producerId(), who.epoch())
                .thenApply(error ->
                        error == Errors.NONE ? TxnAnswer.goOn(who.producerId(), epoch) : TxnAnswer.refused(error));
    }

    private static ApiMessage ended(Errors error, long producerId, short epoch) {
        return new EndTxnResponseData()
                .setErrorCode(error.code())
                .setProducerId(producerId)
                .setProducerEpoch(epoch);
    }

    public CompletionStage<ApiMessage> commitOffsets(Request request, Session session) {
        TxnOffsetCommitRequestData body = (TxnOffsetCommitRequestData) request.body();
        short version = request.version();
        Producer who = new Producer(body.transactionalId(), body.producerId(), body.producerEpoch());
        boolean byId = version >= OFFSET_TOPIC_IDS_FROM;
        boolean nothing = body.topics().stream().allMatch(topic -> topic.partitions().stream()
                .allMatch(each -> unknown(topic, each.partitionIndex(), byId) != Errors.NONE));
        if (nothing || who.id() == null || who.id().isEmpty() || body.groupId().isEmpty()) {
            Errors error = body.groupId().isEmpty() ? Errors.INVALID_GROUP_ID : Errors.INVALID_REQUEST;
            return CompletableFuture.completedFuture(refusal(body, error, byId));
        }
        Outcome.Producer producer = new Outcome.Producer(who.producerId(), who.epoch());
        return groups.ensureTopic()
                .thenCompose(there -> transactions.within(
                        who,
                        offsetsOf(body.groupId()),
                        version >= OFFSETS_JOIN_FROM,
                        () -> commits.commit(ordinary(body), byId, byId ? LIKE_COMMIT_BY_ID : LIKE_COMMIT, producer)))
                .handle((reply, failure) -> {
                    if (failure != null) {
                        return refusal(body, offsetsError(failure, version), byId);
                    }
                    TxnOffsetCommitResponseData answer = new TxnOffsetCommitResponseData();
                    reply.topics().forEach(topic -> {
                        TxnOffsetCommitResponseTopic row = new TxnOffsetCommitResponseTopic()
                                .setName(topic.name())
                                .setTopicId(topic.topicId());
                        topic.partitions().forEach(each -> row.partitions()
                                .add(new TxnOffsetCommitResponsePartition()
                                        .setPartitionIndex(each.partitionIndex())
                                        .setErrorCode(each.errorCode())));
                        answer.topics().add(row);
                    });
                    return answer;
                });
    }

    /** Producers expect a group coordinator's errors here. After NOT_COORDINATOR they look it up again. */
    private static Errors offsetsError(Throwable failure, short version) {
        Errors error =
                TransactionalAppends.errorOf(failure, version >= OFFSETS_JOIN_FROM, version >= OFFSETS_ABORTABLE_FROM);
        return switch (error) {
            case NOT_LEADER_OR_FOLLOWER -> Errors.NOT_COORDINATOR;
            case NOT_ENOUGH_REPLICAS -> Errors.COORDINATOR_NOT_AVAILABLE;
            default -> error;
        };
    }

    /** The same as a member of a group would send it. */
    private static OffsetCommitRequestData ordinary(TxnOffsetCommitRequestData body) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId(body.groupId())
                .setGenerationIdOrMemberEpoch(body.generationIdOrMemberEpoch())
                .setMemberId(body.memberId())
                .setGroupInstanceId(body.groupInstanceId())
                .setRetentionTimeMs(-1);
        for (TxnOffsetCommitRequestTopic topic : body.topics()) {
            OffsetCommitRequestTopic row =
                    new OffsetCommitRequestTopic().setName(topic.name()).setTopicId(topic.topicId());
            topic.partitions().forEach(each -> row.partitions()
                    .add(new OffsetCommitRequestPartition()
                            .setPartitionIndex(each.partitionIndex())
                            .setCommittedOffset(each.committedOffset())
                            .setCommittedLeaderEpoch(each.committedLeaderEpoch())
                            .setCommittedMetadata(each.committedMetadata())));
            request.topics().add(row);
        }
        return request;
    }

    /** What there is not gets its own error, whatever is wrong with the rest. */
    private Errors unknown(TxnOffsetCommitRequestTopic topic, int partition, boolean byId) {
        ClusterImage image = partitions.image();
        TopicImage found = byId
                ? image.topic(topic.topicId()).orElse(null)
                : image.topics().get(topic.name());
        if (has(found, partition)) {
            return Errors.NONE;
        }
        return byId && found == null ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    private ApiMessage refusal(TxnOffsetCommitRequestData body, Errors error, boolean byId) {
        TxnOffsetCommitResponseData answer = new TxnOffsetCommitResponseData();
        for (TxnOffsetCommitRequestTopic topic : body.topics()) {
            TxnOffsetCommitResponseTopic row =
                    new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            for (TxnOffsetCommitRequestPartition each : topic.partitions()) {
                Errors own = unknown(topic, each.partitionIndex(), byId);
                row.partitions()
                        .add(new TxnOffsetCommitResponsePartition()
                                .setPartitionIndex(each.partitionIndex())
                                .setErrorCode((own == Errors.NONE ? error : own).code()));
            }
            answer.topics().add(row);
        }
        return answer;
    }
}
