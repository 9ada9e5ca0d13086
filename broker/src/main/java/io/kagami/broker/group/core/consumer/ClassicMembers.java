package io.kagami.broker.group.core.consumer;

import io.kagami.broker.core.group.MigrationPolicy;
import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.Deadlines;
import io.kagami.broker.group.core.classic.Deadlines.Kind;
import io.kagami.broker.group.core.classic.EmbeddedProtocol;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Join;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.ClassicSide;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.Protocol;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Members of a consumer group that still speak the classic protocol. Each joins and syncs by itself and gets its next assignment so; "a
 * rebalance is in progress" tells it that there is one. Its epoch is its generation.
 */
public final class ClassicMembers {
    /** First JoinGroup version whose clients know MEMBER_ID_REQUIRED. */
    private static final short MEMBER_ID_REQUIRED_FROM = 4;

    private final ConsumerGroups groups;
    private final ConsumerRules rules;
    private final Deadlines deadlines;

    public ClassicMembers(ConsumerGroups groups, ConsumerRules rules, Deadlines deadlines) {
        this.groups = groups;
        this.rules = rules;
        this.deadlines = deadlines;
    }

    private interface Decision {
        Object make(Outcome.Builder out);
    }

    private interface Refused {
        Object with(short error);
    }

    private static Outcome answer(long token, String groupId, long nowMs, Decision decision, Refused otherwise) {
        Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
        try {
            return out.reply(token, decision.make(out)).build();
        } catch (GroupRefusal refusal) {
            return new Outcome.Builder(groupId, nowMs)
                    .reply(token, otherwise.with(refusal.error().code()))
                    .build();
        }
    }

    public Outcome join(long token, ConsumerGroup group, Join join, long nowMs) {
        JoinGroupRequestData request = join.request();
        String memberId = request.memberId().isEmpty() ? join.uniqueSuffix() : request.memberId();
        return answer(
                token,
                group.groupId(),
                nowMs,
                out -> join(group, join, memberId, out),
                error -> new JoinGroupResponseData()
                        .setMemberId(error == Errors.MEMBER_ID_REQUIRED.code() ? memberId : "")
                        .setErrorCode(error));
    }

    private JoinGroupResponseData join(ConsumerGroup group, Join join, String memberId, Outcome.Builder out) {
        JoinGroupRequestData request = join.request();
        String instanceId = request.groupInstanceId();
        List<Protocol> protocols = new ArrayList<>();
        request.protocols().forEach(p -> protocols.add(new Protocol(p.name(), p.metadata())));
        groups.mayJoin(group, memberId, instanceId);
        if (rules.limits().migration() == MigrationPolicy.DISABLED
                || !ClassicGroup.CONSUMER_TYPE.equals(request.protocolType())
                || !common(group, memberId, protocols)) {
            throw new GroupRefusal(Errors.INCONSISTENT_GROUP_PROTOCOL, "");
        }
        boolean unknown = request.memberId().isEmpty();
        if (unknown && instanceId == null && join.version() >= MEMBER_ID_REQUIRED_FROM) {
            throw new GroupRefusal(Errors.MEMBER_ID_REQUIRED, "");
        }
        ConsumerProtocolSubscription wants = subscription(protocols);
        ConsumerDraft draft = new ConsumerDraft(group);
        Seat<Membership, Uuid> old = group.staticMember(instanceId);
        if (old != null && unknown) {
            draft.replace(old, memberId);
        } else if (instanceId != null && !unknown) {
            ConsumerGroups.checkInstance(old, memberId, instanceId);
        }
        Membership profile = new Membership(
                instanceId,
                wants.rackId(),
                join.clientId(),
                join.clientHost(),
                new TreeSet<>(wants.topics()),
                "",
                request.rebalanceTimeoutMs() < 0 ? request.sessionTimeoutMs() : request.rebalanceTimeoutMs(),
                null,
                new ClassicSide(request.sessionTimeoutMs(), List.copyOf(protocols)));
        boolean narrowed = rules.update(draft, memberId, profile, null, out.nowMs);
        // in a group that goes back to the classic protocol with this, a member makes the next assignment
        if (draft.group().isAssigned() || !groups.becomesClassic(draft.group())) {
            rules.assign(draft, out.nowMs);
            rules.reconcile(draft, memberId, narrowed, new EmbeddedProtocol(rules.image()).owned(wants));
        }
        if (!groups.hasRoom(draft, old != null || group.member(memberId) != null)) {
            throw ConsumerGroups.noRoom();
        }
        if (old != null && unknown) {
            groups.forgetTimers(group, old);
        }
        Seat<Membership, Uuid> seat = draft.group().member(memberId);
        deadlines.cancel(ConsumerGroups.key(group, Kind.CLASSIC_JOIN, seat));
        deadlines.set(ConsumerGroups.key(group, Kind.CLASSIC_SYNC, seat), out.nowMs + profile.rebalanceTimeoutMs());
        groups.heard(group, seat, out.nowMs);
        groups.commit(draft, out, "a member joins with the classic protocol");
        return new JoinGroupResponseData()
                .setMemberId(memberId)
                .setGenerationId(seat.holding().epoch())
                .setProtocolType(ClassicGroup.CONSUMER_TYPE)
                .setProtocolName(protocols.get(0).name());
    }

