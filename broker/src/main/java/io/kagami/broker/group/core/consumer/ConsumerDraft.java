package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Current;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Epoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.OldTopics;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Profile;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Regex;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Target;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetEpoch;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/** The draft of a consumer group. */
final class ConsumerDraft extends GroupDraft<ConsumerGroup, Membership, Uuid> {
    ConsumerDraft(ConsumerGroup real) {
        this(real, null);
    }

    /** @param former the classic group that it was until now */
    ConsumerDraft(ConsumerGroup real, ClassicGroup former) {
        super(real, ConsumerGroup::copy, former);
    }

    /** A new group is in the log from its first member on. */
    void begin() {
        if (!group().isStored()) {
            write(new Epoch(groupId(), new GroupEpoch(group().epoch(), group().topicsHash())));
        }
    }

    void raise(long topicsHash) {
        write(new Epoch(groupId(), new GroupEpoch(group().epoch() + 1, topicsHash)));
    }

    @Override
    protected void profile(String memberId, Membership profile) {
        write(new Profile(groupId(), memberId, profile));
    }

    @Override
    protected void hold(String memberId, Holding<Uuid> holding) {
        write(new Current(groupId(), memberId, holding));
    }

    @Override
    protected void aim(String memberId, Map<Uuid, Set<Integer>> partitions) {
        write(new Target(groupId(), memberId, partitions));
    }

    @Override
    protected void end() {
        List.copyOf(group().members()).forEach(seat -> remove(seat.memberId()));
        write(new TargetEpoch(groupId(), null));
        List.copyOf(group().regexes().keySet()).forEach(regex -> write(new Regex(groupId(), regex, null)));
        if (group().hasOldTopics()) {
            write(new OldTopics(groupId(), false));
        }
        write(new Epoch(groupId(), null));
    }
}
