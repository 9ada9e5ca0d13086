package io.kagami.mirror.ports;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Consumer groups of this cluster. Any thread, nothing blocks. */
public interface LocalGroups {

    /**
     * @param subscribed the requested topics that a live member subscribes to; none while the group waits for its admission
     * @param offsets what is committed for the requested partitions
     * @param beforeStop the pushed partitions whose offset was committed before they became writable; only {@link #standings} fills it
     * @param type null if the group does not exist. A node of format 8 sends none, so that only an offset shows it.
     */
    record Standing(
            Set<String> subscribed,
            Map<PartitionName, GroupPosition> offsets,
            Set<PartitionName> beforeStop,
            GroupPosition.Type type) {
        public static final Standing NONE = new Standing(Set.of(), Map.of());

        public Standing {
            offsets = GroupPosition.pack(offsets);
            type = offsets.isEmpty() ? type : offsets.values().iterator().next().type();
        }

        public Standing(Set<String> subscribed, Map<PartitionName, GroupPosition> offsets) {
            this(subscribed, offsets, Set.of(), null);
        }

        /** False without offsets. */
        public boolean isShare() {
            return !offsets.isEmpty() && type == GroupPosition.Type.SHARE;
        }

        /** Whether the group cannot take the position, because it is of another type. */
        public boolean conflictsWith(GroupPosition position) {
            return type != null && type != position.type();
        }

        /** Returns -1 if nothing is committed. */
        public long offset(PartitionName at) {
            GroupPosition committed = offsets.get(at);
            return committed == null ? -1 : committed.offset();
        }
    }

    /** @param from offset before */
    record Rewound(String group, long from) {}

    CompletionStage<Standing> standing(String group, Collection<PartitionName> partitions);

    /** Every group that has an offset for one of the topics, or subscribes to one. */
    CompletionStage<Map<String, Standing>> standings(Set<String> topics);

    /**
     * @param from what was committed when it was decided, -1 for nothing
     * @param evenIfSubscribed whether it also applies while a live member subscribes to the topic
     * @param partitionEpoch the partition's leader epoch when it was decided; see {@link #fenceCommits}
     */
    record Change(long from, GroupPosition to, boolean evenIfSubscribed, int partitionEpoch) {

        /** False if a client has committed or subscribed since the change was decided. */
        public boolean appliesTo(Standing group, PartitionName at) {
            return from == group.offset(at)
                    && (evenIfSubscribed || !group.subscribed().contains(at.topic()));
        }
    }

    /** Atomically checks and commits the changes that still apply, and returns their partitions. It fails with POLICY_VIOLATION if a new offset finds no room. */
    CompletionStage<Set<PartitionName>> commit(String group, Map<PartitionName, Change> changes);

    /** As {@link #commit}, but deletes the offsets. The changes have no target. */
    CompletionStage<Set<PartitionName>> delete(String group, Map<PartitionName, Change> changes);

    /** As {@link #delete}, but only for offsets whose retention has passed by Kafka's rules. */
    CompletionStage<Void> expire(String group, Map<PartitionName, Change> changes);

    /**
     * @param cutoffMs the wall clock time of {@code offsets.retention.minutes} ago
     * @param checkIntervalMs {@code offsets.retention.check.interval.ms}
     */
    record Retention(long cutoffMs, long checkIntervalMs) {}

    Retention retention();

    /** Removes all members, so that none can commit before it has joined again and read its offsets. Requires format 11, as does the next. */
    CompletionStage<Void> evict(String group);

    /**
     * Keeps transactions from committing work that began before the group got these offsets. It aborts those that have offsets for the partitions. A
     * consumer that is no member, and may have fetched another offset, must fetch it again.
     */
    CompletionStage<Void> fence(String group, Map<PartitionName, Long> offsets);

    /** Completes when all completed commits are on disk. */
    CompletionStage<Void> flush();

    /** After this, no change that was decided before the call is applied to the partition. */
    CompletionStage<Void> fenceCommits(MirrorPartition partition);

    /** Sets every committed offset of the partition above {@code toOffset} to it, durably, in all groups; which ones. */
    CompletionStage<List<Rewound>> rewind(String topic, int partition, long toOffset, int leaderEpoch);

    /** Committed offsets of all groups for one partition. */
    CompletionStage<Map<String, GroupPosition>> committed(String topic, int partition);

    /**
     * A synced group whose members subscribe to a forwarded topic.
     *
     * @param idle whether no member has partitions
     * @param topics all that its members subscribe to
     */
    record Arrival(boolean admitted, boolean idle, Set<String> topics) {}

    /** Omits the groups whose coordinator does not respond in time. */
    CompletionStage<Map<String, Arrival>> arrivals(String mirror);

    /** Lets the group's members have partitions, or revokes them. It does nothing unless the group is one of the {@link #arrivals}. */
    CompletionStage<Void> admit(String mirror, String group, boolean admitted);
}