    private static ConsumerProtocolSubscription subscription(List<Protocol> protocols) {
        try {
            return EmbeddedProtocol.subscription(protocols);
        } catch (RuntimeException unreadable) {
            throw new GroupRefusal(Errors.INCONSISTENT_GROUP_PROTOCOL, "");
        }
    }

    /** Whether all classic members, of which the group may be made one day, share one of these. */
    private static boolean common(ConsumerGroup group, String memberId, List<Protocol> protocols) {
        return protocols.stream().anyMatch(offered -> group.members().stream()
                .filter(seat -> seat.isClassic() && !seat.memberId().equals(memberId))
                .allMatch(seat -> seat.profile().classic().protocols().stream()
                        .anyMatch(own -> own.name().equals(offered.name()))));
    }

    private static Seat<Membership, Uuid> seat(
            ConsumerGroup group, String memberId, String instanceId, int generation) {
        Seat<Membership, Uuid> seat = instanceId == null ? group.member(memberId) : group.staticMember(instanceId);
        if (instanceId != null) {
            ConsumerGroups.checkInstance(seat, memberId, instanceId);
        }
        if (seat == null || !seat.isClassic()) {
            throw ConsumerGroups.unknown(memberId);
        }
        if (seat.holding().epoch() != generation) {
            throw new GroupRefusal(Errors.ILLEGAL_GENERATION, "");
        }
        return seat;
    }

    public Outcome sync(long token, ConsumerGroup group, SyncGroupRequestData request, long nowMs) {
        return answer(
                token, group.groupId(), nowMs, out -> sync(group, request, out), error -> new SyncGroupResponseData()
                        .setErrorCode(error));
    }

    private SyncGroupResponseData sync(ConsumerGroup group, SyncGroupRequestData request, Outcome.Builder out) {
        Seat<Membership, Uuid> seat =
                seat(group, request.memberId(), request.groupInstanceId(), request.generationId());
        Protocol protocol = seat.profile().classic().protocols().get(0);
        if (!ClassicGroup.CONSUMER_TYPE.equals(
                        Objects.requireNonNullElse(request.protocolType(), ClassicGroup.CONSUMER_TYPE))
                || !protocol.name().equals(Objects.requireNonNullElse(request.protocolName(), protocol.name()))) {
            throw new GroupRefusal(Errors.INCONSISTENT_GROUP_PROTOCOL, "");
        }
        if (seat.holding().epoch() < group.targetEpoch() && seat.holding().step() != Step.UNREVOKED) {
            mustJoin(group, seat, out.nowMs);
            throw new GroupRefusal(Errors.REBALANCE_IN_PROGRESS, "");
        }
        deadlines.cancel(ConsumerGroups.key(group, Kind.CLASSIC_SYNC, seat));
        groups.heard(group, seat, out.nowMs);
        Map<Uuid, Set<Integer>> assigned = Reconciler.partitions(seat.holding().assigned());
        return new SyncGroupResponseData()
                .setProtocolType(request.protocolType())
                .setProtocolName(request.protocolName())
                .setAssignment(new EmbeddedProtocol(rules.image()).assignment(assigned, protocol.metadata()));
    }

