package io.kagami.broker.group.core.share;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.classic.Admissions;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ConsumerGroup;
import io.kagami.broker.group.core.consumer.ConsumerGroups;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.ShareGroupRecord;
import io.kagami.broker.group.core.record.ShareGroupRecord.Subscription;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The share groups of one shard, and their members' heartbeats. Members share partitions, so an assignment applies at once and nothing is revoked. */
public final class ShareGroups {
    /** Kafka's epoch of a group before its first member. */
    public static final GroupEpoch FIRST = new GroupEpoch(1, 0);

    private static final int JOINING = 0;
    private static final int LEAVING = -1;

    private final Map<String, ShareGroup> groups = new HashMap<>();
    private final int groupsMax;
    private final Allowance allowance;
    private final Deadlines deadlines;
    private final Admissions admissions;
    private final ConsumerRules rules;
    private final Predicate<String> ofOtherType;

    /** @param ofOtherType whether a group ID that no share group has is taken */
    public ShareGroups(
            int groupsMax,
            Allowance allowance,
            Deadlines deadlines,
            Admissions admissions,
            ConsumerRules rules,
            Predicate<String> ofOtherType) {
        this.groupsMax = groupsMax;
        this.allowance = allowance;
        this.deadlines = deadlines;
        this.admissions = admissions;
        this.rules = rules;
        this.ofOtherType = ofOtherType;
    }

    /** Null if there is no such share group. */
    public ShareGroup get(String groupId) {
        return groups.get(groupId);
    }

    public void forget(String groupId) {
        groups.remove(groupId);
    }

    public Set<String> ids() {
        return groups.keySet();
    }

    public void replay(ShareGroupRecord record) {
        ShareGroup group = groups.computeIfAbsent(LongNames.share(record.groupId()), ShareGroup::new);
        group.replay(record);
        if (group.isVoid()) {
            groups.remove(record.groupId());
        }
    }

    /** Members have one session timeout to be heard of. */
    public void onLoaded(long nowMs) {
        groups.keySet().forEach(groupId -> watchMembers(groupId, nowMs));
        groups.values().forEach(ShareGroup::resendAssignments);
    }

    public void watchMembers(String groupId, long nowMs) {
        if (groups.containsKey(groupId)) {
            groups.get(groupId).members().keySet().forEach(memberId -> heard(groupId, memberId, nowMs));
        }
    }

    private void heard(String groupId, String memberId, long nowMs) {
        deadlines.set(timer(groupId, memberId), nowMs + setting(groupId, GroupKey.SHARE_SESSION));
    }

    private static Deadlines.Key timer(String groupId, String memberId) {
        return new Deadlines.Key(groupId, Deadlines.Kind.SHARE_MEMBER, memberId);
    }

    private int setting(String groupId, GroupKey key) {
        return rules.limits().settings().number(key, rules.ownSettings(groupId));
    }

    /** @throws GroupRefusal if there is no such share group */
    ShareGroup require(String groupId) {
        ShareGroup group = groups.get(groupId);
        if (group == null) {
            throw new GroupRefusal(
                    Errors.GROUP_ID_NOT_FOUND,
                    "Group " + Printable.of(groupId)
                            + (ofOtherType.test(groupId) ? " is not a share group." : " not found."));
        }
        return group;
    }

    /** The group, or a new one that exists once its epoch is written. */
    public ShareGroup orNew(String groupId) {
        if (groups.containsKey(groupId) || ofOtherType.test(groupId)) {
            return require(groupId);
        }
        if (groups.size() >= groupsMax || !allowance.admits(Footprint.group(groupId), false)) {
            throw ConsumerGroups.noRoom();
        }
        return new ShareGroup(LongNames.share(groupId));
    }

