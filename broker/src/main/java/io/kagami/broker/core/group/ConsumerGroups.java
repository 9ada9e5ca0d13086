package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerGroup.Seat;
import io.kagami.broker.core.group.ConsumerGroupRecord.Holding;
import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.broker.core.group.ConsumerGroupRecord.Step;
import io.kagami.broker.core.group.Deadlines.Kind;
import io.kagami.broker.core.group.GroupRecord.Metadata;
import io.kagami.broker.core.shard.Allowance;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

/** The groups of the consumer protocol (KIP-848) of one shard, and how their members' heartbeats are answered. */
final class ConsumerGroups {
    private static final int JOINING = 0;
    static final Set<Kind> MEMBER_TIMERS = EnumSet.of(Kind.MEMBER, Kind.REVOKE, Kind.CLASSIC_JOIN, Kind.CLASSIC_SYNC);

    private final Map<String, ConsumerGroup> groups = new HashMap<>();
    private final int groupsMax;
    private final Map<String, ClassicGroup> classic;
    private final Allowance allowance;
    private final Deadlines deadlines;
    private final ConsumerRules rules;
    private final Migration migration;

    ConsumerGroups(
            int groupsMax,
            Map<String, ClassicGroup> classic,
            Allowance allowance,
            Deadlines deadlines,
            ConsumerRules rules,
            Migration migration) {
        this.migration = migration;
        this.groupsMax = groupsMax;
        this.classic = classic;
        this.allowance = allowance;
        this.deadlines = deadlines;
        this.rules = rules;
    }

    int count() {
        return groups.size();
    }

    int countMax() {
        return groupsMax;
    }

    /** Null when there is no such group of this kind. */
    ConsumerGroup get(String groupId) {
        return groups.get(groupId);
    }

    Collection<ConsumerGroup> all() {
        return groups.values();
    }

    /** Who may commit now. */
    MemberCommits commits() {
        return new MemberCommits(rules.image().topics());
    }

    void replay(ConsumerGroupRecord record) {
        ConsumerGroup group = groups.computeIfAbsent(LongNames.share(record.groupId()), ConsumerGroup::new);
        group.replay(record);
        if (group.isVoid()) {
            forget(record.groupId());
        }
    }

    void forget(String groupId) {
        groups.remove(groupId);
        rules.forget(groupId);
    }

    /** Members have one session timeout to be heard of. */
    void onLoaded(long nowMs) {
        for (ConsumerGroup group : groups.values()) {
            for (Seat seat : group.members()) {
                heard(group, seat, nowMs);
                if (seat.holding().step() == Step.UNREVOKED && !seat.isClassic()) {
                    deadlines.set(
                            key(group, Kind.REVOKE, seat),
                            nowMs + seat.profile().rebalanceTimeoutMs());
                }
            }
        }
    }

    static Deadlines.Key key(ConsumerGroup group, Kind kind, Seat seat) {
        return new Deadlines.Key(group.groupId(), kind, seat.memberId());
    }

    void heard(ConsumerGroup group, Seat seat, long nowMs) {
        int timeout = seat.isClassic()
                ? seat.profile().classic().sessionTimeoutMs()
                : rules.limits().sessionMs(rules.ownSettings(group.groupId()));
        deadlines.set(key(group, Kind.MEMBER, seat), nowMs + timeout);
    }

    /** Replies with {@link ConsumerGroupHeartbeatResponseData}. */
    Outcome heartbeat(long token, GroupShard.Heartbeat beat, long nowMs) {
        ConsumerGroupHeartbeatRequestData request = beat.request();
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        try {
            HeartbeatCheck.check(request, beat.version(), rules.limits());
            ConsumerGroupHeartbeatResponseData reply =
                    request.memberEpoch() < JOINING ? leave(request, out) : alive(beat, out);
            return out.reply(token, reply).build();
        } catch (GroupRefusal refusal) {
            return new Outcome.Builder(request.groupId(), nowMs)
                    .reply(
                            token,
                            new ConsumerGroupHeartbeatResponseData()
                                    .setErrorCode(refusal.error().code())
                                    .setErrorMessage(refusal.getMessage()))
                    .build();
        }
    }