    /** It has one rebalance timeout to come for its next assignment. */
    private void mustJoin(ConsumerGroup group, Seat<Membership, Uuid> seat, long nowMs) {
        deadlines.setIfAbsent(
                ConsumerGroups.key(group, Kind.CLASSIC_JOIN, seat),
                nowMs + seat.profile().rebalanceTimeoutMs());
    }

    public Outcome heartbeat(long token, ConsumerGroup group, HeartbeatRequestData request, long nowMs) {
        return answer(
                token,
                group.groupId(),
                nowMs,
                out -> heartbeat(group, request, out),
                error -> new HeartbeatResponseData().setErrorCode(error));
    }

    private HeartbeatResponseData heartbeat(ConsumerGroup group, HeartbeatRequestData request, Outcome.Builder out) {
        Seat<Membership, Uuid> seat =
                seat(group, request.memberId(), request.groupInstanceId(), request.generationId());
        groups.heard(group, seat, out.nowMs);
        ConsumerDraft draft = new ConsumerDraft(group);
        if (rules.admissionChanged(group)) {
            draft.raise(rules.hash(group));
        }
        rules.assign(draft, out.nowMs); // maybe nobody else is left who would cause it
        if (!groups.hasRoom(draft, true)) {
            draft = new ConsumerDraft(group);
        } else if (!draft.records().isEmpty()) {
            groups.commit(draft, out, "a new assignment is due");
        }
        Holding<Uuid> holding = seat.holding();
        boolean next = holding.epoch() < draft.group().targetEpoch()
                || holding.step() == Step.UNREVOKED
                || (holding.step() == Step.UNRELEASED && !waits(group, seat));
        if (next) {
            mustJoin(group, seat, out.nowMs);
        }
        return new HeartbeatResponseData().setErrorCode((next ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE).code());
    }

    /** Whether others still have something that it shall get: joining now would bring less than all. */
    private static boolean waits(ConsumerGroup group, Seat<Membership, Uuid> seat) {
        return group.target(seat.memberId()).entrySet().stream().anyMatch(topic -> topic.getValue().stream()
                .anyMatch(partition -> group.heldByAnother(seat.memberId(), topic.getKey(), partition)));
    }

    public Outcome leave(long token, ConsumerGroup group, List<MemberIdentity> leaving, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(group.groupId(), nowMs);
        LeaveGroupResponseData reply = new LeaveGroupResponseData();
        Set<String> gone = new HashSet<>();
        for (MemberIdentity who : leaving) {
            Errors error = Errors.NONE;
            try {
                gone.add(leaving(group, who));
            } catch (GroupRefusal refusal) {
                error = refusal.error();
            }
            reply.members()
                    .add(new MemberResponse()
                            .setMemberId(who.memberId())
                            .setGroupInstanceId(who.groupInstanceId())
                            .setErrorCode(error.code()));
        }
        if (!gone.isEmpty()) {
            groups.remove(new ConsumerDraft(group), gone, "members leave", out);
        }
        return out.reply(token, reply).build();
    }

    /** Tools remove members of either protocol so, static ones by their instance id alone. */
    private static String leaving(ConsumerGroup group, MemberIdentity who) {
        if (who.groupInstanceId() == null) {
            if (group.member(who.memberId()) == null) {
                throw ConsumerGroups.unknown(who.memberId());
            }
            return who.memberId();
        }
        Seat<Membership, Uuid> seat = group.staticMember(who.groupInstanceId());
        String expected = who.memberId().isEmpty() && seat != null ? seat.memberId() : who.memberId();
        ConsumerGroups.checkInstance(seat, expected, who.groupInstanceId());
        return seat.memberId();
    }
}
