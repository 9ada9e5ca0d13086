package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerGroupRecord.Current;
import io.kagami.broker.core.group.ConsumerGroupRecord.Epoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.Holding;
import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.broker.core.group.ConsumerGroupRecord.OldTopics;
import io.kagami.broker.core.group.ConsumerGroupRecord.Profile;
import io.kagami.broker.core.group.ConsumerGroupRecord.Regex;
import io.kagami.broker.core.group.ConsumerGroupRecord.Target;
import io.kagami.broker.core.group.ConsumerGroupRecord.TargetEpoch;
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
    void profile(String memberId, Membership profile) {
        write(new Profile(groupId(), memberId, profile));
    }

    @Override
    void hold(String memberId, Holding<Uuid> holding) {
        write(new Current(groupId(), memberId, holding));
    }

    @Override
    void aim(String memberId, Map<Uuid, Set<Integer>> partitions) {
        write(new Target(groupId(), memberId, partitions));
    }

    @Override
    void end() {
        List.copyOf(group().members()).forEach(seat -> remove(seat.memberId()));
        write(new TargetEpoch(groupId(), null));
        List.copyOf(group().regexes().keySet()).forEach(regex -> write(new Regex(groupId(), regex, null)));
        if (group().hasOldTopics()) {
            write(new OldTopics(groupId(), false));
        }
        write(new Epoch(groupId(), null));
    }
}