    private ConsumerGroupHeartbeatResponseData alive(GroupShard.Heartbeat beat, Outcome.Builder out) {
        ConsumerGroupHeartbeatRequestData request = beat.request();
        boolean joining = request.memberEpoch() == JOINING;
        GroupDraft draft = draft(request.groupId(), joining);
        String memberId = request.memberId().isEmpty() ? beat.newId() : request.memberId();
        Map<Uuid, Set<Integer>> owned = owned(request);
        mayJoin(draft.group(), memberId, request.instanceId());
        Seat predecessor = draft.group().staticMember(request.instanceId());
        Seat before = request.instanceId() == null
                ? dynamic(draft.group(), memberId, request, owned)
                : fixed(draft, memberId, request, owned);
        if (before != null && before.holding().step() == Step.UNKNOWN && (owned == null || !owned.isEmpty())) {
            throw new GroupRefusal(
                    Errors.FENCED_MEMBER_EPOCH, "The member's state is not known here: it must join anew.");
        }
        Membership profile = profile(before, beat);
        boolean narrowed = rules.update(draft, memberId, profile, Optional.of(beat.visibleTopics()), out.nowMs);
        rules.assign(draft, out.nowMs);
        rules.reconcile(draft, memberId, narrowed, owned);
        if (!hasRoom(draft, before != null)) {
            draft = unchanged(request.groupId(), memberId, profile);
        }
        if (predecessor != null && draft.group().member(predecessor.memberId()) == null) {
            forgetTimers(draft.group(), predecessor);
        }
        Seat after = draft.group().member(memberId);
        heard(draft.group(), after, out.nowMs);
        watchRevocation(draft.group(), before, after, out.nowMs);
        commit(draft, out, joining ? "a member joins" : "a member goes on");
        ConsumerGroupHeartbeatResponseData reply = new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(after.holding().epoch())
                .setHeartbeatIntervalMs(rules.heartbeatMs(draft.group()));
        boolean full = request.rebalanceTimeoutMs() != -1
                && (request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null)
                && owned != null;
        boolean changed = before == null
                || !before.holding().assigned().equals(after.holding().assigned());
        return joining || full || changed ? reply.setAssignment(assignment(after.holding())) : reply;
    }

    /** The group as it is, or the beginning of one. */
    private GroupDraft draft(String groupId, boolean joining) {
        ConsumerGroup group = groups.get(groupId);
        if (group != null) {
            return new GroupDraft(group);
        }
        ClassicGroup other = classic.get(groupId);
        if (!joining) {
            // A member whose address was repointed from a source rejoins after UNKNOWN_MEMBER_ID. Kafka's error is
            // fatal.
            throw new GroupRefusal(
                    rules.isSynced(groupId) ? Errors.UNKNOWN_MEMBER_ID : Errors.GROUP_ID_NOT_FOUND,
                    "There is no consumer group " + Printable.shorten(groupId) + ".");
        }
        if (other != null && other.phase() != GroupPhase.EMPTY) {
            return migration.toConsumer(other);
        }
        if (other == null && groups.size() >= groupsMax) {
            throw new GroupRefusal(
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "This partition of the coordinator has " + groupsMax
                            + " consumer groups, which is its limit. Delete unused groups.");
        }
        GroupDraft draft = new GroupDraft(new ConsumerGroup(LongNames.share(groupId)));
        if (other != null) {
            draft.write(new Metadata(groupId, null));
        }
        return draft;
    }

