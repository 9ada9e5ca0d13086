package io.kagami.broker.group.share;

import io.kagami.broker.group.core.share.ShareOffsets.Exchange;
import io.kagami.broker.group.core.share.ShareOffsets.Held;
import io.kagami.broker.group.share.SliceBatches.Batch;
import io.kagami.broker.group.share.core.Acknowledgement;
import io.kagami.broker.group.share.core.Acquisition;
import io.kagami.broker.group.share.core.ShareRules;
import io.kagami.broker.group.share.core.ShareWindow;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.log.LogView;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * One share group's state in one partition, for one tenure of its leader. The window runs ahead of what the coordinator has stored, and an
 * acknowledgement is confirmed when the coordinator has caught up with it. Guarded by the lock of its {@link LedShareGroup}; it never reads the disk.
 */
final class SharePartition {
    private static final int BYTES = 1 << 10;

    /** A fetch has the stored state read again after this time, because an operator or a mirror may have changed it. */
    private static final long CHECK_MS = 5_000;

    private static final long WITHHELD_CHECK_MS = 250;
    private static final long IDLE_MS = 60_000;

    private final Partition partition;
    private final int tenure;
    private final long idleBytes;
    private final CoordinatorMemory.Share memory;

    /** Runs a callback after the lock is released. */
    private final Consumer<Runnable> later;

    private final Set<Runnable> waiters = new LinkedHashSet<>();

    /** Null unless the group has a start offset here. */
    private ShareWindow window;

    /** The leader epoch of the window's last offset, or -1. */
    private int lastEpoch = -1;

    /** What the coordinator is known to have; null for nothing. */
    private GroupPosition stored;

    /** Sent, and without a result yet. It is repeated unchanged, because it may have been applied. */
    private Exchange open;

    private final List<CompletableFuture<Errors>> unsent = new ArrayList<>();
    private final List<CompletableFuture<Errors>> sent = new ArrayList<>();
    private boolean dirty;
    private boolean checkDue = true;

    /** Nothing is delivered until an exchange has succeeded that began after this was set. */
    private boolean unconfirmed = true;

    private boolean withheld;
    private boolean closed;
    private long checkedMs;
    private long usedMs;

    SharePartition(String groupId, Partition partition, CoordinatorMemory.Share memory, Consumer<Runnable> later) {
        this.idleBytes = idleBytes(groupId);
        this.partition = partition;
        this.tenure = partition.tenure();
        this.memory = memory;
        this.later = later;
    }

    static long idleBytes(String groupId) {
        return BYTES + 2L * groupId.length();
    }

    Partition partition() {
        return partition;
    }

    @SuppressWarnings("ReferenceEquality") // an equal successor is another object
    boolean serves(Partition current) {
        return !closed && current == partition && partition.tenure() == tenure;
    }

    /** @param first whether the member's session has not used this partition before */
    void onFetch(boolean first, long nowMs) {
        usedMs = nowMs;
        unconfirmed |= first;
        checkDue |= first || (open == null && nowMs - checkedMs >= (withheld ? WITHHELD_CHECK_MS : CHECK_MS));
    }

    boolean needsStart() {
        return window == null && !closed && !unconfirmed && !withheld;
    }

    /** The start offset is stored before anything is delivered, so that the next leader does not choose a later one. */
    void startAt(long offset, LogView view) {
        if (needsStart()) {
            window = new ShareWindow(ShareState.at(offset));
            stamp(view);
            dirty = true;
        }
    }

    private void stamp(LogView view) {
        lastEpoch = window.endOffset() > view.startOffset() ? view.epochAt(window.endOffset() - 1) : -1;
    }

    /** Where to read, or {@link ShareWindow#FULL} if nothing may be delivered now. */
    long nextOffset(ShareRules rules) {
        return window == null || stored == null || closed || unconfirmed || withheld
                ? ShareWindow.FULL
                : window.nextOffset(rules);
    }

    /** Makes the window agree with the log. After a truncation (KIP-320), other records have the offsets that it knew. */
    void followLog() {
        if (window == null || closed || !partition.readable()) {
            return;
        }
        LogView view = partition.view();
        long end = window.endOffset();
        if (lastEpoch >= 0 && end > view.startOffset()) {
            long common =
                    view.endOfEpoch(lastEpoch).map(LogView.EpochEnd::endOffset).orElse(view.endOffset());
            if (common < end && !(common == view.endOffset() && partition.comesAgain(end))) {
                window.truncateTo(common);
                stamp(view);
                changed();
            }
        }
        long start = window.startOffset();
        if (start < view.startOffset()) {
            window.skip(start, view.startOffset() - 1);
            if (window.startOffset() != start) {
                changed();
            }
        }
    }

