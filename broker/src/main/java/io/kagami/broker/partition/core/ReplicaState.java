package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * One replica's part in replication: its watermarks and, while it leads, its followers' progress and the ISR changes that follow from it.
 * Not thread-safe.
 *
 * <p>The high watermark is the lowest log end in the maximal ISR, which includes members that are only proposed: the controller may
 * already have accepted them.
 */
public final class ReplicaState {
    private final PartitionId id;
    private final int self;
    private final Map<Integer, FollowerProgress> followers = new HashMap<>();
    private CommittedPrefix log;
    private PartitionImage image;
    private int minIsr;
    /** The log end when this replica was elected. An earlier leader may have committed anything below it. */
    private long electedAtOffset;
    /** Null unless an ISR change awaits its outcome. */
    private IsrChange proposed;

    /** {@link #follow} must be called next. */
    public ReplicaState(PartitionId id, int self, Watermarks committed, long endOffset, long logLastStable) {
        this.id = id;
        this.self = self;
        this.log = new CommittedPrefix(committed, endOffset, logLastStable);
    }

    public void follow(PartitionImage next, int nextMinIsr, long nowMs) {
        if (image == null || next.electedEpoch() != image.electedEpoch()) {
            electedAtOffset = log.endOffset();
        }
        if (image == null || next.leaderEpoch() != image.leaderEpoch()) {
            followers.clear();
        }
        if (proposed != null && next.partitionEpoch() != proposed.partitionEpoch()) {
            proposed = null;
        }
        image = next;
        minIsr = nextMinIsr;
        if (leads()) {
            followers.keySet().retainAll(next.replicas());
            next.replicas().stream()
                    .filter(replica -> replica != self)
                    .forEach(replica -> followers.computeIfAbsent(replica, any -> new FollowerProgress(nowMs)));
            advance();
        }
    }

    public boolean leads() {
        return image.leader() == self;
    }

    public boolean underMinIsr() {
        return image.isr().size() < minIsr;
    }

    public Watermarks watermarks() {
        return log.watermarks();
    }

    /** False on a new leader whose high watermark may still be below that of its predecessor. */
    public boolean watermarksAreCurrent() {
        return log.watermarks().high() >= electedAtOffset;
    }

    public void appended(long endOffset, long logLastStable) {
        followers.values().forEach(FollowerProgress::unpark);
        log.appended(endOffset, logLastStable);
        advance();
    }

    /** The log was truncated, restarted or reopened. */
    public void replaced(long startOffset, long endOffset, long logLastStable) {
        followers.values().forEach(FollowerProgress::unpark);
        log = new CommittedPrefix(
                log.watermarks().within(startOffset, endOffset, logLastStable), endOffset, logLastStable);
        electedAtOffset = Math.min(electedAtOffset, endOffset);
    }

    /** Restored batches can open or end a transaction without an append. */
    public void repaired(long logLastStable) {
        Watermarks marks = log.watermarks();
        long lastStable = marks.high() == log.endOffset() ? logLastStable : Math.min(logLastStable, marks.lastStable());
        log = new CommittedPrefix(new Watermarks(marks.high(), lastStable), log.endOffset(), logLastStable);
    }

    public boolean isRepeated(FollowerFetch fetch) {
        FollowerProgress follower = followers.get(fetch.replica());
        return follower != null && follower.lackedRecordsAt(fetch.offset());
    }

    /** On a follower whose log is known to match the leader's. */
    public void onLeaderWatermark(long highWatermark) {
        log.advanceTo(highWatermark);
    }

    /** On the leader, for a fetch that does not diverge. */
    public void onFetch(FollowerFetch fetch, long nowMs) {
        FollowerProgress follower = followers.get(fetch.replica());
        if (follower != null && fetch.leaderEpoch() == image.leaderEpoch()) {
            follower.fetched(fetch, log.endOffset(), nowMs);
            advance();
        }
    }

    /**
     * On the leader: counts each request of the follower's session as a repetition of its last fetch, until the log changes.
     *
     * @return false, without effect, unless the follower is in the ISR and at the log end, and all records are committed
     */
    public boolean park(FollowerFetch fetch, LongSupplier repeatedMs) {
        FollowerProgress follower = followers.get(fetch.replica());
        boolean idle = follower != null
                && follower.isLast(fetch)
                && fetch.leaderEpoch() == image.leaderEpoch()
                && fetch.offset() == log.endOffset()
                && fetch.offset() == log.watermarks().high()
                && image.isr().contains(fetch.replica());
        if (idle) {
            follower.park(repeatedMs);
        }
        return idle;
    }

