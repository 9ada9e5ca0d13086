package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.protocol.Causes;
import io.kagami.raft.Quorum;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on the death of another node's process before its timeouts expire. Every node watches the leader of the metadata quorum, and every
 * active broker watches the next one by ID. A wrong report costs an election or a short fencing, but no record. Used on the replication loop only.
 */
final class DeadNodes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DeadNodes.class);

    private record Leader(int id, String address) {}

    /** The watch of a target that changes. */
    private static final class Slot<T> {
        private Optional<T> target = Optional.empty();
        private Optional<ProcessWatch> watch = Optional.empty();

        void update(Optional<T> next, Function<T, ProcessWatch> start) {
            if (!next.equals(target)) {
                close();
                target = next;
                watch = next.map(start);
            }
        }

        void close() {
            watch.ifPresent(ProcessWatch::close);
        }
    }

    private final RaftCluster cluster;
    private final ClusterNetwork network;
    private final ObjLongConsumer<Runnable> timer;
    private final Slot<Leader> leader = new Slot<>();
    private final Slot<BrokerFenced> nextBroker = new Slot<>();

    DeadNodes(RaftCluster cluster, ClusterNetwork network, ObjLongConsumer<Runnable> timer) {
        this.cluster = cluster;
        this.network = network;
        this.timer = timer;
    }

    void tick(Quorum quorum, Brokers brokers) {
        boolean follows =
                quorum.leaderId() != cluster.nodeId() && !quorum.leaderAddress().isEmpty();
        leader.update(
                follows ? Optional.of(new Leader(quorum.leaderId(), quorum.leaderAddress())) : Optional.empty(),
                this::watchLeader);
        nextBroker.update(
                successor(brokers, cluster.nodeId()).map(next -> new BrokerFenced(next.id(), next.epoch())),
                this::watchBroker);
    }

    private static Optional<BrokerImage> successor(Brokers brokers, int self) {
        return brokers.active().stream()
                .filter(other -> other.id() != self && brokers.isActive(self))
                .min(Comparator.comparing((BrokerImage other) -> other.id() < self)
                        .thenComparingInt(BrokerImage::id));
    }

    /** The pre-vote protects a leader that the other voters still hear, so this node's own network needs no check. */
    private ProcessWatch watchLeader(Leader watched) {
        return new ProcessWatch(
                () -> network.connectController(watched.address()),
                () -> CompletableFuture.completedFuture(null),
                () -> {
                    LOG.warn("Node {}, which led the metadata quorum, refuses connections", watched.id());
                    cluster.abandonLeader(watched.id());
                },
                timer);
    }

    private ProcessWatch watchBroker(BrokerFenced fencing) {
        return new ProcessWatch(
                () -> network.peers().connect(fencing.broker()), cluster::barrier, () -> fence(fencing), timer);
    }

    private void fence(BrokerFenced fencing) {
        LOG.warn("Fencing node {}: it has closed its connection and refuses new ones", fencing.broker());
        cluster.propose(fencing).whenComplete((image, failure) -> {
            if (failure != null) {
                LOG.info(
                        "Node {} was not fenced, and keeps its session until that expires: {}",
                        fencing.broker(),
                        Causes.of(failure).getMessage());
            }
        });
    }

    @Override
    public void close() {
        leader.close();
        nextBroker.close();
    }
}
