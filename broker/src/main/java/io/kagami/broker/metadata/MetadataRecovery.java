package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Recovery;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.Node;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Succession;
import io.kagami.raft.disk.FileDisk;
import io.kagami.raft.disk.ReadOnlyDisk;
import io.kagami.raft.disk.ReservedDisk;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.QuorumRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;

/** The metadata directory of a stopped node whose quorum is lost. It stays locked until this is closed, and only {@link #commit} changes it. */
public final class MetadataRecovery implements AutoCloseable {
    private final Path directory;
    private final FileDisk locked;
    private final QuorumRecovery log;
    private final ClusterState state;

    private MetadataRecovery(Path directory, FileDisk locked, int nodeId, String clusterIdOrNull) {
        this.directory = directory;
        this.locked = locked;
        this.log = new QuorumRecovery(new FileRaftStore(new ReadOnlyDisk(directory)));
        if (!log.hasLog()) {
            throw new StoreFault("Node " + nodeId + " is an observer of the metadata quorum, and stores no metadata."
                    + " Run the recovery on a surviving voter, and name this node with --survivors " + nodeId + ".");
        }
        FileRaftStore.owner(directory)
                .ifPresent(owner -> IdentityFile.requireOwner(directory, Integer.toString(owner.id()), nodeId));
        ClusterMachine machine = new ClusterMachine((session, number, before, applied) -> {}, Runnable::run);
        log.replay(machine);
        this.state = machine.latest();
        ClusterJoin.requireSameCluster(directory, state.clusterId(), clusterIdOrNull, "the metadata log");
    }

    /**
     * @throws StoreFault if the directory has no usable metadata log of this node
     * @throws IOException if the node is running
     */
    public static MetadataRecovery open(Path directory, int nodeId, String clusterIdOrNull) throws IOException {
        if (!FileRaftStore.belongsToGroup(directory)) {
            throw new StoreFault(directory + " has no metadata log. Correct metadata.log.dir, or run the recovery on"
                    + " a voter that still has its metadata.");
        }
        FileDisk locked = FileDisk.open(directory);
        try {
            return new MetadataRecovery(directory, locked, nodeId, clusterIdOrNull);
        } catch (RuntimeException e) {
            locked.close();
            throw e;
        }
    }

    /**
     * Founds a quorum of one voter in an empty directory. It is of a new lineage, so no node of another quorum takes it for its successor.
     *
     * @param state builds the first snapshot for an index far above {@code lastIndex}, and for the id of the directory
     */
    public static void found(
            Path directory, int nodeId, String address, long lastIndex, BiFunction<Long, Uuid, ClusterState> state) {
        Node node = new Node(nodeId, Uuids.toJava(Platform.current().randomUuid()), address);
        Membership founders = Succession.founders(
                Membership.founders(List.of(node)),
                lastIndex,
                node,
                node.directoryId().getLeastSignificantBits(),
                List.of());
        Uuid directoryId = Uuids.toKafka(founders.voters().get(0).node().directoryId());
        ClusterState first = state.apply(founders.index(), directoryId);
        try (FileRaftStore store = FileRaftStore.open(directory)) {
            new QuorumRecovery(store).commit(founders, ClusterSnapshot.encode(first));
        }
        IdentityFile.write(directory, nodeId, new IdentityFile.Identity(directoryId, first.clusterId()));
    }

    public QuorumRecovery log() {
        return log;
    }

    /** The metadata after the last entry of the log. */
    public ClusterState state() {
        return state;
    }

    /**
     * The founders of the recovered quorum; after an interruption, those of the first attempt.
     *
     * @param others the ids of the further survivors
     * @throws StoreFault if one of them is not registered
     */
    public Membership founders(Set<Integer> others) {
        return log.founders(
                others.stream().sorted().map(this::registered).toList(),
                Platform.current().randomUuid().getLeastSignificantBits());
    }

    private Node registered(int id) {
        Uuid directoryId = state.brokers()
                .node(id)
                .orElseThrow(() -> new StoreFault("Node " + id + " is not registered in this node's metadata, whose"
                        + " nodes are "
                        + state.brokers().nodes().stream().map(BrokerImage::id).toList() + ". Correct --survivors."))
                .registration()
                .directoryId();
        return new Node(id, Uuids.toJava(directoryId), "");
    }

    /** The ids of this node and the further survivors. */
    public static SortedSet<Integer> survivors(Membership founders) {
        return new TreeSet<>(founders.members().map(Member::node).map(Node::id).toList());
    }

    /** The next start writes the new directory id into {@code meta.properties}. */
    public void commit(Membership founders, Recovery recovery, long nowMs) throws IOException {
        UUID id = founders.voters().get(0).node().directoryId();
        byte[] snapshot = ClusterSnapshot.encode(recovery.result(founders.index(), Uuids.toKafka(id), nowMs));
        try (FileRaftStore store = new FileRaftStore(
                new ReservedDisk(locked, () -> directory.toFile().getUsableSpace()))) {
            new QuorumRecovery(store).commit(founders, snapshot);
        }
    }

    @Override
    public void close() throws IOException {
        locked.close();
    }
}
