package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.EmbeddedProtocol;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Member;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.ClassicSide;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Epoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Profile;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.group.core.record.GroupRecord.Generation;
import io.kagami.broker.group.core.record.GroupRecord.Metadata;
import io.kagami.broker.group.core.record.GroupRecord.StoredMember;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.Errors;

/**
 * Turns a group with members from one protocol to the other, so that its members can be restarted one by one (KIP-848). It becomes a consumer
 * group with the first member that speaks the consumer protocol, and a classic one when the last of them has gone.
 */
public final class Migration {
    private final ConsumerRules rules;
    private final GroupLimits classicLimits;

    public Migration(ConsumerRules rules, GroupLimits classicLimits) {
        this.rules = rules;
        this.classicLimits = classicLimits;
    }

    /**
     * The classic group as a consumer group, with everybody where it is.
     *
     * @throws GroupRefusal GROUP_ID_NOT_FOUND when it must, or can, stay what it is
     */
    ConsumerDraft toConsumer(ClassicGroup group) {
        String groupId = group.groupId();
        if (!rules.limits().migration().toConsumer()
                || !ClassicGroup.CONSUMER_TYPE.equals(group.protocolType())
                || group.members().size() > rules.limits().membersMax()) {
            throw stays(groupId, "group.consumer.migration.policy, its protocol type or its size does not allow it");
        }
        ConsumerDraft draft = new ConsumerDraft(new ConsumerGroup(groupId), group);
        draft.write(new Metadata(groupId, null));
        int epoch = Math.max(group.generation(), 1);
        EmbeddedProtocol embedded = new EmbeddedProtocol(rules.image());
        for (Member member : group.members()) {
            try {
                Map<Uuid, Set<Integer>> assigned = embedded.assigned(member.assignment());
                ConsumerProtocolSubscription wants = EmbeddedProtocol.subscription(member.protocols());
                draft.write(new Profile(
                        groupId,
                        member.id(),
                        new Membership(
                                member.instanceId(),
                                wants.rackId(),
                                member.clientId(),
                                member.clientHost(),
                                new TreeSet<>(wants.topics()),
                                "",
                                member.rebalanceTimeoutMs(),
                                null,
                                new ClassicSide(member.sessionTimeoutMs(), member.protocols()))));
                draft.aim(member.id(), assigned);
                draft.hold(member.id(), new Holding<>(epoch, epoch, Step.STABLE, since(epoch, assigned), Map.of()));
            } catch (RuntimeException unreadable) {
                throw stays(
                        groupId, "what its members tell each other can not be taken over: " + unreadable.getMessage());
            }
        }
        draft.write(new TargetEpoch(groupId, new TargetStamp(epoch, 0)));
        draft.write(new Epoch(
                groupId,
                new GroupEpoch(
                        epoch,
                        group.withheld()
                                ? ConsumerGroup.WITHHELD
                                : rules.hash(draft.group().topics()))));
        return draft;
    }

    private static GroupRefusal stays(String groupId, String why) {
        return new GroupRefusal(
                Errors.GROUP_ID_NOT_FOUND,
                "Group " + Printable.of(groupId) + " is a classic group with members and stays one: " + why + ".");
    }

    private static Map<Uuid, Map<Integer, Integer>> since(int epoch, Map<Uuid, Set<Integer>> partitions) {
        Map<Uuid, Map<Integer, Integer>> held = new TreeMap<>();
        partitions.forEach((topic, numbers) -> numbers.forEach(
                number -> held.computeIfAbsent(topic, t -> new TreeMap<>()).put(number, epoch)));
        return held;
    }

    /** Whether nobody needs the consumer protocol any more. */
    boolean mayBecomeClassic(ConsumerGroup group) {
        return !group.members().isEmpty()
                && group.members().stream().allMatch(Seat::isClassic)
                && group.members().size() <= classicLimits.membersMax()
                && rules.limits().migration().toClassic();
    }

    /**
     * The same members as a classic group. It needs a rebalance then, unless everybody has what it shall have. Until they come to it, they may
     * commit in the generation that they know.
     */
    void toClassic(ConsumerDraft draft, long nowMs) {
        ConsumerGroup group = draft.group();
        EmbeddedProtocol embedded = new EmbeddedProtocol(rules.image());
        List<Member> members = new ArrayList<>();
        for (Seat<Membership, Uuid> seat : group.members()) {
            Membership profile = seat.profile();
            members.add(new Member(
                    seat.memberId(),
                    profile.instanceId(),
                    profile.clientId(),
                    profile.clientHost(),
                    profile.classic().sessionTimeoutMs(),
                    profile.rebalanceTimeoutMs(),
                    profile.classic().protocols()));
        }
        String protocol = ClassicGroup.chooseProtocol(members);
        List<StoredMember> stored = members.stream()
                .map(member -> member.stored(
                        protocol, embedded.assignment(group.target(member.id()), member.metadata(protocol))))
                .toList();
        Generation generation = new Generation(
                ClassicGroup.CONSUMER_TYPE,
                group.members().stream()
                        .mapToInt(seat -> seat.holding().epoch())
                        .filter(epoch -> epoch > 0)
                        .max()
                        .orElse(draft.epochBefore()),
                protocol,
                members.get(0).id(),
                nowMs,
                stored);
        draft.end();
        draft.write(new Metadata(group.groupId(), generation));
    }
}
