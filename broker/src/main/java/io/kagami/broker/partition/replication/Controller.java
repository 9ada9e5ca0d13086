package io.kagami.broker.partition.replication;

import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.partition.core.Balancing;
import io.kagami.broker.partition.core.BrokerSessions;
import io.kagami.broker.partition.core.ReturnedBrokers;
import io.kagami.protocol.Causes;
import io.kagami.raft.Quorum;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The timers of the Raft leader: it fences silent nodes, restores preferred leaders and adds replicas to the internal topics. All other
 * decisions are made by every node when it applies a record. Used on the replication loop only.
 */
final class Controller {
    private static final Logger LOG = LoggerFactory.getLogger(Controller.class);
    private static final long GROW_EVERY_MS = 1_000;
    private static final long REBALANCE_BATCH_MS = 2_000;
    private static final long HEARTBEATS_LEFT = 3;

    private final RaftCluster cluster;
    private final ClusterConfig config;
    private final ReturnedBrokers returned = new ReturnedBrokers();
    /** Null unless this node leads. */
    private BrokerSessions sessions;

    /** The last other node that led the quorum; -1 if there was none since this node did. */
    private int predecessor = -1;

    private long term;
    private long rebalancedMs;
    private long grownMs;
    /** Completes with true once a full batch of preferred leaders is published here, so that the next one is due. */
    private CompletableFuture<Boolean> rebalanceContinues = CompletableFuture.completedFuture(false);

    Controller(RaftCluster cluster, ClusterConfig config) {
        this.cluster = cluster;
        this.config = config;
    }

    void onHeartbeat(int node, long brokerEpoch, long nowMs) {
        if (sessions != null) {
            sessions.onHeartbeat(node, brokerEpoch, nowMs);
        }
    }

    void tick(Quorum quorum, long nowMs) {
        // The published image waits for this node's data disks, and a hung one must not keep the node from being
        // fenced.
        ClusterImage image = cluster.applied();
        growInternalTopics(quorum, image, nowMs);
        // A single node has no session, because nobody could take over if it were fenced.
        if (!quorum.leading() || image.brokers().singleNode()) {
            sessions = null;
            if (quorum.leaderId() >= 0 && quorum.leaderId() != cluster.nodeId()) {
                predecessor = quorum.leaderId();
            }
            return;
        }
        if (sessions == null || term != quorum.term()) {
            sessions = new BrokerSessions(config.sessionTimeoutMs());
            inheritPredecessor(quorum, image, nowMs);
            term = quorum.term();
            rebalancedMs = nowMs;
        }
        for (BrokerFenced fenced : sessions.expire(image.brokers(), nowMs)) {
            LOG.warn("Fencing node {}: no heartbeat for {} ms", fenced.broker(), config.sessionTimeoutMs());
            propose(fenced);
        }
        if (!image.brokers().tooOldFor(Registration.VERSION).isEmpty()) {
            // This node is still waiting to start, and only has to find out which of the old nodes have stopped.
            return;
        }
        long rebalanceMs = rebalanceContinues.getNow(false) ? REBALANCE_BATCH_MS : config.leaderRebalanceIntervalMs();
        returned.observe(image.brokers(), nowMs);
        if (rebalanceMs > 0 && nowMs - rebalancedMs >= rebalanceMs && !returned.postpones(rebalanceMs, nowMs)) {
            rebalancedMs = nowMs;
            rebalanceContinues = Balancing.preferredLeaders(image)
                    .map(batch -> propose(batch)
                            .thenApply(applied ->
                                    applied && batch.partitions().size() == ReplicationChange.PARTITIONS_MAX))
                    .orElse(CompletableFuture.completedFuture(false));
        }
    }

    /** Only brokers need the replication factors in their files, so one of them decides in place of a separate controller. */
    private void growInternalTopics(Quorum quorum, ClusterImage image, long nowMs) {
        if (nowMs - grownMs < GROW_EVERY_MS) {
            return;
        }
        grownMs = nowMs;
        Brokers brokers = image.brokers();
        int decider = quorum.leaderId() < 0 || brokers.isBroker(quorum.leaderId())
                ? quorum.leaderId()
                : brokers.active().stream().mapToInt(BrokerImage::id).min().orElse(-1);
        if (decider != cluster.nodeId()
                || !brokers.tooOldFor(Registration.VERSION).isEmpty()) {
            return;
        }
        Balancing.growReplicas(image, Topic.GROUP_METADATA_TOPIC_NAME, config.offsetsReplicationFactor())
                .ifPresent(this::propose);
        Balancing.growReplicas(image, Topic.TRANSACTION_STATE_TOPIC_NAME, config.transactionsReplicationFactor())
                .ifPresent(this::propose);
        Stream.of(OwnTopics.MIRROR_STATE, OwnTopics.MIRROR_LEDGER)
                .forEach(name -> Balancing.growReplicas(image, name, config.mirrorStateReplicationFactor())
                        .ifPresent(this::propose));
    }

    /**
     * The previous controller sent Raft messages to this node all the time, so its silence during the election counts against its session. It keeps
     * enough of the session to find the new controller if it is alive.
     */
    private void inheritPredecessor(Quorum quorum, ClusterImage image, long nowMs) {
        long countedMaxMs = Math.max(0, config.sessionTimeoutMs() - HEARTBEATS_LEFT * config.heartbeatIntervalMs());
        for (Quorum.Peer voter : quorum.voters()) {
            if (voter.node().id() == predecessor && voter.silentMs() > 0) {
                image.brokers()
                        .node(predecessor)
                        .ifPresent(node -> sessions.inherit(node, nowMs - Math.min(voter.silentMs(), countedMaxMs)));
            }
        }
        predecessor = -1;
    }

    /** Completes with whether the change was applied. One that fails is due again at a later tick. */
    private CompletableFuture<Boolean> propose(ReplicationChange change) {
        return cluster.propose(change)
                .toCompletableFuture()
                .thenApply(image -> true)
                .exceptionally(failure -> {
                    LOG.info(
                            "The controller's {} record was not applied: {}",
                            change.getClass().getSimpleName(),
                            Causes.of(failure).getMessage());
                    return false;
                });
    }
}
