package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.Deadlines.Kind;
import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.MemberProfile;
import io.kagami.broker.group.core.record.RecordSizes;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;

/** The {@link ReconciledGroup groups} of one type in one shard: who is a member, with which epoch, and until when. */
public abstract class ReconciledGroups<
        G extends ReconciledGroup<P, K>, D extends GroupDraft<G, P, K>, P extends MemberProfile, K> {
    public static final int JOINING = 0;
    public static final Set<Kind> MEMBER_TIMERS =
            EnumSet.of(Kind.MEMBER, Kind.REVOKE, Kind.CLASSIC_JOIN, Kind.CLASSIC_SYNC);

    protected final Allowance allowance;
    protected final Deadlines deadlines;
    protected final ConsumerRules rules;
    private final Map<String, G> groups = new HashMap<>();
    private final int groupsMax;
    private final Map<String, ClassicGroup> classic;

    protected ReconciledGroups(
            int groupsMax,
            Map<String, ClassicGroup> classic,
            Allowance allowance,
            Deadlines deadlines,
            ConsumerRules rules) {
        this.groupsMax = groupsMax;
        this.classic = classic;
        this.allowance = allowance;
        this.deadlines = deadlines;
        this.rules = rules;
    }

    /** The group type, as ListGroups names it. */
    public abstract String type();

    protected abstract G newGroup(String groupId);

    protected abstract D draftOf(G group);

    /** @throws GroupRefusal if the classic group, which has members, must keep its protocol */
    protected abstract D convert(ClassicGroup group);

    protected abstract int membersMax();

    protected abstract int sessionMs(G group, Seat<P, K> seat);

    /** What a member must hold in order to consume each topic; null if no member can. */
    protected abstract Function<String, K> keysOf(G group);

    /** Removes the members and raises the epoch. */
    protected abstract void removeFrom(D draft, Set<String> memberIds);

    public int count() {
        return groups.size();
    }

    public int countMax() {
        return groupsMax;
    }

    /** Null when there is no such group of this kind. */
    public G get(String groupId) {
        return groups.get(groupId);
    }

    public Collection<G> all() {
        return groups.values();
    }

    /** The {@code Footprint} of the group without its offsets, or 0. */
    public long bytesOf(String groupId) {
        G group = groups.get(groupId);
        return group == null ? 0 : group.bytes();
    }

    /** The group must exist. */
    public Errors mayCommit(OffsetCommitRequestData request, short version, boolean transactional) {
        G group = groups.get(request.groupId());
        return MemberCommits.mayCommit(group, () -> keysOf(group), request, version, transactional);
    }

    public void replay(GroupRecord record) {
        G group = groups.computeIfAbsent(LongNames.share(record.groupId()), this::newGroup);
        group.replay(record);
        if (group.isVoid()) {
            forget(record.groupId());
        }
    }

    public void forget(String groupId) {
        groups.remove(groupId);
        rules.forget(groupId);
    }

    /** Members have one session timeout to be heard of. */
    public void onLoaded(long nowMs) {
        for (G group : groups.values()) {
            for (Seat<P, K> seat : group.members()) {
                heard(group, seat, nowMs);
                if (seat.holding().step() == Step.UNREVOKED && !seat.isClassic()) {
                    deadlines.set(
                            key(group, Kind.REVOKE, seat),
                            nowMs + seat.profile().rebalanceTimeoutMs());
                }
            }
        }
    }

    static Deadlines.Key key(ReconciledGroup<?, ?> group, Kind kind, Seat<?, ?> seat) {
        return new Deadlines.Key(group.groupId(), kind, seat.memberId());
    }

    void heard(G group, Seat<P, K> seat, long nowMs) {
        deadlines.set(key(group, Kind.MEMBER, seat), nowMs + sessionMs(group, seat));
    }

    /** The group as it is, or the beginning of one. */
    protected D draft(String groupId, boolean joining) {
        G group = groups.get(groupId);
        if (group != null) {
            return draftOf(group);
        }
        ClassicGroup other = classic.get(groupId);
        if (!joining) {
            // A member whose address was repointed from a source rejoins after UNKNOWN_MEMBER_ID. Kafka's error is
            // fatal.
            throw new GroupRefusal(
                    rules.isSynced(groupId) ? Errors.UNKNOWN_MEMBER_ID : Errors.GROUP_ID_NOT_FOUND,
                    "There is no " + type() + " group " + Printable.of(groupId) + ".");
        }
        if (other != null && other.phase() != GroupPhase.EMPTY) {
            return convert(other);
        }
        if (other == null && groups.size() >= groupsMax) {
            throw new GroupRefusal(
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "This partition of the coordinator has " + groupsMax + " " + type()
                            + " groups, which is its limit. Reuse a group ID, or delete unused groups with their offsets.");
        }
        D draft = draftOf(newGroup(LongNames.share(groupId)));
        if (other != null) {
            draft.write(new GroupRecord.Metadata(groupId, null));
        }
        return draft;
    }

    void mayJoin(G group, String memberId, String instanceId) {
        boolean known = group.member(memberId) != null || group.staticMember(instanceId) != null;
        if (!known && group.members().size() >= membersMax()) {
            throw new GroupRefusal(
                    Errors.GROUP_MAX_SIZE_REACHED,
                    "The group has " + membersMax() + " members already, which is the most it may have.");
        }
        if (!known && !idsFit(group, memberId)) {
            throw new GroupRefusal(
                    Errors.GROUP_MAX_SIZE_REACHED,
                    "The group ID and the member IDs would take more than " + RecordSizes.MEMBER_NAMES_CHARACTERS_MAX
                            + " characters in the group's assignment. Use shorter IDs.");
        }
    }

    /** Whether the draft may be committed. */
    protected boolean hasRoom(D draft, boolean knownMember) {
        String groupId = draft.group().groupId();
        G real = groups.get(groupId);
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
    protected D unchanged(String groupId, String memberId, P profile) {
        G real = groups.get(groupId);
        Seat<P, K> seat = real == null ? null : real.member(memberId);
        if (seat == null || seat.holding().epoch() <= JOINING || !seat.profile().equals(profile)) {
            throw noRoom();
        }
        return draftOf(real);
    }

    public static GroupRefusal noRoom() {
        return new GroupRefusal(
                Errors.COORDINATOR_NOT_AVAILABLE,
                "The coordinator has reached its memory limit. Raise coordinator.state.max.bytes, or delete unused groups with their offsets.");
    }

    /** Each member's record has both IDs in its key. */
    private boolean idsFit(G group, String newMemberId) {
        long characters = (group.members().size() + 1L) * group.groupId().length() + newMemberId.length();
        for (Seat<P, K> member : group.members()) {
            characters += member.memberId().length();
        }
        return characters <= RecordSizes.MEMBER_NAMES_CHARACTERS_MAX;
    }

    /**
     * Checks the sender of a heartbeat.
     *
     * @param owned what it says that it has, null when it says nothing
     * @return null for a new member
     */
    protected Seat<P, K> admit(D draft, String memberId, String instanceId, int epoch, Map<K, Set<Integer>> owned) {
        mayJoin(draft.group(), memberId, instanceId);
        Seat<P, K> seat =
                epoch == JOINING ? returning(draft, memberId, instanceId) : known(draft.group(), memberId, instanceId);
        if (epoch != JOINING) {
            checkEpoch(seat.holding(), epoch, owned);
        }
        if (seat != null && seat.holding().step() == Step.UNKNOWN && (owned == null || !owned.isEmpty())) {
            throw new GroupRefusal(
                    Errors.FENCED_MEMBER_EPOCH, "The member's state is not known here: it must join anew.");
        }
        return seat;
    }

    private Seat<P, K> known(G group, String memberId, String instanceId) {
        Seat<P, K> seat = instanceId == null ? group.member(memberId) : group.staticMember(instanceId);
        if (instanceId != null) {
            checkInstance(seat, memberId, instanceId);
        } else if (seat == null) {
            throw unknown(memberId);
        }
        return seat;
    }

    /** A static member that comes back takes the place of its former self. */
    private Seat<P, K> returning(D draft, String memberId, String instanceId) {
        Seat<P, K> seat = draft.group().staticMember(instanceId);
        if (seat == null) {
            return draft.group().member(memberId);
        }
        if (!seat.isClassic() && seat.holding().epoch() != Holding.AWAY) {
            throw new GroupRefusal(
                    Errors.UNRELEASED_INSTANCE_ID,
                    "The instance id " + Printable.of(instanceId) + " is in use by member "
                            + Printable.of(seat.memberId()) + ".");
        }
        draft.replace(seat, memberId);
        return draft.group().member(memberId);
    }

    public static GroupRefusal unknown(String memberId) {
        return new GroupRefusal(Errors.UNKNOWN_MEMBER_ID, "The group has no member " + Printable.of(memberId) + ".");
    }

    static void checkInstance(Seat<?, ?> seat, String memberId, String instanceId) {
        if (seat == null) {
            throw new GroupRefusal(
                    Errors.UNKNOWN_MEMBER_ID,
                    "The group has no member with instance id " + Printable.of(instanceId) + ".");
        }
        if (!seat.memberId().equals(memberId)) {
            throw new GroupRefusal(
                    Errors.FENCED_INSTANCE_ID,
                    "The instance id " + Printable.of(instanceId) + " belongs to member "
                            + Printable.of(seat.memberId()) + " now.");
        }
    }

    /** The epoch before the last is good too when the answer may have got lost and the member has nothing that it should not have. */
    private void checkEpoch(Holding<K> holding, int epoch, Map<K, Set<Integer>> owned) {
        boolean missedOne = epoch == holding.previousEpoch()
                && epoch < holding.epoch()
                && owned != null
                && owned.entrySet().stream().allMatch(topic -> holding.assigned()
                        .getOrDefault(topic.getKey(), Map.of())
                        .keySet()
                        .containsAll(topic.getValue()));
        if (epoch != holding.epoch() && !missedOne) {
            throw new GroupRefusal(
                    Errors.FENCED_MEMBER_EPOCH,
                    "The member is at epoch " + holding.epoch() + ", not " + epoch
                            + ": it must give up its partitions and join anew.");
        }
    }

    /** What the member says now, or what it said before. */
    protected static <T> T or(T said, T before) {
        return said == null ? before : said;
    }

    /**
     * Sets the timers of a member after its heartbeat.
     *
     * @param predecessor the member that had its instance ID, or null
     * @param before null for a new member
     */
    protected void watch(G group, Seat<P, K> predecessor, Seat<P, K> before, Seat<P, K> after, long nowMs) {
        if (predecessor != null && group.member(predecessor.memberId()) == null) {
            forgetTimers(group, predecessor);
        }
        heard(group, after, nowMs);
        watchRevocation(group, before, after, nowMs);
    }

    /** A member must give up partitions within its rebalance timeout. */
    private void watchRevocation(G group, Seat<P, K> before, Seat<P, K> after, long nowMs) {
        Deadlines.Key key = key(group, Kind.REVOKE, after);
        if (after.holding().step() != Step.UNREVOKED) {
            deadlines.cancel(key);
        } else if (before == null || !before.holding().equals(after.holding())) {
            deadlines.set(key, nowMs + after.profile().rebalanceTimeoutMs());
        }
    }

    /** @param epoch -1, or {@link Holding#AWAY} */
    protected void leave(D draft, String memberId, String instanceId, int epoch, Outcome.Builder out) {
        Seat<P, K> seat = known(draft.group(), memberId, instanceId);
        if (epoch == Holding.AWAY) {
            Holding<K> now = seat.holding();
            draft.hold(
                    seat.memberId(),
                    new Holding<>(Holding.AWAY, now.previousEpoch(), now.step(), now.assigned(), Map.of()));
            deadlines.cancel(key(draft.group(), Kind.REVOKE, seat));
            commit(draft, out, "a static member leaves for a while");
        } else {
            remove(draft, Set.of(seat.memberId()), "a member leaves", out);
        }
    }

    public void evict(String groupId, Outcome.Builder out) {
        G group = groups.get(groupId);
        Set<String> all = group.members().stream().map(Seat::memberId).collect(Collectors.toSet());
        remove(draftOf(group), all, "a failover has set its offsets back", out);
    }

    /** Takes members out for good. */
    void remove(D draft, Set<String> memberIds, String reason, Outcome.Builder out) {
        memberIds.forEach(memberId -> forgetTimers(draft.group(), draft.group().member(memberId)));
        removeFrom(draft, memberIds);
        commit(draft, out, reason);
    }

    void forgetTimers(G group, Seat<P, K> seat) {
        for (Kind kind : MEMBER_TIMERS) {
            deadlines.cancel(key(group, kind, seat));
        }
    }

    /** A member was not heard of, or did not give up its partitions in time. */
    public void onTimer(Deadlines.Key due, Outcome.Builder out) {
        G group = groups.get(due.groupId());
        Seat<P, K> seat = group == null ? null : group.member(due.memberId());
        if (seat == null || (due.kind() == Kind.REVOKE && seat.holding().step() != Step.UNREVOKED)) {
            return;
        }
        remove(
                draftOf(group),
                Set.of(seat.memberId()),
                switch (due.kind()) {
                    case REVOKE -> "a member did not give up its partitions in its rebalance timeout";
                    case CLASSIC_JOIN -> "a member did not join again in its rebalance timeout";
                    case CLASSIC_SYNC -> "a member did not ask for its assignment in its rebalance timeout";
                    default -> "a member was not heard of in its session timeout";
                },
                out);
    }

    /** What was decided happens when the records are written. */
    protected void commit(D draft, Outcome.Builder out, String reason) {
        report(draft.group(), out, reason);
        draft.records().forEach(out::append);
    }

    /** Adds the change of the group's state, if any, for the log. */
    void report(G after, Outcome.Builder out, String reason) {
        G before = groups.get(after.groupId());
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
    }

    /** The records of a decision about this group could not be written. */
    public void onRefused(String groupId, long nowMs) {
        rules.forget(groupId);
        G group = groups.get(groupId);
        if (group != null) {
            // who was to be removed is looked after again
            group.members().forEach(seat -> heard(group, seat, nowMs));
        }
    }

    /** Tombstones of a group without members. */
    public void end(String groupId, Outcome.Builder out) {
        D draft = draftOf(groups.get(groupId));
        draft.end();
        draft.records().forEach(out::append);
    }
}
