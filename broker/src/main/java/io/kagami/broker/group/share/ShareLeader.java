package io.kagami.broker.group.share;

import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.partition.shard.ShardRouter;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The share groups that consume from this broker. Thread-safe. */
public final class ShareLeader implements AutoCloseable {
    /** Also the precision of lock timeouts. */
    private static final long SWEEP_MS = 250;

    private static final class Used {
        private final LedShareGroup group;
        private int sessions;

        Used(LedShareGroup group) {
            this.group = group;
        }
    }

    private final int nodeId;
    private final Partitions partitions;
    private final GroupCoordinator coordinator;
    private final GroupSettings settings;
    private final ShardRouter<ShareStore> store;
    private final Clocks clocks;
    private final Map<String, Used> groups = new HashMap<>();
    private boolean sweeping;
    private boolean closed;

    public ShareLeader(
            Cluster cluster,
            Partitions partitions,
            NodeCalls calls,
            GroupCoordinator coordinator,
            GroupSettings settings,
            int fetchWaitMaxMs,
            Clocks clocks) {
        this.nodeId = cluster.nodeId();
        this.partitions = partitions;
        this.coordinator = coordinator;
        this.settings = settings;
        this.store = new ShardRouter<>(
                cluster,
                calls,
                OffsetsTopic.NAME,
                ShareStore.class,
                new CoordinatorShareStore(nodeId, coordinator, partitions, fetchWaitMaxMs));
        this.clocks = clocks;
    }

    public Partitions partitions() {
        return partitions;
    }

    public GroupSettings settings() {
        return settings;
    }

    public CoordinatorMemory memory() {
        return coordinator.memory();
    }

    public long nowMs() {
        return clocks.awakeMs();
    }

    long wallMs() {
        return clocks.wall().millis();
    }

    CompletableFuture<Map<PartitionName, ShareOffsets.Held>> exchange(String groupId, List<ShareStore.Write> writes) {
        return store.callOnce(coordinator.partitionOf(groupId), at -> at.exchange(nodeId, groupId, writes));
    }

    /** The group is kept at least until {@link #leave} is called as often. */
    public synchronized LedShareGroup enter(String groupId) {
        Used used = groups.computeIfAbsent(groupId, id -> new Used(new LedShareGroup(id, this)));
        used.sessions++;
        if (!sweeping) {
            sweeping = true;
            Tasks.delayed(SWEEP_MS).execute(this::sweep);
        }
        return used.group;
    }

    public synchronized void leave(String groupId) {
        Used used = groups.get(groupId);
        if (--used.sessions == 0 && used.group.isEmpty()) {
            groups.remove(groupId);
        }
    }

    /** Names the groups whose state this broker cannot store at present. */
    public List<NodeFinding> findings() {
        List<String> stalled = all().stream()
                .filter(LedShareGroup::hasStalledPartition)
                .map(group -> Printable.of(group.groupId()))
                .sorted()
                .toList();
        return stalled.isEmpty()
                ? List.of()
                : List.of(NodeFinding.ofNode(
                        Severity.WARNING,
                        FindingKind.NODE,
                        StatusCode.SHARE_STATE_STALLED.of("groups", Texts.some(stalled))));
    }

    private void sweep() {
        try {
            all().forEach(LedShareGroup::sweep);
        } finally {
            sweepLater();
        }
    }

    private synchronized List<LedShareGroup> all() {
        return closed
                ? List.of()
                : groups.values().stream().map(used -> used.group).toList();
    }

    private synchronized void sweepLater() {
        groups.values().removeIf(used -> used.sessions == 0 && used.group.isEmpty());
        sweeping = !closed && !groups.isEmpty();
        if (sweeping) {
            Tasks.delayed(SWEEP_MS).execute(this::sweep);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
