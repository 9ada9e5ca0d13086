package io.kagami.broker.metadata.core;

import java.util.Comparator;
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
 * @param lastRemoved the replicas that most recently left an ISR which stayed at its minimum, until they rejoin it
 * @param lost replicas whose log is missing or an older copy. They do not fetch until a leader has had them discard it.
 * @param logEnds what the replicas have reported since the partition lost its leader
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
        List<Integer> lastRemoved,
        List<Integer> lost,
        Map<Integer, LogEnd> logEnds,
        Mirroring mirroring) {
    public static final int NO_LEADER = -1;

    /** A leader epoch and its first offset in a log. */
    public record EpochStart(int epoch, long offset) {}

    /**
     * The epoch of a log's last batch, and its end offset.
     *
     * @param epochs the log's last epochs, newest first; empty before metadata version 5
     * @param highWatermark the replica's own; 0 before metadata version 5, as is {@code startOffset}
     */
    public record LogEnd(int epoch, long offset, List<EpochStart> epochs, long highWatermark, long startOffset) {
        public static final int EPOCHS_MAX = 8;

        static final Comparator<LogEnd> ORDER =
                Comparator.comparingInt(LogEnd::epoch).thenComparingLong(LogEnd::offset);

        public LogEnd {
            epochs = List.copyOf(epochs);
        }

        public LogEnd(int epoch, long offset) {
            this(epoch, offset, List.of(), 0, 0);
        }

        /** Whether this log has the other one's records and further ones. Records below the listed epochs are taken to match. */
        boolean continues(LogEnd other) {
            if (offset <= other.offset || epoch < other.epoch) {
                return false;
            }
            return other.epoch < 0
                    || epoch == other.epoch
                    || epochs.stream()
                            .filter(start -> start.offset() < other.offset)
                            .findFirst()
                            .map(start -> start.epoch() == other.epoch)
                            .orElse(!epochs.isEmpty());
        }
    }

    public PartitionImage {
        replicas = List.copyOf(replicas);
        adding = List.copyOf(adding);
        removing = List.copyOf(removing);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        lastKnownElr = List.copyOf(lastKnownElr);
        offline = List.copyOf(offline);
        lastRemoved = List.copyOf(lastRemoved);
        lost = List.copyOf(lost);
        logEnds = logEnds.isEmpty() ? Map.of() : Map.copyOf(logEnds);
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

    /** Whether an election would use the replica's log end. */
    public boolean comparesLogOf(int replica, Brokers brokers) {
        if (leader != NO_LEADER) {
            return false;
        }
        return brokers.supports(PastFeature.REPLICA_LOSS)
                ? replicas.size() > 1 && replicas.contains(replica)
                : elr.isEmpty() && lastKnownElr.size() > 1 && lastKnownElr.contains(replica);
    }

    /** Whether the replica's log may grow. */
    public boolean settled(int replica) {
        return mirroring.settled(replica) && !lost.contains(replica);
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
                lastRemoved,
                lost,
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
                lastRemoved,
                lost,
                logEnds,
                changed);
    }
}