    /** Replies with {@link ShareGroupHeartbeatResponseData}. */
    public Outcome heartbeat(
            long token, ShareGroupHeartbeatRequestData request, String clientId, String clientHost, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        ShareGroupHeartbeatResponseData reply = new ShareGroupHeartbeatResponseData();
        try {
            ShareGroup group = groupOf(request);
            if (request.memberEpoch() != JOINING) {
                checkMember(group, request);
            }
            if (request.memberEpoch() == LEAVING) {
                remove(group, request.memberId(), "a member left", out);
                reply.setMemberEpoch(LEAVING);
            } else {
                alive(group, request, subscription(group, request, clientId, clientHost), reply, out);
            }
            reply.setMemberId(request.memberId());
        } catch (GroupRefusal refusal) {
            reply.setErrorCode(refusal.error().code()).setErrorMessage(refusal.getMessage());
        }
        return out.reply(token, reply).build();
    }

    private ShareGroup groupOf(ShareGroupHeartbeatRequestData request) {
        String groupId = request.groupId();
        if (request.memberEpoch() == JOINING) {
            return orNew(groupId);
        }
        // A member whose address was repointed from a source rejoins after this error. Kafka's is fatal.
        if (!groups.containsKey(groupId) && !ofOtherType.test(groupId) && rules.isSynced(groupId)) {
            throw ConsumerGroups.unknown(request.memberId());
        }
        return require(groupId);
    }

    private static void checkMember(ShareGroup group, ShareGroupHeartbeatRequestData request) {
        if (!group.members().containsKey(request.memberId())) {
            throw ConsumerGroups.unknown(request.memberId());
        }
        int epoch = request.memberEpoch();
        ShareGroup.Told told = group.told(request.memberId());
        boolean known =
                told == null ? epoch <= group.epoch().epoch() : epoch == told.epoch() || epoch == told.previousEpoch();
        if (epoch != LEAVING && !known) {
            throw new GroupRefusal(
                    Errors.FENCED_MEMBER_EPOCH, "The member is not at epoch " + epoch + ", and must rejoin.");
        }
    }

    private static Subscription subscription(
            ShareGroup group, ShareGroupHeartbeatRequestData request, String clientId, String clientHost) {
        Subscription before = group.members().get(request.memberId());
        return new Subscription(
                request.rackId() == null && before != null ? before.rackId() : request.rackId(),
                clientId,
                clientHost,
                request.subscribedTopicNames() == null
                        ? before.topics()
                        : new TreeSet<>(request.subscribedTopicNames()));
    }

    private void alive(
            ShareGroup group,
            ShareGroupHeartbeatRequestData request,
            Subscription next,
            ShareGroupHeartbeatResponseData reply,
            Outcome.Builder out) {
        String memberId = request.memberId();
        Subscription before = group.members().get(memberId);
        NavigableMap<String, Subscription> members = group.members();
        if (!next.equals(before)) {
            checkRoom(group, memberId, before, next);
            members = new TreeMap<>(members);
            members.put(memberId, next);
            out.append(new ShareGroupRecord.Member(group.groupId(), memberId, next));
        }
        GroupEpoch epoch = advance(
                group, members, before == null || !before.topics().equals(next.topics()), "a member joined", out);
        boolean running = epoch.topicsHash() != ConsumerGroup.WITHHELD;
        if (!out.hasRecords()) {
            group.tell(memberId, epoch.epoch(), request.memberEpoch());
        } else if (before != null) {
            // Either epoch is valid until the next heartbeat, because the records may not be written.
            group.tell(memberId, request.memberEpoch(), epoch.epoch());
        }
        heard(group.groupId(), memberId, out.nowMs);
        int intervalMs = setting(group.groupId(), GroupKey.SHARE_HEARTBEAT);
        reply.setMemberEpoch(epoch.epoch())
                .setHeartbeatIntervalMs(
                        running && admissions.admittedBy(group.groupId()).isEmpty()
                                ? intervalMs
                                : Math.min(intervalMs, ConsumerRules.FORWARDED_HEARTBEAT_MS));
        if (group.takeResend(memberId)
                || request.memberEpoch() != epoch.epoch()
                || request.subscribedTopicNames() != null) {
            reply.setAssignment(new ShareGroupHeartbeatResponseData.Assignment());
            assignment(running, group.orderWith(memberId), members)
                    .of(memberId)
                    .forEach((topic, partitions) -> reply.assignment()
                            .topicPartitions()
                            .add(new ShareGroupHeartbeatResponseData.TopicPartitions()
                                    .setTopicId(topic.id())
                                    .setPartitions(partitions)));
        }
    }

