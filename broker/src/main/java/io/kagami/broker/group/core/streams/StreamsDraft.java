package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.consumer.GroupDraft;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Current;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Epoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Profile;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Target;
import io.kagami.broker.group.core.record.StreamsGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Topology;
import io.kagami.broker.group.core.record.TaskKey;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The draft of a streams group. */
final class StreamsDraft extends GroupDraft<StreamsGroup, StreamsMember, TaskKey> {
    StreamsDraft(StreamsGroup real) {
        super(real, StreamsGroup::copy, null);
    }

    void raise(long topicsHash, int readyTopologyEpoch, int standbyReplicas) {
        write(new Epoch(
                groupId(),
                new StreamsEpoch(
                        new GroupEpoch(group().epoch() + 1, topicsHash), readyTopologyEpoch, standbyReplicas)));
    }

    /** Records that the targets are those of the current epoch. */
    void stamp(long atMs) {
        write(new TargetEpoch(groupId(), new TargetStamp(group().epoch(), atMs)));
    }

    @Override
    protected void profile(String memberId, StreamsMember profile) {
        write(new Profile(groupId(), memberId, profile));
    }

    @Override
    protected void hold(String memberId, Holding<TaskKey> holding) {
        write(new Current(groupId(), memberId, holding));
    }

    @Override
    protected void aim(String memberId, Map<TaskKey, Set<Integer>> tasks) {
        write(new Target(groupId(), memberId, tasks));
    }

    @Override
    protected void end() {
        List.copyOf(group().members()).forEach(seat -> remove(seat.memberId()));
        write(new TargetEpoch(groupId(), null));
        write(new Topology(groupId(), null));
        write(new Epoch(groupId(), null));
    }
}
