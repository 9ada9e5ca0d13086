package io.kagami.broker;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.ReplicaState;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.server.NodeHealth;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.LogOptions;
import io.kagami.log.LogStart;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.Disk;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.move.EmbeddedNode;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.status.Notice;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Gives the simulation the package-private members of {@link Broker}. */
public final class BrokerAccess {
    private BrokerAccess() {}

    public static Broker start(
            BrokerConfig config, InstantSource clock, BiConsumer<String, Throwable> fatal, UnaryOperator<Disk> dataDisk)
            throws IOException {
        return Broker.start(config, clock, fatal, dataDisk);
    }

    public static EmbeddedNode.Running startMoveNode(
            Map<String, String> configs, Consumer<String> onFatal, UnaryOperator<Disk> dataDisk) throws IOException {
        return InProcessMover.startNode(configs, onFatal, dataDisk);
    }

    public static RaftCluster cluster(Broker broker) {
        return broker.cluster();
    }

    /** The simulation has no HTTP listener to scrape. */
    public static MeterRegistry metrics(Broker broker) {
        return (MeterRegistry) field(broker, "registry");
    }

    /** The bytes that all mirrors hold of {@code mirror.fetch.in.flight.max.bytes}. No request or metric shows them. */
    public static long fetchBytesInFlight(Broker broker) {
        return ((FlightBudget) field(field(field(broker, "runningMirrors"), "engine"), "budget")).used();
    }

    public static SyncedOffsets syncedOffsets(Broker broker) {
        return (SyncedOffsets) field(field(broker, "runningMirrors"), "states");
    }

    /** What counts towards {@code coordinator.state.max.bytes}. */
    public static long coordinatorBytes(Broker broker) {
        return ((CoordinatorMemory) field(syncedOffsets(broker), "memory")).used();
    }

    public static SavedRanges savedRanges(Broker broker) {
        return ((BrokerPorts) field(field(field(broker, "runningMirrors"), "engine"), "ports")).saved();
    }

    /** What a check and the health route report of the node's share groups. */
    public static List<Notice> shareFindings(Broker broker) {
        return ((NodeHealth.Parts) field(field(broker, "health"), "parts"))
                .services().shares().findings().stream()
                        .map(NodeFinding::notice)
                        .toList();
    }

    public static Optional<LogStart.Progress> logProgress(Broker broker) {
        return ((NodeHealth) field(broker, "health")).logProgress();
    }

    public static LogOptions logOptions(Partition partition) {
        return ((PartitionLog) field(partition, "log")).options();
    }

    /** The receiver of the probe for a follower's append. */
    public static Replica replicaOf(Object mirrorWrites) {
        return (Replica) field(mirrorWrites, "partition");
    }

    public static Repairs repairs(Broker broker) {
        return (Repairs) field(broker, "repairs");
    }

    /** The offset of the follower's last fetch, as its leader knows it. */
    public static long acknowledgedOffset(ReplicaState state, int follower) {
        return (long) field(((Map<?, ?>) field(state, "followers")).get(follower), "endOffset");
    }

    /** @param proposed the broker epochs of the members of an ISR change that awaits its outcome */
    public record Leadership(PartitionId id, PartitionImage image, Map<Integer, Long> proposed) {}

    public static Leadership leadership(ReplicaState state) {
        IsrChange proposed = (IsrChange) field(state, "proposed");
        return new Leadership(
                (PartitionId) field(state, "id"),
                (PartitionImage) field(state, "image"),
                proposed == null ? Map.of() : proposed.members());
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(owner.getClass() + " has no field named " + name, e);
        }
    }

    public static PartitionTable partitions(Broker broker) {
        return broker.partitions();
    }
}
