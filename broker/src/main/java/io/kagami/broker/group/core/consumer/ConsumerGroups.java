package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.Deadlines.Kind;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.classic.Rebalance;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.shard.core.Allowance;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;

/** The groups of the consumer protocol (KIP-848) of one shard, and how their members' heartbeats are answered. */
public final class ConsumerGroups extends ReconciledGroups<ConsumerGroup, ConsumerDraft, Membership, Uuid> {
    private final Migration migration;

    public ConsumerGroups(
            int groupsMax,
            Map<String, ClassicGroup> classic,
            Allowance allowance,
            Deadlines deadlines,
            ConsumerRules rules,
            Migration migration) {
        super(groupsMax, classic, allowance, deadlines, rules);
        this.migration = migration;
    }

    @Override
    public String type() {
        return "consumer";
    }

    @Override
    protected ConsumerGroup newGroup(String groupId) {
        return new ConsumerGroup(groupId);
    }

    @Override
    protected ConsumerDraft draftOf(ConsumerGroup group) {
        return new ConsumerDraft(group);
    }

    @Override
    protected ConsumerDraft convert(ClassicGroup group) {
        return migration.toConsumer(group);
    }

    @Override
    protected int membersMax() {
        return rules.limits().membersMax();
    }

    @Override
    protected int sessionMs(ConsumerGroup group, Seat<Membership, Uuid> seat) {
        return seat.isClassic()
                ? seat.profile().classic().sessionTimeoutMs()
                : rules.limits().sessionMs(rules.ownSettings(group.groupId()));
    }

    @Override
    protected Function<String, Uuid> keysOf(ConsumerGroup group) {
        return topic -> {
            TopicImage known = rules.image().topics().get(topic);
            return known == null ? null : known.id();
        };
    }

    @Override
    protected void removeFrom(ConsumerDraft draft, Set<String> memberIds) {
        rules.remove(draft, memberIds);
    }

    /** Replies with {@link ConsumerGroupHeartbeatResponseData} or a {@link RegexLookup}. */
    public Outcome heartbeat(long token, Heartbeat beat, long nowMs) {
        ConsumerGroupHeartbeatRequestData request = beat.request();
        Outcome.Builder out = new Outcome.Builder(request.groupId(), nowMs);
        try {
            HeartbeatCheck.check(request, beat.version(), rules.limits());
            Object reply = request.memberEpoch() < JOINING ? leave(request, out) : alive(beat, out);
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

    private Object alive(Heartbeat beat, Outcome.Builder out) {
        ConsumerGroupHeartbeatRequestData request = beat.request();
        boolean joining = request.memberEpoch() == JOINING;
        ConsumerDraft draft = draft(request.groupId(), joining);
        String memberId = request.memberId().isEmpty() ? beat.newId() : request.memberId();
        Map<Uuid, Set<Integer>> owned = owned(request);
        Seat<Membership, Uuid> predecessor = draft.group().staticMember(request.instanceId());
        Seat<Membership, Uuid> before = admit(draft, memberId, request.instanceId(), request.memberEpoch(), owned);
        Membership profile = profile(before, beat);
        if (beat.resolved() == null && profile.hasRegex()) {
            Optional<RegexLookup> lookup = rules.beginLookup(draft.group(), profile.regex(), out.nowMs);
            if (lookup.isPresent()) {
                return lookup.get();
            }
        }
        boolean narrowed = rules.update(draft, memberId, profile, beat.resolved(), out.nowMs);
        rules.assign(draft, out.nowMs);
        rules.reconcile(draft, memberId, narrowed, owned);
        if (!hasRoom(draft, before != null)) {
            draft = unchanged(request.groupId(), memberId, profile);
        }
        Seat<Membership, Uuid> after = draft.group().member(memberId);
        watch(draft.group(), predecessor, before, after, out.nowMs);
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
    private static Membership profile(Seat<Membership, Uuid> before, Heartbeat beat) {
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

    private static Assignment assignment(Holding<Uuid> holding) {
        List<TopicPartitions> topics = new ArrayList<>();
        holding.assigned()
                .forEach((topic, partitions) -> topics.add(
                        new TopicPartitions().setTopicId(topic).setPartitions(new ArrayList<>(partitions.keySet()))));
        return new Assignment().setTopicPartitions(topics);
    }

    private ConsumerGroupHeartbeatResponseData leave(ConsumerGroupHeartbeatRequestData request, Outcome.Builder out) {
        leave(draft(request.groupId(), false), request.memberId(), request.instanceId(), request.memberEpoch(), out);
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(request.memberId())
                .setMemberEpoch(request.memberEpoch());
    }

    /** A group that needs its protocol no more changes to the other. */
    @Override
    protected void commit(ConsumerDraft draft, Outcome.Builder out, String reason) {
        ConsumerGroup after = draft.group();
        if (draft.former() != null) {
            Rebalance.dissolve(draft.former(), out);
            after.members().forEach(seat -> heard(after, seat, out.nowMs));
        }
        report(after, out, reason);
        if (becomesClassic(after)) {
            becomeClassic(draft, out.nowMs);
        }
        draft.records().forEach(out::append);
    }

    /** Whether the group will be a classic one when this is committed. */
    boolean becomesClassic(ConsumerGroup group) {
        return migration.mayBecomeClassic(group);
    }

    private void becomeClassic(ConsumerDraft draft, long nowMs) {
        ConsumerGroup group = draft.group();
        for (Seat<Membership, Uuid> seat : group.members()) {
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
}
