package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.MemberProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * A group as it will be when the records written here are in the log. The real one stays as it is until then, and for ever when
 * they cannot be written.
 */
public abstract class GroupDraft<G extends ReconciledGroup<P, K>, P extends MemberProfile, K> {
    private final List<GroupRecord> records = new ArrayList<>();
    private final UnaryOperator<G> copy;
    private final ClassicGroup former;
    private final int epochBefore;
    private G group;
    private boolean copied;

    protected GroupDraft(G real, UnaryOperator<G> copy, ClassicGroup former) {
        this.group = real;
        this.copy = copy;
        this.former = former;
        this.epochBefore = real.epoch();
    }

    /** Null unless the group changes its protocol while it has members. */
    ClassicGroup former() {
        return former;
    }

    /** Epoch of the real group. */
    int epochBefore() {
        return epochBefore;
    }

    /** As it is now; to be read only. */
    public G group() {
        return group;
    }

    public String groupId() {
        return group.groupId();
    }

    List<GroupRecord> records() {
        return records;
    }

    /** @param record may concern the group in its classic form */
    public void write(GroupRecord record) {
        if (!copied) {
            group = copy.apply(group);
            copied = true;
        }
        group.replay(record);
        records.add(record);
    }

    protected abstract void profile(String memberId, P profile);

    protected abstract void hold(String memberId, Holding<K> holding);

    protected abstract void aim(String memberId, Map<K, Set<Integer>> partitions);

    /** Removes everything, the epoch last: a log cut in between still knows the group. */
    protected abstract void end();

    /** The member and all that is known of it. */
    public void remove(String memberId) {
        hold(memberId, null);
        aim(memberId, null);
        profile(memberId, null);
    }

    /** The same person under a new member id. */
    void replace(Seat<P, K> old, String newId) {
        Map<K, Set<Integer>> target = group.target(old.memberId());
        remove(old.memberId());
        profile(newId, old.profile());
        aim(newId, target);
        hold(newId, old.holding().with(0, 0));
    }
}
