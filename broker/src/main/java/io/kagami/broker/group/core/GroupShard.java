package io.kagami.broker.group.core;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.core.classic.Admissions;
import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.ClassicRules;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.ForwardedTopics;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.broker.group.core.classic.Join;
import io.kagami.broker.group.core.classic.Member;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.classic.Outcome.Reply;
import io.kagami.broker.group.core.classic.Rebalance;
import io.kagami.broker.group.core.classic.Subscribers;
import io.kagami.broker.group.core.consumer.ClassicMembers;
import io.kagami.broker.group.core.consumer.ConsumerGroup;
import io.kagami.broker.group.core.consumer.ConsumerGroupDescription;
import io.kagami.broker.group.core.consumer.ConsumerGroups;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.consumer.Heartbeat;
import io.kagami.broker.group.core.consumer.Migration;
import io.kagami.broker.group.core.consumer.ReconciledGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroups;
import io.kagami.broker.group.core.offsets.OffsetMoves;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.offsets.OffsetRules;
import io.kagami.broker.group.core.offsets.OpenCommits;
import io.kagami.broker.group.core.record.ConsumerGroupRecord;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecord.Metadata;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.ShareGroupRecord;
import io.kagami.broker.group.core.record.StreamsGroupRecord;
import io.kagami.broker.group.core.share.ShareGroup;
import io.kagami.broker.group.core.share.ShareGroups;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.group.core.streams.StreamsGroup;
import io.kagami.broker.group.core.streams.StreamsGroups;
import io.kagami.broker.group.core.streams.StreamsHeartbeat;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.partition.shard.core.Shard;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * All groups of one partition of {@code __consumer_offsets}. Not thread-safe: one owner, one event at a time, and an event's outcome is
 * done (see {@link Outcome}) before the next one. The {@code on...} methods decide; {@link #replay} alone changes what the log holds,
 * at a load and at run time alike. Every token is answered exactly once. Groups of the classic protocol are in {@link ClassicRules},
 * those of the consumer protocol in {@link ConsumerGroups}; streams groups in {@link StreamsGroups}; share groups in {@link ShareGroups}; all kinds have their committed offsets here.
 */
public final class GroupShard implements Shard<Outcome> {
    private final Map<String, ClassicGroup> groups = new HashMap<>();
    private final Deadlines deadlines = new Deadlines();
    private final Admissions admissions = new Admissions();
    private final Rebalance rebalance;
    private final ClassicRules classic;
    private final ConsumerRules rules;
    private final ConsumerGroups consumers;
    private final ClassicMembers members;
    private final OpenCommits open = new OpenCommits();
    private final OffsetRules offsets;
    private final StreamsGroups streams;
    private final ShareGroups shares;
    private final ShareOffsets shareOffsets;
    private boolean live;
    /** The {@link Footprint} of all groups. */
    private long groupBytes;

    private long offsetBytes;

    /** @param image the topics as they are now; {@link #onImage} tells of changes */
    public GroupShard(GroupLimits limits, ConsumerLimits consumerLimits, ClusterImage image, Allowance allowance) {
        this.rebalance = new Rebalance(limits, deadlines, admissions);
        this.classic = new ClassicRules(limits, groups, allowance, deadlines, rebalance);
        this.rules = new ConsumerRules(consumerLimits, image, admissions);
        this.consumers = new ConsumerGroups(
                limits.groupsMax(), groups, allowance, deadlines, rules, new Migration(rules, limits));
        this.members = new ClassicMembers(consumers, rules, deadlines);
        this.streams = new StreamsGroups(
                limits.groupsMax(), groups, allowance, deadlines, rules, this::isConsumerOrShareGroup);
        this.shares = new ShareGroups(limits.groupsMax(), allowance, deadlines, admissions, rules, this::isOfConsumers);
        this.shareOffsets = new ShareOffsets(shares, groups, allowance, admissions, rules);
        this.offsets = new OffsetRules(limits, groups, allowance, this::owner, shares, open, rebalance);
    }

    @Override
    public ShardSize footprint() {
        int ids = Math.max(
                groups.size(),
                Math.max(consumers.count() + streams.count(), shares.ids().size()));
        return new ShardSize(bytes(), ids * Footprint.TYPICAL_MEMBER, ids, consumers.countMax());
    }

    @Override
    public long bytes() {
        return groupBytes + open.bytes();
    }

    @Override
    public long offsetBytes() {
        return offsetBytes;
    }

    private long offsetBytesOf(String groupId) {
        ClassicGroup group = groups.get(groupId);
        return group == null || group.offsets().isEmpty()
                ? 0
                : Footprint.group(groupId) + group.offsets().bytes();
    }

    private long bytesOf(String groupId) {
        ClassicGroup group = groups.get(groupId);
        ShareGroup share = shares.get(groupId);
        return (group == null ? 0 : group.bytes())
                + consumers.bytesOf(groupId)
                + streams.bytesOf(groupId)
                + (share == null ? 0 : share.bytes());
    }

    /** Runs an event that may change one group in memory, and keeps the sum current. */
    private Outcome counted(String groupId, Supplier<Outcome> event) {
        long before = bytesOf(groupId);
        Outcome outcome = event.get();
        groupBytes += bytesOf(groupId) - before;
        endAdmissions(groupId);
        return outcome;
    }

    /** Requires that no share group has the ID, because that has a classic group for its offsets. */
    private boolean isOfConsumers(String groupId) {
        return groups.containsKey(groupId) || reconciled(groupId) != null;
    }

    private boolean isConsumerOrShareGroup(String groupId) {
        return consumers.get(groupId) != null || shares.get(groupId) != null;
    }

    private ReconciledGroups<?, ?, ?, ?> owner(String groupId) {
        return streams.get(groupId) != null ? streams : consumers;
    }

    /** Null unless it is a consumer group or a streams group. */
    private ReconciledGroup<?, ?> reconciled(String groupId) {
        return owner(groupId).get(groupId);
    }

    /** The cluster's topics have changed: consumer groups notice with the next heartbeat of a member. */
    public void onImage(ClusterImage image) {
        rules.image(image);
    }

    /** Must also follow {@link #onLoaded}, before any other event. */
    public void onForwarding(ForwardedTopics topics) {
        if (!topics.equals(admissions.forwarded())) {
            admissions.follow(topics, allSubscribers()).forEach(this::review);
        }
    }

    /** The groups that need this mirror's admission. */
    public Map<String, Arrival> arrivals(String mirror) {
        return allSubscribers().stream()
                .filter(group -> admissions.mirrorsOf(group).contains(mirror))
                .collect(Collectors.toMap(
                        Subscribers::groupId,
                        group -> new Arrival(
                                admissions.admittedBy(group.groupId()).contains(mirror),
                                group.isIdle(),
                                group.topics())));
    }

    /** Replies with {@link Errors#NONE}. */
    public Outcome onAdmission(long token, String mirror, String groupId, boolean admitted, long nowMs) {
        Subscribers group = subscribers(groupId);
        if (group != null && admissions.mirrorsOf(group).contains(mirror)) {
            admissions.set(group.groupId(), mirror, admitted);
            review(groupId);
        }
        return new Outcome.Builder(groupId, nowMs).reply(token, Errors.NONE).build();
    }

    /** A classic group follows its admission at once, and a consumer group with the next heartbeat. */
    private void review(String groupId) {
        deadlines.set(Rebalance.admission(groupId), 0);
        rules.forget(groupId);
    }

    /** The mirror watches the source only for groups with members. */
    private void endAdmissions(String groupId) {
        if (!admissions.admittedBy(groupId).isEmpty() && membersOf(groupId) == 0) {
            admissions.retain(groupId, mirror -> false);
        }
    }

    /** Null without members. */
    private Subscribers subscribers(String groupId) {
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        ShareGroup share = shares.get(groupId);
        return membersOf(groupId) == 0 ? null : share != null ? share : modern != null ? modern : groups.get(groupId);
    }

    private List<Subscribers> allSubscribers() {
        return groupIds().stream()
                .map(this::subscribers)
                .filter(Objects::nonNull)
                .toList();
    }

    /** The broker's settings have changed: each group follows with its next assignment. */
    public void onLimits(ConsumerLimits limits) {
        rules.limits(limits);
    }

    /** The only writer of what the log holds. While loading no timers run. */
    public void replay(GroupRecord record) {
        if (record instanceof Offset offset) {
            replay(offset); // It counts itself, so that a commit does not walk the members.
            return;
        }
        long before = bytesOf(record.groupId());
        offsetBytes -= offsetBytesOf(record.groupId());
        if (record instanceof ConsumerGroupRecord modern) {
            consumers.replay(modern);
            forgetUnusedHolder(record.groupId());
        } else if (record instanceof StreamsGroupRecord) {
            streams.replay(record);
            forgetUnusedHolder(record.groupId());
        } else if (record instanceof ShareGroupRecord share) {
            shares.replay(share);
            forgetUnusedHolder(record.groupId());
        } else {
            replay((Metadata) record);
        }
        supersede(record);
        groupBytes += bytesOf(record.groupId()) - before;
        offsetBytes += offsetBytesOf(record.groupId());
    }

    /**
     * A group has one type, and the newest record says which. An earlier release passed over the share and streams groups of an adopted log, and let
     * other groups take their IDs.
     */
    private void supersede(GroupRecord record) {
        if (record instanceof ConsumerGroupRecord
                && consumers.get(record.groupId()) != null
                && (streams.get(record.groupId()) != null || shares.get(record.groupId()) != null)) {
            streams.forget(record.groupId());
            shares.forget(record.groupId());
        }
    }

    private void forgetUnusedHolder(String groupId) {
        ClassicGroup holder = groups.get(groupId);
        if (holder != null && holder.isUnused() && reconciled(groupId) == null && shares.get(groupId) == null) {
            groups.remove(groupId);
        }
    }

    private void replay(Offset record) {
        ShareGroup share = shares.get(record.groupId());
        // An adopted log can have a consumer's offset after a share group's records: see supersede.
        if (share != null
                && record.value() != null
                && !GroupPosition.fromStored(
                                record.value().offset(), -1, record.value().metadata())
                        .isShare()) {
            groupBytes -= share.bytes();
            shares.forget(record.groupId());
        }
        ClassicGroup group = record.value() == null ? groups.get(record.groupId()) : kept(record.groupId());
        if (group != null) {
            long before = group.offsets().bytes();
            offsetBytes -= offsetBytesOf(record.groupId());
            group.offsets().put(record.topic(), record.partition(), record.value());
            offsetBytes += offsetBytesOf(record.groupId());
            groupBytes += group.offsets().bytes() - before;
        }
    }

    /** A group that has had offsets stays without them until it is deleted or expires, as in Kafka. */
    private ClassicGroup kept(String groupId) {
        ClassicGroup group = groups.get(groupId);
        if (group == null) {
            group = new ClassicGroup(groupId);
            groups.put(groupId, group);
            groupBytes += group.bytes();
        }
        group.keep();
        return group;
    }

    private void replay(Metadata record) {
        ClassicGroup group = groups.computeIfAbsent(record.groupId(), ClassicGroup::new);
        if (record.value() != null) {
            consumers.forget(record.groupId());
            streams.forget(record.groupId());
            shares.forget(record.groupId());
        }
        for (String memberId : group.adopt(record.value(), live)) {
            deadlines.cancel(Rebalance.session(group, memberId));
            deadlines.cancel(Rebalance.pending(group, memberId));
        }
        forgetIfVoid(group);
    }

    /** As the other, of a record that is at that offset of the log: what open transactions wrote of the same before it counts no more. */
    public void replay(GroupRecord record, long offset) {
        open.supersede(record, offset);
        replay(record);
    }

    /** A record that a transaction wrote: it counts when the transaction is committed. Its group is there from now on. */
    public void await(long producerId, GroupRecord record, long offset) {
        open.add(producerId, record, offset);
        if (reconciled(record.groupId()) == null) {
            kept(record.groupId());
        }
    }

    /** The marker of a transaction is in the log. */
    public void onTransactionEnd(long producerId, boolean commit) {
        for (OpenCommits.Waiting each : open.end(producerId, commit)) {
            replay(each.record(), each.offset());
        }
    }

    @Override
    public void onWritten(Outcome outcome, long baseOffset) {
        long offset = baseOffset;
        for (GroupRecord record : outcome.records()) {
            if (outcome.producer() == null) {
                replay(record, offset);
            } else {
                await(outcome.producer().id(), record, offset);
            }
            offset++;
        }
        endAdmissions(outcome.groupId());
    }

    /** The log is read: members of the last generation have one session timeout to be heard of. */
    @Override
    public void onLoaded(long nowMs) {
        live = true;
        for (ClassicGroup group : groups.values()) {
            rebalance.onLoaded(group, nowMs);
            if (group.withheld()) {
                review(group.groupId());
            }
        }
        consumers.onLoaded(nowMs);
        streams.onLoaded(nowMs);
        shares.onLoaded(nowMs);
    }

    @Override
    public void onClockSet(long byMs) {
        deadlines.move(byMs);
    }

    /** When {@link #onTimer} has something to do. */
    @Override
    public OptionalLong nextTimerMs() {
        return deadlines.next();
    }

    /** Deals with one due timer; empty outcome when it changes nothing. */
    @Override
    public Outcome onTimer(long nowMs) {
        Deadlines.Key due = deadlines.takeDue(nowMs);
        return due == null ? new Outcome.Builder("", nowMs).build() : counted(due.groupId(), () -> timer(due, nowMs));
    }

    private Outcome timer(Deadlines.Key due, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(due.groupId(), nowMs);
        ClassicGroup group = groups.get(due.groupId());
        if (ReconciledGroups.MEMBER_TIMERS.contains(due.kind())) {
            owner(due.groupId()).onTimer(due, out);
        } else if (due.kind() == Deadlines.Kind.INITIAL_DELAY) {
            streams.onDelayOver(due.groupId(), out);
        } else if (due.kind() == Deadlines.Kind.SHARE_MEMBER) {
            shares.onTimer(due, out);
        } else if (group != null) {
            switch (due.kind()) {
                case JOIN -> rebalance.onJoinTimer(group, out);
                case SYNC -> rebalance.onSyncTimer(group, out);
                case SESSION -> rebalance.onSessionTimer(group, due.memberId(), out);
                case PENDING -> rebalance.onPendingTimer(group, due.memberId(), out);
                case ADMISSION -> rebalance.onAdmissionTimer(group, out);
                case REBALANCE -> rebalance.onProtocolChange(group, out);
                case MEMBER, REVOKE, CLASSIC_JOIN, CLASSIC_SYNC, SHARE_MEMBER, INITIAL_DELAY ->
                    throw new AssertionError(due);
            }
            forgetIfVoid(group);
        }
        return out.build();
    }

    /** Replies with {@link JoinGroupResponseData}. */
    public Outcome onJoin(long token, Join join, long nowMs) {
        return counted(join.request().groupId(), () -> join(token, join, nowMs));
    }

    private Outcome join(long token, Join join, long nowMs) {
        StreamsGroup application = streams.get(join.request().groupId());
        if (shares.get(join.request().groupId()) != null
                || (application != null && !application.members().isEmpty())) {
            return new Outcome.Builder(join.request().groupId(), nowMs)
                    .reply(
                            token,
                            new JoinGroupResponseData()
                                    .setMemberId(join.request().memberId())
                                    .setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code()))
                    .build();
        }
        ReconciledGroup<?, ?> modern = reconciled(join.request().groupId());
        if (modern == null) {
            return classic.join(token, join, nowMs);
        }
        Outcome.Builder out = new Outcome.Builder(modern.groupId(), nowMs);
        if (modern.members().isEmpty()) {
            owner(modern.groupId()).end(modern.groupId(), out);
            return out.build().and(classic.join(token, join, nowMs));
        }
        return members.join(token, consumers.get(modern.groupId()), join, nowMs);
    }

    /** Replies with {@link SyncGroupResponseData}. */
    public Outcome onSync(long token, SyncGroupRequestData request, long nowMs) {
        ConsumerGroup modern = withMembers(request.groupId());
        return modern == null ? classic.sync(token, request, nowMs) : members.sync(token, modern, request, nowMs);
    }

    /** Replies with {@link HeartbeatResponseData}. */
    public Outcome onHeartbeat(long token, HeartbeatRequestData request, long nowMs) {
        ConsumerGroup modern = withMembers(request.groupId());
        return modern == null
                ? classic.heartbeat(token, request, nowMs)
                : members.heartbeat(token, modern, request, nowMs);
    }

    /** Replies with {@link LeaveGroupResponseData} in the form of v3 and later: one row per member. */
    public Outcome onLeave(long token, String groupId, List<MemberIdentity> leaving, long nowMs) {
        ConsumerGroup modern = withMembers(groupId);
        return modern == null
                ? counted(groupId, () -> classic.leave(token, groupId, leaving, nowMs))
                : members.leave(token, modern, leaving, nowMs);
    }

    /** Removes all members of a classic, consumer or streams group. Replies with a LeaveGroupResponseData. */
    public Outcome onEviction(long token, String groupId, long nowMs) {
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        if (modern != null && !modern.members().isEmpty()) {
            return counted(groupId, () -> {
                Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
                owner(groupId).evict(groupId, out);
                return out.reply(token, new LeaveGroupResponseData()).build();
            });
        }
        List<MemberIdentity> all = Stream.ofNullable(groups.get(groupId))
                .flatMap(group -> group.members().stream())
                .map(member -> new MemberIdentity().setMemberId(member.id()))
                .toList();
        return onLeave(token, groupId, all, nowMs);
    }

    /** See {@link OffsetRules#fence}. */
    public Set<Long> fence(String groupId, Map<PartitionName, Long> set) {
        return offsets.fence(groupId, set);
    }

    /** Null when the group has no members, or speaks the classic protocol. */
    private ConsumerGroup withMembers(String groupId) {
        ConsumerGroup modern = consumers.get(groupId);
        return modern == null || modern.members().isEmpty() ? null : modern;
    }

    /** Replies with {@link ConsumerGroupHeartbeatResponseData}. */
    public Outcome onConsumerHeartbeat(long token, Heartbeat beat, long nowMs) {
        String groupId = beat.request().groupId();
        return shares.get(groupId) == null && streams.get(groupId) == null
                ? consumers.heartbeat(token, beat, nowMs)
                : new Outcome.Builder(groupId, nowMs)
                        .reply(
                                token,
                                new ConsumerGroupHeartbeatResponseData()
                                        .setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
                                        .setErrorMessage(
                                                "Group " + Printable.of(groupId) + " is not a consumer group."))
                        .build();
    }

    /** Replies with a {@code StreamsReply}. */
    public Outcome onStreamsHeartbeat(long token, StreamsHeartbeat beat, long nowMs) {
        return counted(beat.request().groupId(), () -> streams.heartbeat(token, beat, nowMs));
    }

    /** Null if there is no such streams group. */
    public StreamsGroupDescribeResponseData.DescribedGroup describeStreamsGroup(String groupId) {
        return streams.describe(groupId);
    }

    /** Replies with a ShareGroupHeartbeatResponseData. The request must be well-formed. */
    public Outcome onShareHeartbeat(
            long token, ShareGroupHeartbeatRequestData request, String clientId, String clientHost, long nowMs) {
        return shares.heartbeat(token, request, clientId, clientHost, nowMs);
    }

    /** With an error if there is no such share group. */
    public ShareGroupDescribeResponseData.DescribedGroup describeShareGroup(String groupId) {
        return shares.describe(groupId);
    }

    public ShareOffsets shareOffsets() {
        return shareOffsets;
    }

    /**
     * Replies with an OffsetCommitResponseData that has a row for each partition of the request.
     *
     * @param request only partitions that exist, with names
     * @param producer null outside a transaction; otherwise the offsets count from its commit on
     */
    public Outcome onCommit(
            long token, OffsetCommitRequestData request, short version, Outcome.Producer producer, long nowMs) {
        return offsets.commit(token, request, version, producer, nowMs);
    }

    /** As {@link #onCommit}, for a mirror: the group may have members. */
    public Outcome onMirrorCommit(long token, OffsetCommitRequestData request, boolean share, long nowMs) {
        return offsets.sync(token, request, share, nowMs);
    }

    /** Those of the topics that a live member of the group subscribes to. Members that wait for their admission do not count. */
    public Set<String> subscribed(String groupId, Set<String> topics) {
        Subscribers group = subscribers(groupId);
        return group != null && admissions.mustWait(group) && group.isIdle()
                ? Set.of()
                : offsets.subscribed(groupId, topics);
    }

    /** The group's offsets for these topics. */
    public List<Offset> committedBy(String groupId, Set<String> topics) {
        return offsets.committedBy(groupId, topics);
    }

    /** Null if the group ID is free. */
    public GroupPosition.Type positionType(String groupId) {
        if (shares.get(groupId) != null) {
            return GroupPosition.Type.SHARE;
        }
        return isOfConsumers(groupId) ? GroupPosition.Type.CONSUMER : null;
    }

    /** An offset from {@link #committedBy}, with the type of its group. */
    public GroupPosition position(Offset row) {
        return offsets.position(row.groupId(), row.value());
    }

    /** Committed offsets of a group, all of them when the request names no topics; -1 where there is none. */
    public OffsetFetchResponseGroup fetchOffsets(OffsetFetchRequestGroup request) {
        return offsets.fetch(request);
    }

    /** As the other, but UNSTABLE_OFFSET_COMMIT where an open transaction may change the answer (KIP-447). */
    public OffsetFetchResponseGroup fetchStableOffsets(OffsetFetchRequestGroup request, Predicate<String> isMirrored) {
        return offsets.fetchStable(request, isMirrored);
    }

    /** Replies with an OffsetDeleteResponseData. */
    public Outcome onDeleteOffsets(long token, OffsetDeleteRequestData request, long nowMs) {
        return shares.get(request.groupId()) == null
                ? onMirrorDelete(token, request, nowMs)
                : new Outcome.Builder(request.groupId(), nowMs)
                        .reply(token, new OffsetDeleteResponseData().setErrorCode(Errors.GROUP_ID_NOT_FOUND.code()))
                        .build();
    }

    /** As {@link #onDeleteOffsets}, for a group of any type. */
    public Outcome onMirrorDelete(long token, OffsetDeleteRequestData request, long nowMs) {
        return offsets.delete(token, request, nowMs);
    }

    /** Replies with a DeletableGroupResult. */
    public Outcome onDeleteGroup(long token, String groupId, long nowMs) {
        return offsets.deleteGroup(token, groupId, nowMs);
    }

    /** Replies with an {@link OffsetMoves}: the offsets of all groups that lie above its target, at most {@code max} of them. */
    public Outcome onMoveBack(long token, OffsetMoves asked, int max, long nowMs) {
        return offsets.moveBack(token, asked, max, nowMs);
    }

    /** Appends all committed offsets again. The reply is an {@link Errors}. */
    public Outcome onRewrite(long token, long nowMs) {
        return offsets.rewrite(token, nowMs);
    }

    /** Topics are gone: so are the offsets committed for them. */
    public Outcome onTopicsDeleted(Set<String> topics, long nowMs) {
        return offsets.topicsDeleted(topics, nowMs);
    }

    /** Drops the offsets of one group that have outlived offsets.retention.minutes, except those whose retention starts later, and those of a share group. */
    public Outcome onExpiry(String groupId, OffsetRetention retention, long nowMs) {
        return shares.get(groupId) == null
                ? offsets.expire(groupId, retention, nowMs)
                : new Outcome.Builder(groupId, nowMs).build();
    }

    /** As {@link #onExpiry}, also for a share group without members, and with an empty {@link OffsetDeleteResponseData} as the reply. */
    public Outcome onMirrorExpiry(long token, String groupId, OffsetRetention retention, long nowMs) {
        return offsets.expire(groupId, retention, nowMs)
                .and(new Outcome.Builder(groupId, nowMs)
                        .reply(token, new OffsetDeleteResponseData())
                        .build());
    }

    /** Whether a group of any type has this ID. */
    public boolean has(String groupId) {
        return shares.get(groupId) != null || isOfConsumers(groupId);
    }

    public Collection<String> groupIds() {
        Set<String> all = new HashSet<>(groups.keySet());
        consumers.all().forEach(group -> all.add(group.groupId()));
        streams.all().forEach(group -> all.add(group.groupId()));
        all.addAll(shares.ids());
        return List.copyOf(all);
    }

    /** Sorted by id. */
    public List<ListedGroup> list() {
        List<ListedGroup> list = new ArrayList<>();
        for (String groupId : new TreeSet<>(groupIds())) {
            ShareGroup share = shares.get(groupId);
            if (share != null) {
                list.add(new ListedGroup()
                        .setGroupId(groupId)
                        .setProtocolType("share")
                        .setGroupState(share.state())
                        .setGroupType("share"));
                continue;
            }
            ReconciledGroup<?, ?> modern = reconciled(groupId);
            ClassicGroup group = groups.get(groupId);
            list.add(new ListedGroup()
                    .setGroupId(groupId)
                    .setProtocolType(modern != null ? owner(groupId).type() : group.protocolType())
                    .setGroupState(
                            modern != null ? modern.state() : group.phase().kafkaName())
                    .setGroupType(modern != null ? owner(groupId).type() : "classic"));
        }
        return list;
    }

    /** Members of a group of any kind. */
    public int membersOf(String groupId) {
        if (shares.get(groupId) != null) {
            return shares.get(groupId).members().size();
        }
        ReconciledGroup<?, ?> modern = reconciled(groupId);
        ClassicGroup group = groups.get(groupId);
        return modern != null
                ? modern.members().size()
                : group == null ? 0 : group.members().size();
    }

    /** Null when there is no such group of the consumer protocol. */
    public ConsumerGroupDescribeResponseData.DescribedGroup describeConsumerGroup(String groupId) {
        ConsumerGroup group = consumers.get(groupId);
        return group == null ? null : new ConsumerGroupDescription(rules).of(group);
    }

    /** Null when there is no such group of the classic protocol. */
    public DescribedGroup describe(String groupId) {
        ClassicGroup group = reconciled(groupId) == null && shares.get(groupId) == null ? groups.get(groupId) : null;
        if (group == null) {
            return null;
        }
        boolean stable = group.phase() == GroupPhase.STABLE;
        DescribedGroup described = new DescribedGroup()
                .setGroupId(groupId)
                .setGroupState(group.phase().kafkaName())
                .setProtocolType(group.protocolType())
                .setProtocolData(stable ? group.protocol() : "");
        for (Member member : group.members()) {
            described
                    .members()
                    .add(new org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember()
                            .setMemberId(member.id())
                            .setGroupInstanceId(member.instanceId())
                            .setClientId(member.clientId())
                            .setClientHost(member.clientHost())
                            .setMemberMetadata(stable ? member.metadata(group.protocol()) : Member.NOTHING)
                            .setMemberAssignment(member.assignment()));
        }
        return described;
    }

    /** The records of {@code failed} were not written; its replies must not be sent but those of the result. */
    @Override
    public Outcome onRefused(Outcome failed, Errors why, long nowMs) {
        return counted(failed.groupId(), () -> refused(failed, why, nowMs));
    }

    private Outcome refused(Outcome failed, Errors why, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(failed.groupId(), nowMs);
        for (Reply reply : failed.replies()) {
            out.reply(reply.token(), Refusals.instead(reply.body(), why));
        }
        consumers.onRefused(failed.groupId(), nowMs);
        streams.onRefused(failed.groupId(), nowMs);
        shares.watchMembers(failed.groupId(), nowMs);
        ClassicGroup group = groups.get(failed.groupId());
        if (group != null) {
            rebalance.onRefused(group, out);
            forgetIfVoid(group);
        }
        return out.build();
    }

    private void forgetIfVoid(ClassicGroup group) {
        if (group.isVoid() && !open.of(group.groupId())) {
            groups.remove(group.groupId(), group);
        }
    }

    /** For tests of this package: the group, or null. */
    ClassicGroup group(String groupId) {
        return groups.get(groupId);
    }

    /** As the other, of the consumer protocol. */
    ConsumerGroup consumerGroup(String groupId) {
        return consumers.get(groupId);
    }

    long groupBytes() {
        return groupBytes;
    }

    int timers() {
        return deadlines.size();
    }
}
