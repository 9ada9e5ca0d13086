package io.kagami.broker.core.cluster;

import java.util.List;
import java.util.Map;

/**
 * The replicas and the leadership of one partition.
 *
 * @param replicas in order of preference, including those being added and removed; empty until the first broker registers
 * @param leader {@link #NO_LEADER} if the partition is offline
 * @param electedEpoch the leader epoch of the last election; later epoch bumps keep the leader
 * @param partitionEpoch counts all changes, so that a stale ISR change is detected
 * @param elr eligible leader replicas (KIP-966): outside the ISR, but with all committed records
 * @param lastKnownElr replicas that were eligible until they may have lost the end of their log
 * @param offline replicas whose storage has failed
 * @param logEnds what members of {@code lastKnownElr} have reported since the partition lost its leader
 */
public record PartitionImage(
        List<Integer> replicas,
        List<Integer> adding,
        List<Integer> removing,
        int leader,
        int leaderEpoch,
        int electedEpoch,
        int partitionEpoch,
        List<Integer> isr,
        List<Integer> elr,
        List<Integer> lastKnownElr,
        List<Integer> offline,
        Map<Integer, LogEnd> logEnds,
        Mirroring mirroring) {
    public static final int NO_LEADER = -1;

    /** The epoch of a log's last batch, and its end offset. */
    public record LogEnd(int epoch, long offset) {}

    public PartitionImage {
        replicas = List.copyOf(replicas);
        adding = List.copyOf(adding);
        removing = List.copyOf(removing);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        lastKnownElr = List.copyOf(lastKnownElr);
        offline = List.copyOf(offline);
        logEnds = Map.copyOf(logEnds);
    }

    /** A new partition: its replicas are all empty, so all are in sync and the first one leads. */
    public static PartitionImage created(List<Integer> replicas, int leaderEpoch) {
        List<Integer> all = List.copyOf(replicas);
        int leader = all.isEmpty() ? NO_LEADER : all.get(0);
        return new PartitionImage(
                all,
                List.of(),
                List.of(),
                leader,
                leaderEpoch,
                leaderEpoch,
                0,
                all,
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                Mirroring.NONE);
    }

    /** An unassigned partition belongs to the only node there is. */
    public boolean hostedBy(int broker) {
        return replicas.isEmpty() || replicas.contains(broker);
    }

    public boolean ledBy(int broker) {
        return replicas.isEmpty() || leader == broker;
    }

    public boolean reassigning() {
        return !adding.isEmpty() || !removing.isEmpty();
    }

    /** The replicas that remain when the current reassignment completes. */
    public List<Integer> target() {
        return replicas.stream().filter(id -> !removing.contains(id)).toList();
    }

    /** The replication factor before the current reassignment. */
    public int replicationFactor() {
        return replicas.size() - adding.size();
    }

    /** Whether only a comparison of the last known eligible replicas' logs can yield a clean leader. */
    public boolean awaitsLogEnds() {
        return leader == NO_LEADER && elr.isEmpty() && lastKnownElr.size() > 1;
    }

    PartitionImage withLeaderEpoch(int epoch) {
        return new PartitionImage(
                replicas,
                adding,
                removing,
                leader,
                epoch,
                electedEpoch,
                partitionEpoch + 1,
                isr,
                elr,
                lastKnownElr,
                offline,
                logEnds,
                mirroring);
    }

    PartitionImage with(Mirroring changed) {
        return new PartitionImage(
                replicas,
                adding,
                removing,
                leader,
                leaderEpoch,
                electedEpoch,
                partitionEpoch,
                isr,
                elr,
                lastKnownElr,
                offline,
                logEnds,
                changed);
    }
}
