package io.kagami.broker.group.core.offsets;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.CommittedOffsets;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.classic.Rebalance;
import io.kagami.broker.group.core.consumer.MemberCommits;
import io.kagami.broker.group.core.consumer.ReconciledGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroups;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.broker.group.core.record.GroupRecord.Metadata;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.RecordSizes;
import io.kagami.broker.group.core.record.ShareGroupRecord;
import io.kagami.broker.group.core.share.ShareGroup;
import io.kagami.broker.group.core.share.ShareGroups;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.LongNames;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;

/** Who may commit, what is answered, when committed offsets and groups end. */
public final class OffsetRules {
    /** First OffsetCommit version whose clients know GROUP_ID_NOT_FOUND. */
    private static final short GROUP_ID_NOT_FOUND_FROM = 9;

    private final GroupLimits limits;
    private final Map<String, ClassicGroup> groups;
    private final Allowance allowance;
    private final Function<String, ReconciledGroups<?, ?, ?, ?>> owners;
    private final ShareGroups shares;
    private final OpenCommits open;
    private final Rebalance rebalance;

    /** @param owners those that would have the consumer group or streams group with an ID */
    public OffsetRules(
            GroupLimits limits,
            Map<String, ClassicGroup> groups,
            Allowance allowance,
            Function<String, ReconciledGroups<?, ?, ?, ?>> owners,
            ShareGroups shares,
            OpenCommits open,
            Rebalance rebalance) {
        this.shares = shares;
        this.owners = owners;
        this.limits = limits;
        this.open = open;
        this.groups = groups;
        this.allowance = allowance;
        this.rebalance = rebalance;
    }

    /** Null unless it is a consumer group or a streams group. */
    private ReconciledGroup<?, ?> reconciled(String groupId) {
        return owners.apply(groupId).get(groupId);
    }

