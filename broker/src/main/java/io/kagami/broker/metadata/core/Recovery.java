package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.PartitionImage.NO_LEADER;

import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incident.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/**
 * Computes the metadata of a cluster that continues with some of its nodes after the quorum is lost. The other nodes are unregistered and
 * lose their replicas. The lost voters may have committed more than this state shows, so every counter skips what they can have handed out.
 */
public final class Recovery {
    /** Clients ignore metadata with a lower leader epoch than they have seen, and old replicas must be fenced. */
    static final int EPOCH_GAP = 100_000;

    static final long PRODUCER_ID_GAP = 1L << 32;

    /** What the survivors have of a partition. */
    public enum Copy {
        /** A survivor is in the ISR or the ELR. */
        COMPLETE,
        /** The survivors' replicas may lack committed records. */
        INCOMPLETE,
        /** No survivor has records of the partition, so it has only what it has offloaded. */
        NONE
    }

    private final ClusterState state;
    private final int self;
    private final Set<Integer> survivors;
    private final Function<PartitionId, Copy> onDisk;

    /**
     * @param survivors include {@code self}
     * @param onDisk the most that this node's directories can have of a partition: none if its log is missing, and not all in an older copy
     */
    public Recovery(ClusterState state, int self, Set<Integer> survivors, Function<PartitionId, Copy> onDisk) {
        this.state = state;
        this.self = self;
        this.survivors = Set.copyOf(survivors);
        this.onDisk = onDisk;
    }

    /** The surviving nodes with the broker role. The recovery needs at least one. */
    public List<Integer> brokers() {
        return state.brokers().all().stream()
                .map(BrokerImage::id)
                .filter(survivors::contains)
                .toList();
    }

    /** The nodes that are unregistered. */
    public List<Integer> removed() {
        return state.brokers().nodes().stream()
                .map(BrokerImage::id)
                .filter(id -> !survivors.contains(id))
                .toList();
    }

    /** Ordered by name. */
    public List<TopicImage> topics() {
        return state.topics().values().stream()
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
    }

    public Copy copy(TopicImage topic, int number) {
        PartitionImage partition = topic.partition(number);
        Copy local =
                partition.replicas().contains(self) ? onDisk.apply(new PartitionId(topic.id(), number)) : Copy.NONE;
        List<Integer> holders = surviving(partition.replicas()).stream()
                .filter(id -> id != self || local != Copy.NONE)
                .filter(id -> !mustEmpty(partition, id))
                .toList();
        if (holders.isEmpty()) {
            return Copy.NONE;
        }
        return eligible(partition).stream()
                        .anyMatch(id -> holders.contains(id) && (id != self || local == Copy.COMPLETE))
                ? Copy.COMPLETE
                : Copy.INCOMPLETE;
    }

    /** A replica in the ISR empties its log only when all replicas do, which loses nothing. */
    private static boolean mustEmpty(PartitionImage partition, int replica) {
        Mirroring.Pending pending = partition.mirroring().pending().get(replica);
        return pending != null
                && pending.truncation().restarts()
                && !partition.isr().contains(replica);
    }

