package io.kagami.mirror.status;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;

/**
 * A group offset that is committed only if the partition is still in the action for which it was chosen. A late commit thus cannot undo the rewind that
 * precedes a truncation.
 *
 * @param action from the {@link PartitionStatus} that the offset was clamped to
 * @param expected the group's current offset, or -1 for none
 * @param original the offset before clamping, with its leader epoch and metadata
 * @param evenIfSubscribed whether it also applies while a live member subscribes to the topic
 */
public record FencedOffset(
        MirrorPartition partition,
        long action,
        long expected,
        long offset,
        GroupPosition original,
        boolean evenIfSubscribed) {
    /** The partition as consumer groups identify it. */
    public PartitionName at() {
        return new PartitionName(partition.topic(), partition.partition());
    }

    /** The offsets that a group may have in this log. */
    public static GroupRules.Log range(Position log) {
        return new GroupRules.Log(log.startOffset(), log.highWatermark(), log.leaderEpoch());
    }
}