    /**
     * Locks records of the batches that were read from {@code offset} on, and archives the offsets without a record to deliver.
     *
     * @return the batches in which it has locked any
     */
    List<Batch> acquire(long offset, List<Batch> batches, LogView view, Acquisition into, ShareRules rules) {
        List<Batch> used = new ArrayList<>();
        if (nextOffset(rules) == ShareWindow.FULL) {
            return used;
        }
        long start = window.startOffset();
        long end = window.endOffset();
        long next = offset;
        for (Batch batch : batches) {
            if (batch.first() > next && window.admits(next, rules)) {
                window.skip(next, batch.first() - 1);
                next = batch.first();
            }
            // An empty window always gets a batch, so that a full heap slows a group down but does not stop it.
            if (!window.admits(next, rules)
                    || (batch.deliverable() && into.left() == 0)
                    || (window.bytes() > 0 && !hasRoom(1, next < end))) {
                break;
            }
            int before = into.count();
            if (batch.deliverable()) {
                window.acquire(next, batch.last(), into, rules);
            } else {
                window.skip(next, batch.last());
            }
            if (into.count() > before) {
                used.add(batch);
            }
            next = batch.last() + 1;
        }
        if (window.endOffset() != end) {
            stamp(view);
        }
        // An acknowledgement stores the new start offset otherwise.
        dirty |= window.startOffset() != start && !window.hasLocks();
        settle();
        return used;
    }

    private boolean hasRoom(int ranges, boolean existing) {
        return memory.grants(2L * ranges * ShareWindow.RANGE_BYTES, existing);
    }

    private void settle() {
        memory.settle(
                closed
                        ? 0
                        : idleBytes
                                + (window == null ? 0 : window.bytes())
                                + (stored == null ? 0 : 2L * stored.metadata().length()),
                0);
    }

    /** Completes when the result is replicated. */
    CompletableFuture<Errors> acknowledge(String memberId, List<Acknowledgement> runs, ShareRules rules, long nowMs) {
        usedMs = nowMs;
        followLog();
        long next = nextOffset(rules);
        Errors error = window == null
                ? Errors.INVALID_RECORD_STATE
                : runs.size() > 1 && !hasRoom(runs.size(), true)
                        ? Errors.COORDINATOR_NOT_AVAILABLE
                        : window.acknowledge(memberId, runs, rules, nowMs);
        settle();
        if (error != Errors.NONE || runs.stream().allMatch(run -> run.type() == Acknowledgement.Type.RENEW)) {
            return CompletableFuture.completedFuture(error);
        }
        dirty = true;
        if (nextOffset(rules) != next) {
            wake();
        }
        CompletableFuture<Errors> confirmed = new CompletableFuture<>();
        unsent.removeIf(CompletableFuture::isDone);
        unsent.add(confirmed);
        return confirmed;
    }

    void release(String memberId, ShareRules rules) {
        if (window != null && window.release(memberId, rules)) {
            changed();
        }
    }

    void expire(long nowMs, ShareRules rules) {
        if (window != null && window.expire(nowMs, rules)) {
            changed();
        }
    }

    private void changed() {
        dirty = true;
        settle();
        wake();
    }

    boolean isIdle(long nowMs) {
        return nowMs - usedMs > IDLE_MS && (window == null || !window.hasLocks()) && (unconfirmed || !needsExchange());
    }

    boolean needsExchange() {
        return !closed && (open != null || dirty || checkDue);
    }

    ShareStore.Write beginExchange() {
        if (open == null) {
            ShareState state = dirty ? window.state(lastEpoch) : null;
            open = new Exchange(at(), stored, state == null ? null : state.toOffset());
            sent.addAll(unsent);
            unsent.clear();
            dirty = false;
            checkDue = false;
        }
        return new ShareStore.Write(partition.topicId(), tenure, open);
    }

    PartitionName at() {
        return new PartitionName(partition.topic(), partition.partition());
    }

    /** @param held null if the exchange has failed; deliveries then pause, because their acknowledgements could not be stored */
    void endExchange(Held held, ShareRules rules, long nowMs) {
        if (closed || held == null) {
            unconfirmed = true;
            return;
        }
        boolean waited = nextOffset(rules) == ShareWindow.FULL;
        if (Objects.equals(held.current(), open.next() == null ? open.expected() : open.next())) {
            complete(sent, Errors.NONE);
        } else {
            adopt(held.current());
            waited = true;
        }
        stored = held.current();
        open = null;
        withheld = held.withheld();
        unconfirmed &= checkDue;
        checkedMs = nowMs;
        settle();
        if (waited && (needsStart() || nextOffset(rules) != ShareWindow.FULL)) {
            wake();
        }
    }

    /** The stored state is not this leader's, so its locks and its unconfirmed acknowledgements are void. */
    private void adopt(GroupPosition current) {
        ShareState state = current == null ? null : current.shareState();
        window = state == null ? null : new ShareWindow(state);
        lastEpoch = state == null ? -1 : state.lastEpoch();
        dirty = false;
        complete(sent, Errors.INVALID_RECORD_STATE);
        complete(unsent, Errors.INVALID_RECORD_STATE);
    }

    private void complete(List<CompletableFuture<Errors>> waiting, Errors error) {
        waiting.forEach(each -> later.accept(() -> each.complete(error)));
        waiting.clear();
    }

    /** Runs it once, when records may have become available. */
    void await(Runnable wake) {
        waiters.add(wake);
    }

    void cancel(Runnable wake) {
        waiters.remove(wake);
    }

    private void wake() {
        waiters.forEach(later);
        waiters.clear();
    }

    void close() {
        closed = true;
        complete(sent, Errors.NOT_LEADER_OR_FOLLOWER);
        complete(unsent, Errors.NOT_LEADER_OR_FOLLOWER);
        settle();
        wake();
    }
}