    /**
     * The recovered state.
     *
     * @param index above every index that the lost voters can have reached
     * @param directoryId the new one of this node's metadata directory
     */
    public ClusterState result(long index, Uuid directoryId, long nowMs) {
        Brokers brokers = survivingNodes(index, directoryId);
        List<Integer> hosts = brokers();
        List<TopicImage> topics = new ArrayList<>();
        List<Affected> incomplete = new ArrayList<>();
        List<Affected> emptied = new ArrayList<>();
        int placed = 0;
        for (TopicImage topic : topics()) {
            List<PartitionImage> partitions = new ArrayList<>();
            for (int number = 0; number < topic.partitions(); number++) {
                List<Integer> replicas = surviving(topic.partition(number).replicas());
                PartitionImage moved = restrict(
                        topic.partition(number),
                        replicas.isEmpty() ? List.of(hosts.get(placed++ % hosts.size())) : replicas,
                        brokers.singleNode());
                partitions.add(moved);
                Copy copy = copy(topic, number);
                if (copy == Copy.NONE) {
                    emptied.add(Affected.of(
                            topic,
                            number,
                            moved,
                            state.bucket()
                                    .head(new PartitionId(topic.id(), number))
                                    .offloadedEnd()));
                } else if (copy == Copy.INCOMPLETE) {
                    incomplete.add(Affected.of(topic, number, moved, -1));
                }
            }
            topics.add(topic.withPartitions(partitions));
        }
        Incidents incidents = state.incidents()
                .recovered(
                        index,
                        nowMs,
                        "the metadata quorum was recovered on node " + self + " from index " + state.index()
                                + ", without the nodes " + removed())
                .with(Kind.UNCLEAN_ELECTION, nowMs, "no survivor of the recovery was in sync", incomplete)
                .with(Kind.LOG_LOST, nowMs, "no survivor of the recovery had a replica", emptied);
        // Without its claims, the next round takes the stored points for a copy's, and moves to a new prefix.
        BucketState bucket = state.bucket().isActive()
                ? BucketState.inheriting(state.bucket().target(), state.bucket().heads(), index)
                        .withOnlyCopy(state.bucket().onlyCopy())
                : BucketState.NONE;
        return ClusterState.of(
                        index,
                        state.clusterId(),
                        topics,
                        List.copyOf(state.mirrors().values()),
                        state.brokerConfigs(),
                        state.groupConfigs(),
                        state.subscriptions(),
                        state.security(),
                        brokers,
                        state.nextProducerId()
                                + Math.min(PRODUCER_ID_GAP, (Long.MAX_VALUE - state.nextProducerId()) / 2),
                        state.producerIdsPassed(),
                        state.retired(),
                        incidents,
                        // The lost records may have ended any operation, so none is resumed.
                        OperationTable.EMPTY)
                .with(bucket);
    }

    /**
     * All are fenced. The new broker epoch makes each of them start as after a crash. Only this release can join a recovered quorum, so they
     * have its metadata version.
     */
    private Brokers survivingNodes(long index, Uuid directoryId) {
        Brokers brokers = Brokers.NONE;
        for (BrokerImage node : state.brokers().nodes()) {
            if (survivors.contains(node.id())) {
                Registration old = node.registration();
                Registration upgraded = new Registration(
                        old.id(),
                        old.id() == self ? directoryId : old.directoryId(),
                        old.broker(),
                        old.endpoints(),
                        old.rack(),
                        old.minIsr(),
                        old.uncleanElection(),
                        Registration.VERSION);
                brokers = brokers.with(new BrokerImage(upgraded, index, true).withStamps(node.stamps()));
            }
        }
        return brokers;
    }

    /**
     * A single node leads at once. Otherwise the ordinary election compares the survivors' logs when they have started, because the ISR in
     * this state may be out of date. Reassignments end, and pending truncations stay.
     */
    private PartitionImage restrict(PartitionImage before, List<Integer> replicas, boolean singleNode) {
        List<Integer> trusted = eligible(before).isEmpty() ? surviving(before.lastKnownElr()) : eligible(before);
        boolean sole = replicas.size() == 1;
        List<Integer> dropped =
                before.replicas().stream().filter(id -> !replicas.contains(id)).toList();
        int leaderEpoch = skip(before.leaderEpoch());
        return new PartitionImage(
                replicas,
                List.of(),
                List.of(),
                singleNode ? replicas.get(0) : NO_LEADER,
                leaderEpoch,
                leaderEpoch,
                skip(before.partitionEpoch()),
                singleNode ? replicas : List.of(),
                List.of(),
                singleNode ? List.of() : sole ? replicas : trusted,
                List.of(),
                List.of(),
                sole ? List.of() : surviving(before.lost()),
                Map.of(),
                before.mirroring().without(dropped).withPointDue(false));
    }

    /** The survivors that have all committed records. */
    private List<Integer> eligible(PartitionImage partition) {
        return surviving(partition.replicas()).stream()
                .filter(id -> partition.isr().contains(id) || partition.elr().contains(id))
                .toList();
    }

    private List<Integer> surviving(List<Integer> ids) {
        return ids.stream().filter(survivors::contains).toList();
    }

    /** A mirror adopts the epochs of its source, which can be close to the limit. */
    static int skip(int epoch) {
        return epoch + Math.min(EPOCH_GAP, (Integer.MAX_VALUE - epoch) / 2);
    }
}
