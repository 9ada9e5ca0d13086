package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord.ClusterIdSet;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.Quorum;
import io.kagami.raft.StoreFault;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blocking steps by which a starting node finds its cluster and registers. They wait for the quorum without a limit, and touch no log. */
final class ClusterJoin {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterJoin.class);
    private static final long POLL_MS = 200;
    /** A quorum that cannot replace the voter now does so later, and must not keep the node from serving. */
    private static final long REPLACEMENT_WAIT_MS = 15_000;

    private static final Set<Errors> RETRIED =
            Set.of(Errors.NOT_CONTROLLER, Errors.REQUEST_TIMED_OUT, Errors.THROTTLING_QUOTA_EXCEEDED);

    private final RaftCluster cluster;
    private final QuorumLink link;

    ClusterJoin(RaftCluster cluster, QuorumLink link) {
        this.cluster = cluster;
        this.link = link;
    }

    /** Catches up with the metadata log, and names the cluster if it is new. Returns the cluster id. */
    String settleClusterId(Path directory, String inFile, String configured) {
        if (!cluster.quorum().leading()) {
            await(cluster::barrier);
        }
        if (cluster.image().clusterId() == null) {
            if (inFile != null) {
                throw new StoreFault(
                        directory + " has a meta.properties of cluster " + inFile
                                + " but its metadata log is empty. If this node was the only voter, restore"
                                + " the whole directory from a backup. If the cluster has other voters,"
                                + " empty the directory and name them in controller.quorum.bootstrap.servers."
                                + " To create a new cluster, empty this directory and the data directories, which loses all records.");
            }
            name(
                    configured != null
                            ? configured
                            : Platform.current().randomUuid().toString());
        }
        String inLog = cluster.image().clusterId();
        requireSameCluster(directory, inLog, configured, "the metadata log");
        requireSameCluster(directory, inLog, inFile, "the metadata log");
        return inLog;
    }

    private void name(String clusterId) {
        try {
            await(() -> cluster.propose(new ClusterIdSet(clusterId)));
            LOG.atInfo().addKeyValue("clusterId", clusterId).log("Initialized a new cluster");
        } catch (Refused e) {
            // Another founder was first.
            if (cluster.image().clusterId() == null) {
                throw e;
            }
        }
    }

    static void requireSameCluster(Path directory, String known, String other, String where) {
        if (known != null && other != null && !known.equals(other)) {
            throw new StoreFault(directory + " belongs to the cluster " + known + " (" + where + "), not to " + other
                    + ". Correct cluster.id or metadata.log.dir.");
        }
    }

    /**
     * Returns the new broker epoch, once no registered node is older than the previous release. The rest of the program relies on that.
     *
     * @param patienceMs how long the session of a stopped process may last under one controller
     */
    long register(Registration node, long cleanEpoch, long patienceMs) {
        refuseRunningOldNodes(node, patienceMs);
        awaitSessions(
                () -> inAnotherDirectory(node).stream().toList(),
                patienceMs,
                holders -> link.onIdInUse(holders.getFirst().registration(), node));
        Optional<BrokerImage> predecessor = inAnotherDirectory(node);
        try {
            long epoch = await(() -> cluster.propose(new BrokerRegistered(node, cleanEpoch)))
                    .brokers()
                    .epoch(node.id());
            predecessor.ifPresent(replaced -> LOG.warn(
                    "Node {} last ran with the directory ID {}. This node replaces it",
                    node.id(),
                    replaced.registration().directoryId()));
            awaitReplacement(node);
            awaitUpgrades(node);
            return epoch;
        } catch (Refused e) {
            throw new StoreFault(e.getMessage(), e);
        }
    }

    /**
     * Waits until these nodes are fenced, and returns those that have kept their sessions. Each new controller starts the sessions again, and none
     * expires without a controller.
     */
    private List<BrokerImage> awaitSessions(
            Supplier<List<BrokerImage>> nodes, long patienceMs, Consumer<List<BrokerImage>> onWaiting) {
        long deadline = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMs);
        long term = cluster.quorum().term();
        while (true) {
            List<BrokerImage> unfenced =
                    nodes.get().stream().filter(each -> !each.fenced()).toList();
            Quorum quorum = cluster.quorum();
            if (quorum.leaderId() < 0 || quorum.term() != term) {
                term = quorum.term();
                deadline = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMs);
            }
            if (unfenced.isEmpty() || Platform.nanoTime() - deadline >= 0) {
                return unfenced;
            }
            if (quorum.leaderId() < 0) {
                link.onWaiting(quorum);
            } else {
                onWaiting.accept(unfenced);
            }
            pause();
        }
    }

    /**
     * The last nodes of a stopped cluster had no quorum to be fenced by, so only a session that lasts shows a running node. This node has neither
     * registered nor opened a log yet, so its former release can start again.
     */
    private void refuseRunningOldNodes(Registration node, long patienceMs) {
        List<BrokerImage> running = awaitSessions(
                () -> tooOldFor(node),
                patienceMs,
                unfenced -> link.onStatus("checking that " + named(unfenced) + " stopped"));
        if (!running.isEmpty()) {
            throw new StoreFault("This node cannot join, because " + named(running) + " running a release before "
                    + Registration.PREVIOUS_RELEASE
                    + ". Stop all nodes, upgrade them and start them. To upgrade one node at a time, first go to "
                    + Registration.PREVIOUS_RELEASE
                    + ". This node has not converted its data.");
        }
    }

    /** A dead node that has replicas cannot be unregistered, but an empty one can take its place. */
    private void awaitUpgrades(Registration node) {
        for (List<BrokerImage> old = tooOldFor(node); !old.isEmpty(); old = tooOldFor(node)) {
            link.onStatus(
                    "waiting for all nodes to start with this release, because " + named(old)
                            + " registered with one before "
                            + Registration.PREVIOUS_RELEASE
                            + ". For a node that is lost, start one with its node.id and empty directories, which you can unregister afterwards.");
            pause();
        }
    }

    private List<BrokerImage> tooOldFor(Registration node) {
        return cluster.image().brokers().tooOldFor(node.version()).stream()
                .filter(other -> other.id() != node.id())
                .toList();
    }

    private static String named(List<BrokerImage> nodes) {
        return nodes.size() == 1
                ? "node " + nodes.getFirst().id() + " is"
                : "the nodes " + nodes.stream().map(BrokerImage::id).toList() + " are";
    }

    private void pause() {
        if (cluster.failed() || Thread.currentThread().isInterrupted()) {
            throw new IllegalStateException("The start has ended while it waited for other nodes");
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }

    /** An operator who sees this node ready may stop the next one, so it first takes over its former voter's place. */
    private void awaitReplacement(Registration node) {
        UUID directoryId = Uuids.toJava(node.directoryId());
        long deadline = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REPLACEMENT_WAIT_MS);
        boolean controller = link.config(node.id(), directoryId).voterRole();
        while (controller && awaitsSeat(node.id()) && !cluster.failed() && Platform.nanoTime() - deadline < 0) {
            link.onStatus("replacing the voter of this node's former metadata directory");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
    }

    private boolean awaitsSeat(int id) {
        Quorum quorum = cluster.quorum();
        return !quorum.voter()
                && Stream.concat(quorum.voters().stream(), quorum.learners().stream())
                        .anyMatch(member -> member.node().id() == id);
    }

    private Optional<BrokerImage> inAnotherDirectory(Registration node) {
        return cluster.image()
                .brokers()
                .node(node.id())
                .filter(other -> !other.registration().directoryId().equals(node.directoryId()));
    }

    /** Repeats the proposal until it has an outcome. */
    private ClusterImage await(Supplier<CompletionStage<ClusterImage>> proposal) {
        CompletableFuture<ClusterImage> outcome = proposal.get().toCompletableFuture();
        while (true) {
            try {
                return outcome.get(POLL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (!cluster.quorum().leading()) {
                    link.onWaiting(cluster.quorum());
                }
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof Refused refused)) {
                    throw new IllegalStateException("A metadata change failed", e.getCause());
                }
                if (cluster.failed() || !RETRIED.contains(Errors.forCode(refused.errorCode()))) {
                    throw refused;
                }
                outcome = proposal.get().toCompletableFuture();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("Interrupted while waiting for the quorum", e);
            }
        }
    }
}