    private ShareAssignment assignment(boolean running, List<String> order, Map<String, Subscription> members) {
        return new ShareAssignment(order, members, running ? rules.image().topics() : Map.of());
    }

    private void checkRoom(ShareGroup group, String memberId, Subscription before, Subscription next) {
        int membersMax = rules.limits().settings().shareMembersMax();
        if (before == null && group.members().size() >= membersMax) {
            throw new GroupRefusal(
                    Errors.GROUP_MAX_SIZE_REACHED,
                    "The group has " + membersMax + " members, which is the limit of group.share.max.size.");
        }
        if (!allowance.admits(
                Footprint.subscription(memberId, next) - Footprint.subscription(memberId, before), before != null)) {
            throw ConsumerGroups.noRoom();
        }
    }

    /** Raises the epoch if the members, their topics or the admission have changed. */
    private GroupEpoch advance(
            ShareGroup group, Map<String, Subscription> members, boolean changed, String reason, Outcome.Builder out) {
        NavigableSet<String> topics = ShareGroup.topicsOf(members.values());
        long hash = admissions.mustWait(group.groupId(), topics) ? ConsumerGroup.WITHHELD : rules.hash(topics);
        if (!changed && hash == group.epoch().topicsHash()) {
            return group.epoch();
        }
        GroupEpoch epoch = new GroupEpoch(group.epoch().epoch() + 1, hash);
        out.append(new ShareGroupRecord.Epoch(group.groupId(), epoch, group.firstCounts()));
        if (members.isEmpty() != group.members().isEmpty()) {
            out.moved(
                    group.groupId(),
                    group.state(),
                    members.isEmpty() ? "Empty" : "Stable",
                    epoch.epoch(),
                    members.size(),
                    reason);
        }
        return epoch;
    }

    private void remove(ShareGroup group, String memberId, String reason, Outcome.Builder out) {
        Map<String, Subscription> members = new HashMap<>(group.members());
        members.remove(memberId);
        deadlines.cancel(timer(group.groupId(), memberId));
        out.append(new ShareGroupRecord.Member(group.groupId(), memberId, null));
        advance(group, members, true, reason, out);
    }

    public void onTimer(Deadlines.Key due, Outcome.Builder out) {
        ShareGroup group = groups.get(due.groupId());
        if (group != null && group.members().containsKey(due.memberId())) {
            remove(group, due.memberId(), "a member's session timed out", out);
        }
    }

    public DescribedGroup describe(String groupId) {
        DescribedGroup described = new DescribedGroup().setGroupId(groupId);
        try {
            ShareGroup group = require(groupId);
            ShareAssignment assignment = assignment(group.isRunning(), group.order(), group.members());
            group.members()
                    .keySet()
                    .forEach(memberId -> described.members().add(describe(group, memberId, assignment)));
            return described
                    .setGroupState(group.state())
                    .setGroupEpoch(group.epoch().epoch())
                    .setAssignmentEpoch(group.epoch().epoch())
                    .setAssignorName("simple");
        } catch (GroupRefusal refusal) {
            return described.setErrorCode(refusal.error().code()).setErrorMessage(refusal.getMessage());
        }
    }

    private ShareGroupDescribeResponseData.Member describe(
            ShareGroup group, String memberId, ShareAssignment assignment) {
        Subscription member = group.members().get(memberId);
        ShareGroup.Told told = group.told(memberId);
        ShareGroupDescribeResponseData.Member described = new ShareGroupDescribeResponseData.Member()
                .setMemberId(memberId)
                .setRackId(member.rackId())
                .setMemberEpoch(told == null ? group.epoch().epoch() : Math.max(told.epoch(), told.previousEpoch()))
                .setClientId(member.clientId())
                .setClientHost(member.clientHost())
                .setSubscribedTopicNames(List.copyOf(member.topics()));
        assignment
                .of(memberId)
                .forEach((topic, partitions) -> described
                        .assignment()
                        .topicPartitions()
                        .add(new ShareGroupDescribeResponseData.TopicPartitions()
                                .setTopicId(topic.id())
                                .setTopicName(topic.name())
                                .setPartitions(partitions)));
        return described;
    }
}
