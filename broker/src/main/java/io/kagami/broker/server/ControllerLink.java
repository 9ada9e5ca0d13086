package io.kagami.broker.server;

import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.QuorumLink;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.StoreFault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the metadata log to the controller listeners of the other nodes, and says what a starting node waits for. */
public final class ControllerLink implements QuorumLink {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerLink.class);
    private static final long FIRST_LOGIN_CHECK_SECONDS = 3;
    private static final long FIRST_WARNING_SECONDS = 5;
    private static final long WARN_EVERY_SECONDS = 30;

    private final ClusterConfig config;
    private final boolean metadataLost;
    private final ClusterNetwork network;
    private final Consumer<String> onClusterId;
    private final Consumer<String> onStatus;
    private String clusterId;
    private CompletableFuture<Void> holderProbe;
    private volatile Optional<String> ownLoginFault = Optional.empty();
    private long loginCheckDueNanos = Platform.nanoTime() + TimeUnit.SECONDS.toNanos(FIRST_LOGIN_CHECK_SECONDS);
    private long warningDueNanos = Platform.nanoTime() + TimeUnit.SECONDS.toNanos(FIRST_WARNING_SECONDS);

    /** @param metadataLost whether the node has logs but no metadata, so that it must not found a cluster */
    public ControllerLink(
            ClusterConfig config,
            boolean metadataLost,
            ClusterNetwork network,
            Consumer<String> onClusterId,
            Consumer<String> onStatus) {
        this.config = config;
        this.metadataLost = metadataLost;
        this.network = network;
        this.onClusterId = onClusterId;
        this.onStatus = onStatus;
    }

    @Override
    public RaftConfig config(int nodeId, UUID directoryId) {
        RaftConfig configured = configured(new Node(nodeId, directoryId, network.controllerAddress()))
                .withTimeouts(config.quorumTimeouts());
        return metadataLost ? configured.withoutFounding() : configured;
    }

    private RaftConfig configured(Node self) {
        if (!config.voters().isEmpty()) {
            return RaftConfig.founding(self, config.voters());
        }
        return config.standalone()
                ? RaftConfig.single(self)
                : RaftConfig.joining(self, config.bootstrapServers()).withVoterRole(config.controller());
    }

    @Override
    public void send(String address, byte[] message) {
        network.channel().send(address, Kind.RAFT, message);
    }

    @Override
    public void connect(String knownClusterId, Consumer<byte[]> receiver) {
        clusterId = knownClusterId;
        onClusterId.accept(knownClusterId);
        network.channel().receive(Kind.RAFT, receiver);
    }

    @Override
    public void onWaiting(Quorum quorum) {
        if (quorum.voters().size() > 1) {
            requireListener(network);
        }
        requireOwnCluster();
        List<String> reasons = new ArrayList<>(network.channel().problems());
        if (!quorum.problem().isEmpty()) {
            reasons.add(0, quorum.problem());
        }
        checkOwnLogin();
        ownLoginFault.ifPresent(fault -> reasons.add(
                0,
                "The quorum may be healthy but unable to respond to this node, because a connection"
                        + " to this node's own controller listener fails: " + fault
                        + ". Correct that first. As this node sees it:"));
        if (metadataLost && quorum.voters().isEmpty()) {
            reasons.add(
                    "This node has logs but no metadata, so it only rejoins its cluster and never founds one. If no"
                            + " voter has its metadata directory any more, restore one from a backup and run kagami storage recover"
                            + " on that node, or empty the data directories of all nodes to start a new cluster, which loses all records.");
        }
        onStatus(("waiting for the controller quorum. " + String.join(" ", reasons)).strip());
    }

    private void checkOwnLogin() {
        if (Platform.nanoTime() - loginCheckDueNanos >= 0) {
            loginCheckDueNanos = Platform.nanoTime() + TimeUnit.SECONDS.toNanos(WARN_EVERY_SECONDS);
            network.checkOwnLogin().thenAccept(fault -> ownLoginFault = fault);
        }
    }

    /** A duplicate that only waited would take over the ID if its holder were restarted meanwhile, so it fails once the holder responds. */
    @Override
    public void onIdInUse(Registration holder, Registration self) {
        onStatus("waiting for the session of another node with node.id " + self.id()
                + " to expire. Unless this node replaces that one, stop it and give it an unused node.id.");
        if (!Collections.disjoint(holder.endpoints().values(), self.endpoints().values())) {
            // The probe could reach this process.
            return;
        }
        if (holderProbe == null || holderProbe.isCompletedExceptionally()) {
            holderProbe = network.peers()
                    .connect(holder.id())
                    .thenAccept(Connection::close)
                    .toCompletableFuture();
        }
        if (holderProbe.isDone() && !holderProbe.isCompletedExceptionally()) {
            throw new StoreFault(Registration.idInUse(self.id()));
        }
    }

    @Override
    public void onStatus(String status) {
        onStatus.accept(status);
        if (Platform.nanoTime() - warningDueNanos >= 0) {
            warningDueNanos = Platform.nanoTime() + TimeUnit.SECONDS.toNanos(WARN_EVERY_SECONDS);
            LOG.warn("This node is {}", status);
        }
    }

    static void requireListener(ClusterNetwork network) {
        if (network.controllerAddress().isEmpty()) {
            throw new ConfigFault(
                    "This node belongs to a cluster of several nodes, but has no open controller listener."
                            + " Set controller.listener.names and listeners, and see the warnings above.");
        }
    }

    /** One misconfigured peer must not stop a node, so a founder gives up only when a majority of the voters is of another cluster. */
    private void requireOwnCluster() {
        List<String> contacts = config.voters().isEmpty()
                ? config.bootstrapServers()
                : List.copyOf(config.voters().values());
        List<String> foreign = contacts.stream()
                .map(network.channel()::foreignCluster)
                .flatMap(Optional::stream)
                .toList();
        if (foreign.size() > contacts.size() / 2) {
            throw new StoreFault("This node has the cluster id " + clusterId + ", but the controllers at "
                    + String.join(",", contacts) + " belong to the cluster " + foreign.get(0)
                    + ". Correct cluster.id, the quorum's addresses or the data directories.");
        }
    }
}
