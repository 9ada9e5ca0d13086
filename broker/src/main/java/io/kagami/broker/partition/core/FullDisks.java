package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The disks of the cluster that have reached their free-space floor, and what follows from them for a partition. They may be out of date, so
 * they only decide who writes: no guarantee of replication depends on them.
 */
public record FullDisks(List<Disk> disks) {
    public static final FullDisks NONE = new FullDisks(List.of());

    public static final String REMEDY =
            "Enlarge the disk, or let its topics offload to a working bucket. Otherwise delete topics, or use"
                    + " kafka-delete-records.sh, which also works on mirror topics while a disk is full. Writes and mirroring resume automatically";

    private static final int NAMED_MAX = 5;

    /**
     * One full directory. Nodes exchange this record, so its layout must not change.
     *
     * @param description the directory and its free space, for operators
     * @param exhausted whether its followers have stopped too
     * @param lasting whether it has been full for so long that equally full nodes have reported theirs
     * @param partitions the replicas in it; empty if it has all replicas of the node
     */
    public record Disk(
            int node, String description, boolean exhausted, boolean lasting, Optional<Set<PartitionId>> partitions) {
        boolean has(int replica, PartitionId id) {
            return node == replica && partitions.map(ids -> ids.contains(id)).orElse(true);
        }

        @Override
        public String toString() {
            return "node " + node + ": " + description;
        }
    }

    public boolean isEmpty() {
        return disks.isEmpty();
    }

    public boolean isFull(int replica, PartitionId id) {
        return any(replica, id, disk -> true);
    }

    public boolean isExhausted(int replica, PartitionId id) {
        return any(replica, id, Disk::exhausted);
    }

    private boolean any(int replica, PartitionId id, Predicate<Disk> test) {
        return disks.stream().anyMatch(disk -> disk.has(replica, id) && test.test(disk));
    }

    /**
     * Whether a full disk leaves fewer than the minimum of in-sync replicas with room. The leader then takes no records, so that its followers
     * stay caught up and a failover's markers can still be committed.
     */
    public boolean lacksReplicas(PartitionId id, PartitionImage partition, int minIsr) {
        return !isEmpty()
                && partition.replicas().stream().anyMatch(replica -> isFull(replica, id))
                && partition.isr().stream()
                                .filter(replica -> !isFull(replica, id))
                                .count()
                        < minIsr;
    }

    /** Whether a full disk keeps the partition from taking records now. */
    public boolean blocks(ClusterImage image, PartitionId id) {
        PartitionImage partition = isEmpty() ? null : image.partition(id).orElse(null);
        if (partition == null) {
            return false;
        }
        int minIsr = image.policy(image.topic(id.topicId()).orElseThrow()).minIsr(partition);
        return isFull(partition.leader(), id) || lacksReplicas(id, partition, minIsr);
    }

    /** Whether the ISR cannot reach its minimum without this follower, which may then use more of the space below the floor. */
    public boolean needs(int follower, PartitionId id, PartitionImage partition, int minIsr) {
        return partition.isr().stream()
                        .filter(replica -> replica != follower)
                        .filter(replica -> replica == partition.leader() || !isExhausted(replica, id))
                        .count()
                < minIsr;
    }

    /**
     * The change by which a leader removes the members that a full disk would make the others wait for, as long as the minimum remains. These
     * are a follower that has stopped behind the leader, and the leader itself if it takes no records while enough followers could. The change
     * adds no member, so the high watermark need not know of it before it is applied.
     *
     * @param behind the followers that lack records of the leader
     */
    public Optional<IsrChange> shrinkIsr(
            Brokers brokers, PartitionId id, PartitionImage partition, int minIsr, List<Integer> behind) {
        int leader = partition.leader();
        Set<Integer> successors = filter(partition.isr(), replica -> !isFull(replica, id) && !behind.contains(replica));
        Set<Integer> members = any(leader, id, Disk::lasting) && successors.size() >= minIsr
                ? successors
                : filter(partition.isr(), replica -> !isExhausted(replica, id) || !behind.contains(replica));
        if (members.size() < minIsr || members.size() == partition.isr().size()) {
            return Optional.empty();
        }
        return Optional.of(new IsrChange(
                id,
                partition.partitionEpoch(),
                members.stream().collect(Collectors.toUnmodifiableMap(replica -> replica, brokers::epoch))));
    }

    private static Set<Integer> filter(List<Integer> replicas, IntPredicate test) {
        return replicas.stream().filter(test::test).collect(Collectors.toSet());
    }

    /** Names the disks and the remedy; empty if no disk is full. */
    public Optional<String> describe() {
        if (isEmpty()) {
            return Optional.empty();
        }
        String named = disks.stream().limit(NAMED_MAX).map(Disk::toString).collect(Collectors.joining(", "));
        String others = disks.size() > NAMED_MAX ? " and " + (disks.size() - NAMED_MAX) + " more" : "";
        return Optional.of((disks.size() == 1 ? "full disk on " : "full disks on ") + named + others + ". " + REMEDY);
    }
}