    void mayJoin(ConsumerGroup group, String memberId, String instanceId) {
        boolean known = group.member(memberId) != null || group.staticMember(instanceId) != null;
        if (!known && group.members().size() >= rules.limits().membersMax()) {
            throw new GroupRefusal(
                    Errors.GROUP_MAX_SIZE_REACHED,
                    "The group has " + rules.limits().membersMax()
                            + " members already, which is the most it may have.");
        }
        if (!known && !idsFit(group, memberId)) {
            throw new GroupRefusal(
                    Errors.GROUP_MAX_SIZE_REACHED,
                    "The group ID and the member IDs would take more than " + RecordSizes.MEMBER_NAMES_CHARACTERS_MAX
                            + " characters in the group's assignment. Use shorter IDs.");
        }
    }

    /** Whether the draft may be committed. */
    boolean hasRoom(GroupDraft draft, boolean knownMember) {
        String groupId = draft.group().groupId();
        ConsumerGroup real = groups.get(groupId);
        ClassicGroup former = draft.former();
        long before = real != null
                ? real.bytes()
                : former != null ? former.bytes() - former.offsets().bytes() : 0;
        if (allowance.admits(draft.group().bytes() - before, knownMember)) {
            return true;
        }
        rules.forget(groupId);
        return false;
    }

    /** Without room, a member that asks for nothing new keeps its partitions, and its next assignment waits. Any other is refused. */
    private GroupDraft unchanged(String groupId, String memberId, Membership profile) {
        ConsumerGroup real = groups.get(groupId);
        Seat seat = real == null ? null : real.member(memberId);
        if (seat == null || seat.holding().epoch() <= JOINING || !seat.profile().equals(profile)) {
            throw noRoom();
        }
        return new GroupDraft(real);
    }

    static GroupRefusal noRoom() {
        return new GroupRefusal(
                Errors.COORDINATOR_NOT_AVAILABLE,
                "The coordinator has reached its memory limit. Delete unused groups, or raise coordinator.state.max.bytes.");
    }

    /** Each member's record has both IDs in its key. */
    private static boolean idsFit(ConsumerGroup group, String newMemberId) {
        long characters = (group.members().size() + 1L) * group.groupId().length() + newMemberId.length();
        for (Seat member : group.members()) {
            characters += member.memberId().length();
        }
        return characters <= RecordSizes.MEMBER_NAMES_CHARACTERS_MAX;
    }

    private static Seat dynamic(
            ConsumerGroup group,
            String memberId,
            ConsumerGroupHeartbeatRequestData request,
            Map<Uuid, Set<Integer>> owned) {
        Seat seat = group.member(memberId);
        if (seat != null) {
            checkEpoch(seat.holding(), request.memberEpoch(), owned);
        } else if (request.memberEpoch() != JOINING) {
            throw unknown(memberId);
        }
        return seat;
    }

    /** A static member; one that comes back takes the place of its former self. */
    private static Seat fixed(
            GroupDraft draft,
            String memberId,
            ConsumerGroupHeartbeatRequestData request,
            Map<Uuid, Set<Integer>> owned) {
        Seat seat = draft.group().staticMember(request.instanceId());
        if (request.memberEpoch() != JOINING) {
            checkInstance(seat, memberId, request.instanceId());
            checkEpoch(seat.holding(), request.memberEpoch(), owned);
            return seat;
        }
        if (seat == null) {
            return draft.group().member(memberId);
        }
        if (!seat.isClassic() && seat.holding().epoch() != Holding.AWAY) {
            throw new GroupRefusal(
                    Errors.UNRELEASED_INSTANCE_ID,
                    "The instance id " + Printable.shorten(request.instanceId()) + " is in use by member "
                            + Printable.shorten(seat.memberId()) + ".");
        }
        draft.replace(seat, memberId);
        return draft.group().member(memberId);
    }

    static GroupRefusal unknown(String memberId) {
        return new GroupRefusal(
                Errors.UNKNOWN_MEMBER_ID, "The group has no member " + Printable.shorten(memberId) + ".");
    }

    static void checkInstance(Seat seat, String memberId, String instanceId) {
        if (seat == null) {
            throw new GroupRefusal(
                    Errors.UNKNOWN_MEMBER_ID,
                    "The group has no member with instance id " + Printable.shorten(instanceId) + ".");
        }
        if (!seat.memberId().equals(memberId)) {
            throw new GroupRefusal(
                    Errors.FENCED_INSTANCE_ID,
                    "The instance id " + Printable.shorten(instanceId) + " belongs to member "
                            + Printable.shorten(seat.memberId()) + " now.");
        }
    }

