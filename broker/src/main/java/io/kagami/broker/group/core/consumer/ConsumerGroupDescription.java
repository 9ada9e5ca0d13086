package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;

/** A consumer group as ConsumerGroupDescribe shows it. */
public final class ConsumerGroupDescription {
    private static final byte CLASSIC = 0;
    private static final byte CONSUMER = 1;

    private final ConsumerRules rules;

    public ConsumerGroupDescription(ConsumerRules rules) {
        this.rules = rules;
    }

    public DescribedGroup of(ConsumerGroup group) {
        DescribedGroup described = new DescribedGroup()
                .setGroupId(group.groupId())
                .setGroupState(group.state())
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(
                        group.assignor(rules.limits().assignors().get(0).kafkaName()));
        group.members().forEach(seat -> described.members().add(member(group, seat)));
        return described;
    }

    private Member member(ConsumerGroup group, Seat<Membership, Uuid> seat) {
        Map<Uuid, Set<Integer>> has = new TreeMap<>();
        for (Map<Uuid, Map<Integer, Integer>> part :
                List.of(seat.holding().assigned(), seat.holding().revoking())) {
            part.forEach((topic, partitions) ->
                    has.computeIfAbsent(topic, t -> new TreeSet<>()).addAll(partitions.keySet()));
        }
        return new Member()
                .setMemberId(seat.memberId())
                .setInstanceId(seat.profile().instanceId())
                .setRackId(seat.profile().rackId())
                .setMemberEpoch(seat.holding().epoch())
                .setClientId(seat.profile().clientId())
                .setClientHost(seat.profile().clientHost())
                .setSubscribedTopicNames(new ArrayList<>(seat.profile().topics()))
                .setSubscribedTopicRegex(seat.profile().regex())
                .setAssignment(assignment(has))
                .setTargetAssignment(assignment(group.target(seat.memberId())))
                .setMemberType(seat.isClassic() ? CLASSIC : CONSUMER);
    }

    /** Topics that are gone have no name and are left out. */
    private Assignment assignment(Map<Uuid, Set<Integer>> partitions) {
        List<TopicPartitions> topics = new ArrayList<>();
        partitions.forEach((id, numbers) -> {
            Optional<TopicImage> topic = rules.image().topic(id);
            topic.ifPresent(found -> topics.add(new TopicPartitions()
                    .setTopicId(id)
                    .setTopicName(found.name())
                    .setPartitions(new ArrayList<>(numbers))));
        });
        return new Assignment().setTopicPartitions(topics);
    }
}