    public Outcome commit(
            long token, OffsetCommitRequestData request, short version, Outcome.Producer producer, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs).inTransactionOf(producer);
        ClassicGroup group = groups.get(request.groupId());
        ReconciledGroup<?, ?> modern = reconciled(request.groupId());
        Errors error = shares.get(request.groupId()) != null
                ? Errors.GROUP_ID_NOT_FOUND
                : modern == null
                        ? mayCommit(group, request, version, producer != null)
                        : owners.apply(request.groupId()).mayCommit(request, version, producer != null);
        // A member needs no such check, because the failover has removed it.
        boolean standalone = producer != null && request.memberId().isEmpty();
        if (error == Errors.NONE && standalone && group != null && beganElsewhere(group, request)) {
            error = Errors.ILLEGAL_GENERATION;
        }
        if (error == Errors.NONE && group != null && group.member(request.memberId()) != null) {
            rebalance.heard(group, group.member(request.memberId()), nowMs);
        }
        return store(token, request, error, producer, false, limits.commitMetadataMax(), out);
    }

    private static boolean beganElsewhere(ClassicGroup group, OffsetCommitRequestData request) {
        boolean refused = false;
        for (OffsetCommitRequestTopic topic : request.topics()) {
            for (OffsetCommitRequestPartition row : topic.partitions()) {
                refused |= group.starts().refusesCommit(topic.name(), row.partitionIndex());
            }
        }
        return refused;
    }

    /**
     * A consumer that may have begun at another offset than these can no longer send offsets to a transaction, until it has fetched them. Returns the
     * producers that have sent theirs already.
     */
    public Set<Long> fence(String groupId, Map<PartitionName, Long> offsets) {
        ClassicGroup group = groups.get(groupId);
        if (group != null) {
            offsets.forEach(group.starts()::onSet);
        }
        return open.producersOf(groupId, offsets.keySet());
    }

    /** A mirror is no member, and its commit is not fenced by the group's generation. A lack of room is POLICY_VIOLATION, so that it is not retried. */
    public Outcome sync(long token, OffsetCommitRequestData request, boolean share, long nowMs) {
        boolean fits =
                groups.containsKey(request.groupId()) || groups.size() < Allowance.syncedShare(limits.groupsMax());
        Errors error = fits ? Errors.NONE : Errors.POLICY_VIOLATION;
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        boolean ofShareGroup = share && !request.topics().isEmpty();
        if (error == Errors.NONE && ofShareGroup && shares.get(request.groupId()) == null) {
            try {
                out.append(new ShareGroupRecord.Epoch(
                        shares.orNew(request.groupId()).groupId(), ShareGroups.FIRST));
            } catch (GroupRefusal refusal) {
                error = refusal.error() == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.POLICY_VIOLATION : refusal.error();
            }
        }
        if (error == Errors.NONE && !ofShareGroup && shares.get(request.groupId()) != null) {
            error = Errors.GROUP_ID_NOT_FOUND;
        }
        return store(token, request, error, null, true, share ? Integer.MAX_VALUE : limits.commitMetadataMax(), out);
    }

    /** Members whose subscriptions are not known count as subscribing to every topic. */
    public Set<String> subscribed(String groupId, Set<String> topics) {
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        ClassicGroup group = groups.get(groupId);
        Set<String> all = Set.of();
        if (shares.get(groupId) != null) {
            all = shares.get(groupId).topics();
        } else if (modern != null) {
            all = modern.consumedTopics();
        } else if (group != null && !group.members().isEmpty()) {
            all = ClassicGroup.CONSUMER_TYPE.equals(group.protocolType()) ? group.subscribedTopics() : null;
        }
        return all == null ? topics : all.stream().filter(topics::contains).collect(Collectors.toSet());
    }

    public List<Offset> committedBy(String groupId, Set<String> topics) {
        ClassicGroup group = groups.get(groupId);
        return group == null
                ? List.of()
                : group.offsets()
                        .of(topics)
                        .map(each -> record(groupId, each.getKey(), each.getValue()))
                        .toList();
    }

    private static Offset record(String groupId, PartitionName at, Commit commit) {
        return new Offset(groupId, at.topic(), at.partition(), commit);
    }

    public GroupPosition position(String groupId, Commit commit) {
        GroupPosition.Type type = shares.get(groupId) == null ? GroupPosition.Type.CONSUMER : GroupPosition.Type.SHARE;
        return new GroupPosition(commit.offset(), commit.leaderEpoch(), commit.metadata(), type);
    }

    private Outcome store(
            long token,
            OffsetCommitRequestData request,
            Errors error,
            Outcome.Producer producer,
            boolean synced,
            int metadataMax,
            Outcome.Builder out) {
        OffsetCommitResponseData reply = new OffsetCommitResponseData();
        Errors refusal = error == Errors.NONE && !RecordSizes.fitsInOneBatch(request)
                ? Errors.INVALID_COMMIT_OFFSET_SIZE
                : error;
        ClassicGroup group = groups.get(request.groupId());
        CommittedOffsets known = group == null ? new CommittedOffsets() : group.offsets();
        long groupBytes = group == null ? Footprint.group(request.groupId()) : 0;
        String groupId = LongNames.share(request.groupId());
        for (OffsetCommitRequestTopic topic : request.topics()) {
            OffsetCommitResponseTopic answered =
                    new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            reply.topics().add(answered);
            long topicBytes = known.hasTopic(topic.name()) ? 0 : Footprint.topic(topic.name());
            for (OffsetCommitRequestPartition partition : topic.partitions()) {
                Errors own = refusal != Errors.NONE ? refusal : mayStore(partition, metadataMax);
                if (own == Errors.NONE) {
                    Offset record = record(groupId, request, topic, partition, out.nowMs);
                    Commit before = known.get(topic.name(), partition.partitionIndex());
                    long growth = producer == null
                            ? topicBytes + Footprint.growth(before, record.value())
                            : open.growth(producer.id(), record);
                    long bytes = groupBytes + growth;
                    // A transaction that replaces an offset needs its room only until it ends.
                    boolean lasting = bytes > 0 && Footprint.growth(before, record.value()) > 0;
                    if (lasting
                            ? allowance.grantsOffset(bytes, before != null, synced)
                            : allowance.admits(bytes, before != null)) {
                        out.append(record);
                        groupBytes = 0;
                        topicBytes = 0;
                    } else {
                        own = synced ? Errors.POLICY_VIOLATION : Errors.COORDINATOR_NOT_AVAILABLE;
                    }
                }
                answered.partitions()
                        .add(new OffsetCommitResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(own.code()));
            }
        }
        return out.reply(token, reply).build();
    }

    /** A transaction may commit without being a member, and while others join: KIP-447 leaves the fencing to its producer's epoch. */
    private Errors mayCommit(
            ClassicGroup group, OffsetCommitRequestData request, short version, boolean transactional) {
        int generation = request.generationIdOrMemberEpoch();
        if (group == null) {
            if (generation < 0) {
                return groups.size() < limits.groupsMax() ? Errors.NONE : Errors.COORDINATOR_NOT_AVAILABLE;
            }
            return version >= GROUP_ID_NOT_FOUND_FROM ? Errors.GROUP_ID_NOT_FOUND : Errors.ILLEGAL_GENERATION;
        }
        if (generation < 0 && group.phase() == GroupPhase.EMPTY) {
            return Errors.NONE;
        }
        if (generation >= 0 || !request.memberId().isEmpty() || request.groupInstanceId() != null) {
            Errors error = group.check(request.memberId(), request.groupInstanceId());
            if (error != Errors.NONE) {
                return error;
            }
            if (generation != group.generation()) {
                return Errors.ILLEGAL_GENERATION;
            }
        } else if (!transactional && group.phase() != GroupPhase.EMPTY) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        return !transactional && group.phase() == GroupPhase.COMPLETING_REBALANCE
                ? Errors.REBALANCE_IN_PROGRESS
                : Errors.NONE;
    }

    private static Errors mayStore(OffsetCommitRequestPartition partition, int metadataMax) {
        String metadata = partition.committedMetadata();
        return metadata != null && metadata.length() > metadataMax ? Errors.OFFSET_METADATA_TOO_LARGE : Errors.NONE;
    }

    private static Offset record(
            String groupId,
            OffsetCommitRequestData request,
            OffsetCommitRequestTopic topic,
            OffsetCommitRequestPartition partition,
            long nowMs) {
        String metadata = partition.committedMetadata() == null ? "" : partition.committedMetadata();
        long retentionMs = request.retentionTimeMs();
        long expireMs = retentionMs < 0 ? -1 : Math.max(nowMs, nowMs + retentionMs);
        int epoch = Math.max(partition.committedLeaderEpoch(), -1);
        return new Offset(
                groupId,
                topic.name(),
                partition.partitionIndex(),
                new Commit(partition.committedOffset(), epoch, metadata, nowMs, expireMs));
    }

    public OffsetFetchResponseGroup fetch(OffsetFetchRequestGroup request) {
        ReconciledGroup<?, ?> modern = reconciled(request.groupId());
        if (shares.get(request.groupId()) != null) {
            return fetch(request, null);
        }
        Errors error = modern == null ? Errors.NONE : MemberCommits.mayFetch(modern, request);
        if (error != Errors.NONE) {
            return new OffsetFetchResponseGroup().setGroupId(request.groupId()).setErrorCode(error.code());
        }
        return fetch(request, groups.get(request.groupId()));
    }

    /** Unlike a tool, a consumer names its partitions. */
    public OffsetFetchResponseGroup fetchStable(OffsetFetchRequestGroup request, Predicate<String> isMirrored) {
        OffsetFetchResponseGroup reply = fetch(request);
        for (OffsetFetchResponseTopics topic : reply.topics()) {
            for (OffsetFetchResponsePartitions row : topic.partitions()) {
                if (open.has(request.groupId(), topic.name(), row.partitionIndex())) {
                    row.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code())
                            .setCommittedOffset(-1)
                            .setCommittedLeaderEpoch(-1)
                            .setMetadata("");
                } else if (request.topics() != null && row.committedOffset() >= 0) {
                    groups.get(request.groupId())
                            .starts()
                            .onFetchedStable(
                                    topic.name(),
                                    row.partitionIndex(),
                                    row.committedOffset(),
                                    isMirrored.test(topic.name()));
                }
            }
        }
        return reply;
    }

    /** @param group null if it has no offsets */
    private static OffsetFetchResponseGroup fetch(OffsetFetchRequestGroup request, ClassicGroup group) {
        OffsetFetchResponseGroup reply = new OffsetFetchResponseGroup().setGroupId(request.groupId());
        if (request.topics() == null) {
            if (group != null) {
                List<OffsetFetchResponseTopics> topics = reply.topics();
                group.offsets().all().forEach((at, commit) -> {
                    if (topics.isEmpty() || !topics.getLast().name().equals(at.topic())) {
                        topics.add(new OffsetFetchResponseTopics().setName(at.topic()));
                    }
                    topics.getLast().partitions().add(row(at.partition(), commit));
                });
            }
            return reply;
        }
        for (OffsetFetchRequestTopics topic : request.topics()) {
            OffsetFetchResponseTopics row =
                    new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
            for (int partition : topic.partitionIndexes()) {
                Commit commit = group == null ? null : group.offsets().get(topic.name(), partition);
                if (commit != null) {
                    group.starts().onFetched(topic.name(), partition);
                }
                row.partitions().add(row(partition, commit));
            }
            reply.topics().add(row);
        }
        return reply;
    }

    private static OffsetFetchResponsePartitions row(int partition, Commit commit) {
        OffsetFetchResponsePartitions row = new OffsetFetchResponsePartitions().setPartitionIndex(partition);
        return commit == null
                ? row.setCommittedOffset(-1).setCommittedLeaderEpoch(-1).setMetadata("")
                : row.setCommittedOffset(commit.offset())
                        .setCommittedLeaderEpoch(commit.leaderEpoch())
                        .setMetadata(commit.metadata());
    }

    private Map<String, Commit> committedFor(String topic, int partition) {
        Map<String, Commit> all = new TreeMap<>();
        for (ClassicGroup group : groups.values()) {
            Commit commit = group.offsets().get(topic, partition);
            if (commit != null) {
                all.put(group.groupId(), commit);
            }
        }
        return all;
    }

    /** Metadata and an explicit end of life stay: only where the group reads on is another. */
    public Outcome moveBack(long token, OffsetMoves asked, int max, long nowMs) {
        Outcome.Builder out = new Outcome.Builder("", nowMs);
        Map<String, Long> moved = new TreeMap<>();
        committedFor(asked.topic(), asked.partition()).forEach((groupId, commit) -> {
            GroupPosition position = position(groupId, commit);
            if (position.endOffset() > asked.toOffset() && moved.size() < max) {
                GroupPosition back = position.below(asked.toOffset(), asked.leaderEpoch());
                moved.put(groupId, commit.offset());
                out.append(new Offset(
                        groupId,
                        asked.topic(),
                        asked.partition(),
                        new Commit(
                                back.offset(),
                                back.leaderEpoch(),
                                back.metadata(),
                                nowMs,
                                commit.expireTimestampMs())));
            }
        });
        return out.reply(token, asked.with(moved, Errors.NONE)).build();
    }

    /** Omits an offset that an open transaction commits, because the later record would win. */
    public Outcome rewrite(long token, long nowMs) {
        Outcome.Builder out = new Outcome.Builder("", nowMs);
        for (ClassicGroup group : groups.values()) {
            group.offsets().all().forEach((at, commit) -> {
                if (!open.has(group.groupId(), at.topic(), at.partition())) {
                    out.append(record(group.groupId(), at, commit));
                }
            });
        }
        return out.reply(token, Errors.NONE).build();
    }

    public Outcome delete(long token, OffsetDeleteRequestData request, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        OffsetDeleteResponseData reply = new OffsetDeleteResponseData();
        Set<GroupRecord> tombstones = new LinkedHashSet<>();
        ClassicGroup group = groups.get(request.groupId());
        ReconciledGroup<?, ?> modern = reconciled(request.groupId());
        Errors error = request.groupId().isEmpty()
                ? Errors.INVALID_GROUP_ID
                : modern != null ? Errors.NONE : group == null ? Errors.GROUP_ID_NOT_FOUND : mayDeleteOffsets(group);
        if (error != Errors.NONE) {
            return out.reply(token, reply.setErrorCode(error.code())).build();
        }
        Set<String> consumed = modern != null
                ? modern.consumedTopics()
                : group.members().isEmpty() || !ClassicGroup.CONSUMER_TYPE.equals(group.protocolType())
                        ? Set.of()
                        : group.subscribedTopics();
        for (OffsetDeleteRequestTopic topic : request.topics()) {
            boolean inUse = consumed == null || consumed.contains(topic.name());
            OffsetDeleteResponseTopic row = new OffsetDeleteResponseTopic().setName(topic.name());
            for (OffsetDeleteRequestPartition partition : topic.partitions()) {
                Errors own = inUse ? Errors.GROUP_SUBSCRIBED_TO_TOPIC : Errors.NONE;
                row.partitions()
                        .add(new OffsetDeleteResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(own.code()));
                boolean committed =
                        group != null && group.offsets().get(topic.name(), partition.partitionIndex()) != null;
                if (!inUse && (committed || open.has(request.groupId(), topic.name(), partition.partitionIndex()))) {
                    tombstones.add(new Offset(request.groupId(), topic.name(), partition.partitionIndex(), null));
                }
            }
            reply.topics().add(row);
        }
        tombstones.forEach(out::append);
        return out.reply(token, reply).build();
    }

    private static Errors mayDeleteOffsets(ClassicGroup group) {
        boolean consumers = ClassicGroup.CONSUMER_TYPE.equals(group.protocolType());
        return group.phase() == GroupPhase.EMPTY || consumers ? Errors.NONE : Errors.NON_EMPTY_GROUP;
    }

    public Outcome deleteGroup(long token, String groupId, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
        ClassicGroup group = groups.get(groupId);
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        ShareGroup share = shares.get(groupId);
        boolean empty = share != null
                ? share.members().isEmpty()
                : modern != null ? modern.members().isEmpty() : group != null && group.phase() == GroupPhase.EMPTY;
        Errors error = group == null && modern == null && share == null
                ? Errors.GROUP_ID_NOT_FOUND
                : empty ? Errors.NONE : Errors.NON_EMPTY_GROUP;
        if (error == Errors.NONE) {
            end(groupId, out);
        }
        return out.reply(token, new DeletableGroupResult().setGroupId(groupId).setErrorCode(error.code()))
                .build();
    }

    /** All offsets first: a log cut in between still knows the group. */
    private void end(String groupId, Outcome.Builder out) {
        ClassicGroup group = groups.get(groupId);
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        Set<GroupRecord> offsets =
                new LinkedHashSet<>(open.tombstones(record -> record.groupId().equals(groupId)));
        if (group != null) {
            offsets.addAll(group.offsets().tombstones(groupId, (topic, commit) -> true));
        }
        offsets.forEach(out::append);
        if (modern != null) {
            owners.apply(groupId).end(groupId, out);
        } else {
            out.append(tombstone(groupId));
        }
    }

    private GroupRecord tombstone(String groupId) {
        return shares.get(groupId) == null ? new Metadata(groupId, null) : new ShareGroupRecord.Epoch(groupId, null);
    }

    public Outcome topicsDeleted(Set<String> topics, long nowMs) {
        Set<GroupRecord> offsets = new LinkedHashSet<>(
                open.tombstones(record -> record instanceof Offset offset && topics.contains(offset.topic())));
        for (ClassicGroup group : groups.values()) {
            offsets.addAll(group.offsets().tombstones(group.groupId(), (topic, commit) -> topics.contains(topic)));
        }
        Outcome.Builder out = new Outcome.Builder("", nowMs);
        offsets.forEach(out::append);
        return out.build();
    }

    public Outcome expire(String groupId, OffsetRetention retention, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
        ClassicGroup group = groups.get(groupId);
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        if (shares.get(groupId) != null && !shares.get(groupId).members().isEmpty()) {
            return out.build();
        }
        if (group == null) {
            if (modern != null && modern.members().isEmpty() && !open.of(groupId)) {
                owners.apply(groupId).end(groupId, out);
            }
            return out.build();
        }
        List<GroupRecord> old = new ArrayList<>(modern == null ? expired(group, nowMs) : expired(group, modern, nowMs));
        old.removeIf(record -> record instanceof Offset offset
                && retention.startMs(groupId, offset.topic(), offset.partition())
                        > nowMs - limits.offsetsRetentionMs());
        // a tombstone would take along what a transaction may commit yet
        old.removeAll(open.tombstones(record -> record.groupId().equals(groupId)));
        old.forEach(out::append);
        int kept = group.offsets().all().size() - old.size();
        boolean unused =
                group.phase() == GroupPhase.EMPTY && kept == 0 && group.pendingCount() == 0 && !open.of(groupId);
        if (unused && modern == null) {
            out.append(tombstone(groupId));
        } else if (unused && modern.members().isEmpty()) {
            owners.apply(groupId).end(groupId, out);
        }
        return out.build();
    }

    /** Members keep what they read, for as long as there are any. */
    private List<GroupRecord> expired(ClassicGroup group, ReconciledGroup<?, ?> modern, long nowMs) {
        Set<String> read = modern.consumedTopics();
        return group.offsets()
                .tombstones(
                        group.groupId(),
                        (topic, commit) -> !read.contains(topic)
                                && (commit.expireTimestampMs() >= 0
                                        ? nowMs >= commit.expireTimestampMs()
                                        : nowMs - commit.commitTimestampMs() >= limits.offsetsRetentionMs()));
    }

    private List<GroupRecord> expired(ClassicGroup group, long nowMs) {
        boolean simple = group.protocolType().isEmpty();
        boolean empty = group.phase() == GroupPhase.EMPTY;
        if (!simple && !empty && group.phase() != GroupPhase.STABLE) {
            return List.of();
        }
        return group.offsets().tombstones(group.groupId(), (topic, commit) -> {
            if (!simple && !empty) {
                // a live group keeps what it reads
                if (!ClassicGroup.CONSUMER_TYPE.equals(group.protocolType()) || group.subscribes(topic)) {
                    return false;
                }
            }
            if (commit.expireTimestampMs() >= 0) {
                return nowMs >= commit.expireTimestampMs();
            }
            long since = !simple && empty && group.stateTimestampMs() >= 0
                    ? Math.max(group.stateTimestampMs(), commit.commitTimestampMs())
                    : commit.commitTimestampMs();
            return nowMs - since >= limits.offsetsRetentionMs();
        });
    }
}
