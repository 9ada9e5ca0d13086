package io.kagami.mirror.push.leader;

import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.WriteLease;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetLogs;
import io.kagami.protocol.status.Traces;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** What the pushed partitions of one mirror share on this node. Used on the mirror's loop only. */
final class PushContext {
    /** A broker handles one request of a connection at a time, and its socket buffer limits each connection on a long link. */
    private static final int CONNECTIONS_PER_BROKER = 8;

    private static final int SHARED_CONNECTIONS = 2;

    private record Slot(Map<String, String> credentials, int broker, int number) {}

    private final LeaderContext mirror;
    private final TargetClient client;
    private final TargetLogs logs;
    private final PushWindow window;
    private final WriteLease<PushWriter> lease;
    private final LogComparer comparer;
    private final TargetScans scans;
    private final ShareOffsets shares;
    private final Map<Slot, PushConnection> connections = new HashMap<>();
    private final Map<Integer, Integer> lastSlots = new HashMap<>();
    private boolean closing;

    PushContext(LeaderContext mirror, SourceCluster cluster, FlightBudget budget, RangeReader ranges) {
        this.mirror = mirror;
        this.client = new TargetClient(mirror.flow(), cluster);
        this.logs = new TargetLogs(client);
        this.window = new PushWindow(mirror, budget);
        this.lease = new WriteLease<>(mirror, PushProgress.FENCE_MS / 2, PushWriter::pump, PushWriter::stop);
        this.comparer = new LogComparer(this, ranges);
        this.scans = new TargetScans(this);
        this.shares = new ShareOffsets(mirror);
    }

    LeaderContext mirror() {
        return mirror;
    }

    Flow flow() {
        return client.flow();
    }

    TargetClient client() {
        return client;
    }

    TargetLogs logs() {
        return logs;
    }

    /** See {@link TargetClient#forTopic}. */
    TargetLogs logsForWriting(String topic) {
        return new TargetLogs(client.forTopic(topic));
    }

    PushWindow window() {
        return window;
    }

    WriteLease<PushWriter> lease() {
        return lease;
    }

    TargetScans scans() {
        return scans;
    }

    ShareOffsets shares() {
        return shares;
    }

    PushConfigs configs(String topic, Push push) {
        return push.configs(
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic)), mirror.isRelayed(topic));
    }

    /** The mirror that has filled the log stores that with the partition. Its own source has no stale keys. */
    boolean mayHaveMissedTombstones(MirrorPartition id) {
        SyncedOffsets.Key key = SyncedOffsets.Key.ofCompleteness(id.topicId(), id.partition());
        return mirror.upstreamOf(id.topic())
                .filter(source -> Completeness.of(
                                mirror.synced().last(source, key).orElse(0))
                        .suspect())
                .isPresent();
    }

    /** The partition count of this partition's topic. */
    int partitionsOf(MirrorPartition id) {
        return mirror.cluster().topic(id.topic()).orElseThrow().partitions();
    }

    /** Whether all nodes can store {@link Traces}. */
    boolean storesTraces() {
        return mirror.cluster().supports(Feature.FORMAT_11);
    }

    LogComparer comparer() {
        return comparer;
    }

    /**
     * Any thread.
     *
     * @throws Refused if the log cannot be read now
     */
    LeaderLog log(MirrorPartition id) {
        return mirror.pushes()
                .log(id)
                .orElseThrow(() -> new Refused(
                        Errors.NOT_LEADER_OR_FOLLOWER.code(),
                        "the log of " + id + " is offline, or its leader is changing"));
    }

    /** Runs a lookup in the partition's log, and repeats it after each download that it needs. */
    <T> CompletableFuture<T> read(MirrorPartition id, Function<LeaderLog, T> work) {
        return flow().on(NotLocalException.retry(
                () -> work.apply(log(id)), mirror.pushes().readers()));
    }

    /** Runs work that waits for the downloads of the records from an offset on. It completes on the reader thread. */
    <T> CompletableFuture<T> scan(MirrorPartition id, long fromOffset, Function<LeaderLog, T> work) {
        return CompletableFuture.completedFuture(id)
                .thenComposeAsync(
                        same -> {
                            LeaderLog log = log(id);
                            return log.view().isLocalFrom(fromOffset)
                                    ? CompletableFuture.completedFuture(work.apply(log))
                                    : CompletableFuture.supplyAsync(
                                            () -> despiteEviction(id, work),
                                            mirror.pushes().bucketReaders());
                        },
                        mirror.pushes().readers());
    }

    /** The local segments of a view can be evicted while the work waits for a download. */
    private <T> T despiteEviction(MirrorPartition id, Function<LeaderLog, T> work) {
        while (true) {
            LeaderLog log = log(id);
            try {
                return work.apply(log);
            } catch (StaleViewException e) {
                if (log(id).view().localStartOffset() == log.view().localStartOffset()) {
                    throw e;
                }
            }
        }
    }

    /** Whether the node is shutting down, so that nothing more may be written. */
    boolean isClosing() {
        return closing;
    }

    void beginClosing() {
        closing = true;
    }

    /**
     * Hands out a broker's connections in turn.
     *
     * @param shared limits the choice to a few, on which the writes of several partitions share a request
     */
    PushConnection connection(String topic, int broker, boolean shared) {
        TargetClient writer = client.forTopic(topic);
        int turn = lastSlots.merge(broker, 1, (last, one) -> (last + one) % CONNECTIONS_PER_BROKER);
        int number = shared ? turn % SHARED_CONNECTIONS : turn;
        return connections.compute(
                new Slot(writer.credentials(), broker, number),
                (slot, open) -> open == null || open.isClosed() ? new PushConnection(this, writer, broker) : open);
    }

    /** Frees connections and buffers. No write may be in flight. */
    void trim() {
        connections.values().forEach(PushConnection::close);
        connections.clear();
        window.trim();
        comparer.trim();
        shares.clear();
    }

    /** Whether consumers read the partition on the target. */
    boolean hasReaders(MirrorPartition id) {
        return mirror.config().readOnTarget().matches(id.topic());
    }
}