    /** The epoch before the last is good too when the answer may have got lost and the member has nothing that it should not have. */
    private static void checkEpoch(Holding holding, int epoch, Map<Uuid, Set<Integer>> owned) {
        boolean missedOne = epoch == holding.previousEpoch()
                && epoch < holding.epoch()
                && owned != null
                && owned.entrySet().stream().allMatch(topic -> holding.assigned()
                        .getOrDefault(topic.getKey(), Map.of())
                        .keySet()
                        .containsAll(topic.getValue()));
        if (epoch != JOINING && epoch != holding.epoch() && !missedOne) {
            throw new GroupRefusal(
                    Errors.FENCED_MEMBER_EPOCH,
                    "The member is at epoch " + holding.epoch() + ", not " + epoch
                            + ": it must give up its partitions and join anew.");
        }
    }

    private static Map<Uuid, Set<Integer>> owned(ConsumerGroupHeartbeatRequestData request) {
        if (request.topicPartitions() == null) {
            return null;
        }
        Map<Uuid, Set<Integer>> owned = new TreeMap<>();
        request.topicPartitions().forEach(topic -> owned.computeIfAbsent(topic.topicId(), t -> new TreeSet<>())
                .addAll(topic.partitions()));
        return owned;
    }

    /** What the member says now, and what it said before where it says nothing. */
    private static Membership profile(Seat before, GroupShard.Heartbeat beat) {
        ConsumerGroupHeartbeatRequestData request = beat.request();
        Membership old = before == null
                ? new Membership(null, null, "", "", new TreeSet<>(), "", -1, null, null)
                : before.profile();
        NavigableSet<String> topics =
                request.subscribedTopicNames() == null ? old.topics() : new TreeSet<>(request.subscribedTopicNames());
        return new Membership(
                or(request.instanceId(), old.instanceId()),
                or(request.rackId(), old.rackId()),
                beat.clientId(),
                beat.clientHost(),
                topics,
                or(request.subscribedTopicRegex(), old.regex()),
                request.rebalanceTimeoutMs() == -1 ? old.rebalanceTimeoutMs() : request.rebalanceTimeoutMs(),
                or(request.serverAssignor(), old.assignor()),
                null);
    }

    private static String or(String said, String before) {
        return said == null ? before : said;
    }

    /** A member must give up partitions within its rebalance timeout. */
    private void watchRevocation(ConsumerGroup group, Seat before, Seat after, long nowMs) {
        Deadlines.Key key = key(group, Kind.REVOKE, after);
        if (after.holding().step() != Step.UNREVOKED) {
            deadlines.cancel(key);
        } else if (before == null || !before.holding().equals(after.holding())) {
            deadlines.set(key, nowMs + after.profile().rebalanceTimeoutMs());
        }
    }

    private static Assignment assignment(Holding holding) {
        List<TopicPartitions> topics = new ArrayList<>();
        holding.assigned()
                .forEach((topic, partitions) -> topics.add(
                        new TopicPartitions().setTopicId(topic).setPartitions(new ArrayList<>(partitions.keySet()))));
        return new Assignment().setTopicPartitions(topics);
    }

    private ConsumerGroupHeartbeatResponseData leave(ConsumerGroupHeartbeatRequestData request, Outcome.Builder out) {
        GroupDraft draft = draft(request.groupId(), false);
        Seat seat = request.instanceId() == null
                ? draft.group().member(request.memberId())
                : draft.group().staticMember(request.instanceId());
        if (request.instanceId() != null) {
            checkInstance(seat, request.memberId(), request.instanceId());
        } else if (seat == null) {
            throw unknown(request.memberId());
        }
        if (request.memberEpoch() == Holding.AWAY) {
            Holding now = seat.holding();
            draft.hold(
                    seat.memberId(),
                    new Holding(Holding.AWAY, now.previousEpoch(), now.step(), now.assigned(), Map.of()));
            deadlines.cancel(key(draft.group(), Kind.REVOKE, seat));
            commit(draft, out, "a static member leaves for a while");
        } else {
            remove(draft, Set.of(seat.memberId()), "a member leaves", out);
        }
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(request.memberId())
                .setMemberEpoch(request.memberEpoch());
    }