    /** Whether time alone cannot cause an {@link #isrChange}: none is proposed, and all members are at the log end. */
    public boolean isIdle() {
        for (Map.Entry<Integer, FollowerProgress> follower : followers.entrySet()) {
            if (follower.getValue().endOffset() != log.endOffset()
                    && image.isr().contains(follower.getKey())) {
                return false;
            }
        }
        return proposed == null;
    }

    private void advance() {
        if (!leads() || underMinIsr()) {
            return;
        }
        long lowest = log.endOffset();
        for (Map.Entry<Integer, FollowerProgress> follower : followers.entrySet()) {
            if (image.isr().contains(follower.getKey())
                    || (proposed != null && proposed.members().containsKey(follower.getKey()))) {
                lowest = Math.min(lowest, follower.getValue().endOffset());
            }
        }
        log.advanceTo(lowest);
    }

    /** On the leader: the followers that have not fetched at its log end in this leader epoch. */
    public List<Integer> apart(boolean inSyncOnly) {
        return followers.entrySet().stream()
                .filter(follower -> follower.getValue().endOffset() != log.endOffset())
                .map(Map.Entry::getKey)
                .filter(replica -> !inSyncOnly || image.isr().contains(replica))
                .sorted()
                .toList();
    }

    /** On the leader: whether the follower's last fetch is recent, and says that it serves consumers at this offset. */
    public boolean followerServes(int replica, long offset, long nowMs, long recentMs) {
        FollowerProgress follower = followers.get(replica);
        return follower != null && follower.serves(offset, nowMs, recentMs);
    }

    /** On the leader: whether the ISR has followers, and none of them has been caught up within this time. */
    public boolean isIsolated(long nowMs, long lagMaxMs) {
        List<FollowerProgress> inSync = image.isr().stream()
                .map(followers::get)
                .filter(Objects::nonNull)
                .toList();
        return !inSync.isEmpty() && inSync.stream().allMatch(follower -> follower.lags(nowMs, lagMaxMs));
    }

    /** The lowest log start offset among the followers that are on active brokers or could be elected; Long.MAX_VALUE if there are none. */
    public long lowestFollowerStart(Brokers brokers) {
        return followers.entrySet().stream()
                .filter(follower -> available(follower.getKey(), brokers)
                        || image.elr().contains(follower.getKey())
                        || image.lastKnownElr().contains(follower.getKey()))
                .mapToLong(follower -> follower.getValue().startOffset())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * The ISR change to propose. The same one is returned until the partition changes or {@link #onIsrChangeDecided} is called.
     *
     * @param startOffset of this log; a follower that still has deleted records does not join
     */
    public Optional<IsrChange> isrChange(Brokers brokers, long startOffset, long nowMs, long lagMaxMs) {
        if (proposed == null && leads()) {
            Map<Integer, Long> members = new HashMap<>();
            members.put(self, brokers.epoch(self));
            followers.forEach((replica, progress) -> {
                boolean recent = !progress.lags(nowMs, lagMaxMs);
                // As in Kafka, a member at the log end stays however long ago it fetched: it lacks nothing.
                if (image.isr().contains(replica)
                        ? recent || progress.endOffset() == log.endOffset()
                        : recent && progress.startOffset() >= startOffset && mayJoin(replica, progress, brokers)) {
                    members.put(replica, progress.brokerEpoch());
                }
            });
            if (!members.keySet().equals(Set.copyOf(image.isr()))) {
                proposed = new IsrChange(id, image.partitionEpoch(), Map.copyOf(members));
            }
        }
        return Optional.ofNullable(proposed);
    }

    private boolean mayJoin(int replica, FollowerProgress progress, Brokers brokers) {
        return available(replica, brokers)
                && !image.lost().contains(replica)
                && brokers.epoch(replica) == progress.brokerEpoch()
                && progress.endOffset()
                        >= Math.max(electedAtOffset, log.watermarks().high());
    }

    private boolean available(int replica, Brokers brokers) {
        return brokers.isActive(replica) && !image.offline().contains(replica);
    }

    /** The record with this change is applied, and {@link #follow} has seen its result. An unknown outcome must be retried instead. */
    public void onIsrChangeDecided(IsrChange change) {
        if (change.equals(proposed)) {
            proposed = null;
            advance();
        }
    }
}
