package io.kagami.broker.partition.replication;

import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.raft.Quorum;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code heartbeat}, which sends this node's heartbeats and does nothing else. Those that arrive are timed on the network
 * thread, so a busy replication loop neither silences this node nor makes its controller fence another.
 */
final class Heartbeats implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);
    private static final int HEARTBEAT_BYTES = Integer.BYTES + Long.BYTES;

    private record Heartbeat(int node, long brokerEpoch, long receivedMs) {}

    private final RaftCluster cluster;
    private final ClusterConfig config;
    private final ClusterNetwork network;
    private final LongSupplier nowMs;
    private final ScheduledExecutorService thread = Platform.current().newLoop("heartbeat");
    /** Emptied at every tick of the controller. */
    private final Queue<Heartbeat> received = new ConcurrentLinkedQueue<>();

    private volatile boolean suspended;

    Heartbeats(RaftCluster cluster, ClusterConfig config, ClusterNetwork network, LongSupplier nowMs) {
        this.cluster = cluster;
        this.config = config;
        this.network = network;
        this.nowMs = nowMs;
        network.channel().receive(Kind.HEARTBEAT, this::onMessage);
    }

    void start(long brokerEpoch, BooleanSupplier diskHangs, BiConsumer<String, Throwable> fatal) {
        Runnable guarded = () -> {
            try {
                // A single node has no session.
                if (!cluster.applied().brokers().singleNode()) {
                    send(brokerEpoch, diskHangs.getAsBoolean());
                }
            } catch (RuntimeException | Error e) {
                fatal.accept("Sending a heartbeat met a broken invariant", e);
            }
        };
        thread.scheduleWithFixedDelay(guarded, 0, config.heartbeatIntervalMs(), TimeUnit.MILLISECONDS);
    }

    /** A broker whose disk hangs goes silent, so that its leaderships move. */
    boolean suspended() {
        return suspended;
    }

    void deliverTo(Controller controller) {
        for (Heartbeat next = received.poll(); next != null; next = received.poll()) {
            controller.onHeartbeat(next.node(), next.brokerEpoch(), next.receivedMs());
        }
    }

    private void send(long brokerEpoch, boolean diskHangs) {
        if (diskHangs && !suspended) {
            LOG.error(
                    "A disk call has not returned for {} ms. This node stops its heartbeats and will be fenced until it does.",
                    config.replicaLagMaxMs());
        }
        suspended = diskHangs;
        if (diskHangs) {
            return;
        }
        byte[] message = ByteBuffer.allocate(HEARTBEAT_BYTES)
                .putInt(cluster.nodeId())
                .putLong(brokerEpoch)
                .array();
        Quorum quorum = cluster.quorum();
        if (quorum.leaderId() == cluster.nodeId()) {
            onMessage(message);
        } else if (!quorum.leaderAddress().isEmpty()) {
            network.channel().send(quorum.leaderAddress(), Kind.HEARTBEAT, message);
        }
    }

    private void onMessage(byte[] message) {
        if (message.length < HEARTBEAT_BYTES) {
            LOG.warn("Ignoring a heartbeat of {} bytes", message.length);
        } else if (!thread.isShutdown()) {
            ByteBuffer fields = ByteBuffer.wrap(message);
            received.add(new Heartbeat(fields.getInt(), fields.getLong(), nowMs.getAsLong()));
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        Tasks.awaitTermination(thread, config.sessionTimeoutMs());
    }
}