    /** Takes members out for good. */
    void remove(GroupDraft draft, Set<String> memberIds, String reason, Outcome.Builder out) {
        memberIds.forEach(memberId -> forgetTimers(draft.group(), draft.group().member(memberId)));
        rules.remove(draft, memberIds);
        commit(draft, out, reason);
    }

    void forgetTimers(ConsumerGroup group, Seat seat) {
        for (Kind kind : MEMBER_TIMERS) {
            deadlines.cancel(key(group, kind, seat));
        }
    }

    /** A member was not heard of, or did not give up its partitions in time. */
    void onTimer(Deadlines.Key due, Outcome.Builder out) {
        ConsumerGroup group = groups.get(due.groupId());
        Seat seat = group == null ? null : group.member(due.memberId());
        if (seat == null || (due.kind() == Kind.REVOKE && seat.holding().step() != Step.UNREVOKED)) {
            return;
        }
        remove(
                new GroupDraft(group),
                Set.of(seat.memberId()),
                switch (due.kind()) {
                    case REVOKE -> "a member did not give up its partitions in its rebalance timeout";
                    case CLASSIC_JOIN -> "a member did not join again in its rebalance timeout";
                    case CLASSIC_SYNC -> "a member did not ask for its assignment in its rebalance timeout";
                    default -> "a member was not heard of in its session timeout";
                },
                out);
    }

    /** What was decided happens when the records are written; a group that needs its protocol no more changes to the other. */
    void commit(GroupDraft draft, Outcome.Builder out, String reason) {
        ConsumerGroup after = draft.group();
        if (draft.former() != null) {
            Rebalance.dissolve(draft.former(), out);
            after.members().forEach(seat -> heard(after, seat, out.nowMs));
        }
        ConsumerGroup before = groups.get(after.groupId());
        String from = before == null ? "Empty" : before.state();
        if (!from.equals(after.state())) {
            out.moved(
                    after.groupId(),
                    from,
                    after.state(),
                    after.epoch(),
                    after.members().size(),
                    reason);
        }
        if (becomesClassic(after)) {
            becomeClassic(draft, out.nowMs);
        }
        draft.records().forEach(out::append);
    }

    /** Whether the group will be a classic one when this is committed. */
    boolean becomesClassic(ConsumerGroup group) {
        return migration.mayBecomeClassic(group);
    }

    private void becomeClassic(GroupDraft draft, long nowMs) {
        ConsumerGroup group = draft.group();
        for (Seat seat : group.members()) {
            forgetTimers(group, seat);
            deadlines.set(
                    key(group, Kind.SESSION, seat),
                    nowMs + seat.profile().classic().sessionTimeoutMs());
        }
        if (!group.isSettled() || !group.isRunning() || rules.admissionChanged(group)) {
            deadlines.set(new Deadlines.Key(group.groupId(), Kind.REBALANCE, ""), nowMs);
        }
        migration.toClassic(draft, nowMs);
    }

    /** The records of a decision about this group could not be written. */
    void onRefused(String groupId, long nowMs) {
        rules.forget(groupId);
        ConsumerGroup group = groups.get(groupId);
        if (group != null) {
            // who was to be removed is looked after again
            group.members().forEach(seat -> heard(group, seat, nowMs));
        }
    }

    /** Tombstones of a group without members. */
    void end(ConsumerGroup group, Outcome.Builder out) {
        GroupDraft draft = new GroupDraft(group);
        draft.end();
        draft.records().forEach(out::append);
    }
}
