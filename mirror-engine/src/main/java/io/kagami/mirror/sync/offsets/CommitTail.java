package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.source.SourceConnections;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Lets the sync read the groups that commit, about once a second, while somebody follows the source's {@code __consumer_offsets} without a gap. The records
 * are only a trigger. All offsets come from OffsetFetch, so they keep their order. Used on the mirror's loop only.
 */
public final class CommitTail {
    /** Just below a second, so that every other read of the tail starts a round. */
    private static final long EVERY_MS = 900;

    /** Each group costs a commit on the destination, so many groups are synced less often. */
    private static final long EVERY_MS_PER_GROUP = 30;

    private static final long EVERY_MS_MAX = 4_900;

    /** A group and a topic count as one entry for each 256 characters of the group ID. Beyond this, the tail has a gap. */
    private static final int ENTRIES_MAX = 150_000;

    private record Transaction(PartitionName partition, long producerId) {}

    private final MirrorContext mirror;
    private final GroupSync sync;
    private final SourceConnections connections;
    private final Runnable completeRound;
    private final Map<Transaction, Set<GroupTopic>> open = new HashMap<>();

    private Set<GroupTopic> committed = GroupTopic.newSet();
    private Map<String, Map<PartitionName, GroupPosition>> shareOffsets = new HashMap<>();
    private final ShareSync.Listener shareListener = (group, at, value) ->
            shareOffsets.computeIfAbsent(group, any -> new HashMap<>()).put(at, value);
    /** They are read twice, because a group coordinator shows a commit only a moment after its log does. */
    private Set<GroupTopic> previous = Set.of();

    private long entries;
    /** Since when there is no gap; null before the first read. */
    private Long sinceMs;

    private long dueAtMs;
    private boolean running;
    private boolean closed;

    /** @param completeRound schedules an early sync of all groups */
    public CommitTail(MirrorContext mirror, GroupSync sync, SourceConnections connections, Runnable completeRound) {
        this.mirror = mirror;
        this.sync = sync;
        this.connections = connections;
        this.completeRound = completeRound;
        sync.shares().addListener(shareListener);
    }

    /**
     * Must get every batch from the partition's last stable offset on.
     *
     * @param piece null unless the batch is transactional
     */
    public void onBatch(PartitionName partition, Piece piece, Collection<OffsetRecord> records) {
        Transaction transaction = piece == null ? null : new Transaction(partition, piece.producerId());
        for (OffsetRecord record : records) {
            if (mirror.cluster().topic(record.at().topic()).isPresent()) {
                GroupTopic commit = new GroupTopic(record.group(), record.at().topic());
                if (transaction == null) {
                    onCommit(commit);
                } else {
                    open.computeIfAbsent(transaction, any -> new HashSet<>()).add(commit);
                }
            }
        }
        Set<GroupTopic> ended = piece != null && piece.hasMarker() ? open.remove(transaction) : null;
        if (ended != null && piece.committed()) {
            ended.forEach(this::onCommit);
        }
    }

    private void onCommit(GroupTopic commit) {
        if (entries <= ENTRIES_MAX && committed.add(commit)) {
            entries += 1 + commit.group().length() / 256;
        }
    }

    /**
     * All records that the source had at that time have been passed to {@link #onBatch}.
     *
     * @param hidden whether the principal is not known to be allowed to describe a group
     */
    public void onRead(long atMs, Predicate<String> hidden) {
        long nowMs = mirror.executor().elapsedMs();
        if (closed || running || (sinceMs != null && nowMs < dueAtMs)) {
            return;
        }
        Set<String> groups = new HashSet<>();
        Set<String> topics = new HashSet<>();
        for (Set<GroupTopic> commits : List.of(committed, previous)) {
            for (GroupTopic commit : commits) {
                groups.add(commit.group());
                topics.add(commit.topic());
            }
        }
        groups.removeIf(
                group -> hidden.test(group) || !mirror.config().syncs().groups().matches(group));
        boolean gap = sinceMs == null || entries > ENTRIES_MAX;
        previous = committed;
        committed = GroupTopic.newSet();
        entries = 0;
        if (gap) {
            onGap();
            return;
        }
        running = true;
        mirror.whenDone(sync.triggered(groups, new GroupSync.Trigger(sinceMs, atMs, topics, connections)), missed -> {
            running = false;
            dueAtMs = nowMs + Math.max(EVERY_MS, Math.min(EVERY_MS_MAX, EVERY_MS_PER_GROUP * groups.size()));
            if (missed && !closed) {
                completeRound.run();
            }
        });
    }

    /** What the syncs have read of share groups since the last call, by group. Kafka does not write that to {@code __consumer_offsets}. */
    public Map<String, Map<PartitionName, GroupPosition>> takeShareOffsets() {
        Map<String, Map<PartitionName, GroupPosition>> taken = shareOffsets;
        shareOffsets = new HashMap<>();
        return taken;
    }

    private void onGap() {
        sinceMs = mirror.executor().elapsedMs();
        dueAtMs = sinceMs;
        completeRound.run();
    }

    public void close() {
        closed = true;
        sync.shares().removeListener(shareListener);
        connections.close();
    }
}
