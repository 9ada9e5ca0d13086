package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.partition.core.CompactionGuard;
import io.kagami.broker.partition.core.FollowerFetch;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.core.ReplicaState;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.LogView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotEnoughReplicasAfterAppendException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Runs one replica's {@link ReplicaState} and completes the writes that wait for the high watermark. Thread-safe: appends come from the
 * partition's loop and acknowledgements from the network threads. Callbacks run outside the lock.
 *
 * <p>A partition with one replica has no state and takes no lock on append: its high watermark is its log end.
 */
public final class ReplicaRole {
    private record Write(long endOffset, long deadlineMs, CompletableFuture<Void> committed) {}

    private record Deletion(long startOffset, long deadlineMs, CompletableFuture<Void> replicated) {}

    private record Parked(int follower, ParkedFetch fetch) {}

    private final PartitionId id;
    private final String name;
    private final LocalNode node;
    private final LongConsumer onHighWatermark;
    private final PriorityQueue<Write> writes = new PriorityQueue<>(1, Comparator.comparingLong(Write::endOffset));
    private final List<Deletion> deletions = new ArrayList<>();
    private final AtomicReference<Failure> unreported = new AtomicReference<>();
    private final ReadLease lease = new ReadLease();
    /** At most one for each follower. */
    private final List<Parked> parked = new ArrayList<>(0);

    private final AtomicReference<Runnable> listener = new AtomicReference<>();
    private ReplicaState state;
    private CompactionGuard guard = new CompactionGuard();
    private volatile PartitionImage image;
    private volatile int minIsr;
    private volatile BackupSource.Term term = new BackupSource.Term(0, 0);
    private volatile int tenure = Partition.NOT_LEADER;
    private volatile boolean withheld;
    private volatile boolean seeding;
    /** Null with one replica. */
    private volatile Watermarks watermarks;

    ReplicaRole(PartitionId id, String name, LocalNode node, LongConsumer onHighWatermark) {
        this.id = id;
        this.name = name;
        this.node = node;
        this.onHighWatermark = onHighWatermark;
    }

    public PartitionImage image() {
        return image;
    }

    public ReadLease lease() {
        return lease;
    }

    /** See {@link ReadLease#suspend}. */
    public void suspendLease(long nowNanos) {
        lease.suspend(nowNanos);
        notifyListener();
    }

    /** See {@link LocalNode#nowMs}. */
    public LongSupplier clock() {
        return node.nowMs();
    }

    /** Replaces the listener. It runs once, after the next event that concerns the replication loop, and must not block. */
    public void onNextChange(Runnable next) {
        listener.set(next);
    }

    /** All replicas share the flag, so it is written only if it changes. */
    private void requestCheckpoint() {
        if (!node.checkpointDue().get()) {
            node.checkpointDue().set(true);
        }
    }

    private void notifyListener() {
        Runnable once = listener.getAndSet(null);
        if (once != null) {
            once.run();
        }
    }

    /** Whether {@link #expire} and {@link #isrChange} need not be called again before the next change. */
    public synchronized boolean isIdle() {
        return writes.isEmpty() && deletions.isEmpty() && (state == null || state.isIdle());
    }

    /** See {@link ReplicaState#park}. If this returns true, the next change of the partition wakes the fetch. */
    public synchronized boolean park(FollowerFetch last, ParkedFetch fetch) {
        if (tenure == Partition.NOT_LEADER
                || state == null
                || indexOfParked(last.replica()) >= 0
                || !state.park(last, fetch::repeatedMs)) {
            return false;
        }
        parked.add(new Parked(last.replica(), fetch));
        return true;
    }

    private int indexOfParked(int follower) {
        int index = parked.size() - 1;
        while (index >= 0 && parked.get(index).follower() != follower) {
            index--;
        }
        return index;
    }

    /** Call it after the log, the leader epoch, the mode or the image has changed. */
    void announceChange() {
        requestCheckpoint();
        List<Parked> woken;
        synchronized (this) {
            woken = List.copyOf(parked);
            parked.clear();
        }
        woken.forEach(each -> each.fetch().wake());
        notifyListener();
    }

    int minIsr() {
        return minIsr;
    }

    int tenure() {
        return tenure;
    }

    BackupSource.Term term() {
        return term;
    }

    private synchronized void beginTerm(long endOffset) {
        term = new BackupSource.Term(term.number() + 1, endOffset);
    }

    boolean underMinIsr() {
        return watermarks != null && image.isr().size() < minIsr;
    }

    /** @param view read before this call, so that it has nothing uncommitted if the partition has one replica */
    Watermarks watermarks(LogView view) {
        Watermarks known = watermarks;
        return known == null
                ? new Watermarks(view.endOffset(), view.lastStableOffset())
                : known.within(view.startOffset(), view.endOffset(), view.lastStableOffset());
    }

    /** Whether the log may grow; see {@link PartitionImage#settled}. */
    boolean settled() {
        return image.settled(node.id()) && !isWithheld();
    }

    /** Whether the replica neither leads nor follows, because it awaits its offloaded range or its {@link KeptSeeding}. */
    public boolean isWithheld() {
        return withheld || seeding;
    }

    /** On the loop. */
    void beginSeeding() {
        seeding = true;
    }

    /** On the loop. The view is null while the log is offline. */
    void endSeeding(LogView view) {
        seeding = false;
        synchronized (this) {
            // The followers' time to catch up begins only now.
            state = null;
        }
        follow(image, minIsr, view);
        announceChange();
    }

    /** On the loop. */
    void withhold(boolean due) {
        withheld = due;
        if (due) {
            resign();
        }
    }

    /** On the loop. */
    void resume(LogView view) {
        withheld = false;
        follow(image, minIsr, view);
        announceChange();
    }

    /** See {@link ReplicaState#apart}. */
    synchronized List<Integer> apart(boolean inSyncOnly) {
        return state == null ? List.of() : state.apart(inSyncOnly);
    }

    /** See {@link ReplicaState#followerServes}. */
    public synchronized boolean followerServes(int replica, long offset, long recentMs) {
        return state != null
                && state.followerServes(replica, offset, node.nowMs().getAsLong(), recentMs);
    }

    /** See {@link ReplicaState#isIsolated}. */
    public synchronized boolean isIsolated(long lagMaxMs) {
        return state != null && state.isIsolated(node.nowMs().getAsLong(), lagMaxMs);
    }

    synchronized boolean watermarksAreCurrent() {
        return state == null || state.watermarksAreCurrent();
    }

    /** Damage found when the log was opened, which the cluster does not know yet; null if there is none. */
    public Failure unreported() {
        return unreported.get();
    }

    void damaged(Failure failure) {
        unreported.set(failure);
        notifyListener();
    }

    public void reported(Failure failure) {
        unreported.compareAndSet(failure, null);
    }

    /** On the loop. The view is null while the log is offline. */
    void follow(PartitionImage next, int nextMinIsr, LogView view) {
        List<Runnable> after = new ArrayList<>();
        synchronized (this) {
            int nextTenure = next.ledBy(node.id()) && !isWithheld() ? next.electedEpoch() : Partition.NOT_LEADER;
            if (nextTenure != tenure) {
                failAll(notLeader(), after);
                guard = new CompactionGuard();
                beginTerm(view == null ? 0 : view.endOffset());
            }
            if (next.replicas().size() <= 1) {
                state = null;
            } else {
                state = state == null ? newState(view) : state;
                state.follow(next, nextMinIsr, node.nowMs().getAsLong());
            }
            image = next;
            minIsr = nextMinIsr;
            publish(after);
            tenure = nextTenure;
            if (underMinIsr()) {
                failWrites(notEnoughReplicas(), after);
            }
        }
        after.forEach(Runnable::run);
    }

    private ReplicaState newState(LogView view) {
        Watermarks stored = node.checkpoint().getOrDefault(id, Watermarks.ZERO);
        if (view == null) {
            // The log limits them when it is open.
            return new ReplicaState(id, node.id(), stored, stored.high(), stored.lastStable());
        }
        // A partition that had one replica until now has committed its whole log.
        Watermarks committed = image != null
                ? watermarks(view)
                : stored.within(view.startOffset(), view.endOffset(), view.lastStableOffset());
        return new ReplicaState(id, node.id(), committed, view.endOffset(), view.lastStableOffset());
    }

    /** On the leader's loop. */
    void appended(LogView view) {
        if (watermarks == null) {
            requestCheckpoint();
            onHighWatermark.accept(view.endOffset());
        } else {
            update(replica -> replica.appended(view.endOffset(), view.lastStableOffset()));
            announceChange();
        }
    }

    void replicated(LogView view, long leaderHighWatermark) {
        update(replica -> {
            replica.appended(view.endOffset(), view.lastStableOffset());
            replica.onLeaderWatermark(leaderHighWatermark);
            lease.confirm(
                    image.leaderEpoch(),
                    leaderHighWatermark,
                    replica.watermarks().high());
        });
    }

    void replaced(LogView view) {
        lease.revoke();
        beginTerm(view.endOffset());
        update(replica -> replica.replaced(view.startOffset(), view.endOffset(), view.lastStableOffset()));
        announceChange();
    }

    void onCommitted(long offset) {
        update(replica -> replica.onLeaderWatermark(offset));
    }

    void repaired(LogView view) {
        update(replica -> replica.repaired(view.lastStableOffset()));
    }

    /** Whether the follower's last fetch had the same offset below the log end, as it has after a corrupt response. Ask before {@link #onFetch}. */
    public synchronized boolean isRepeated(FollowerFetch fetch) {
        return state != null && state.isRepeated(fetch);
    }

    public void onFetch(FollowerFetch fetch) {
        List<Runnable> after = new ArrayList<>();
        synchronized (this) {
            if (state == null) {
                return;
            }
            // A late request of an earlier connection must not replace a parked position unnoticed.
            int index = indexOfParked(fetch.replica());
            if (index >= 0) {
                after.add(parked.remove(index).fetch()::wake);
            }
            state.onFetch(fetch, node.nowMs().getAsLong());
            publish(after);
            if (!state.isIdle() || !image.isr().contains(fetch.replica())) {
                notifyListener();
            }
        }
        after.forEach(Runnable::run);
    }

    /**
     * See {@link CompactionGuard#mayContinue}.
     *
     * @param arrived false when a waiting request is read again
     */
    public synchronized boolean admit(FollowerFetch fetch, int lastEpoch, LogView view, boolean arrived) {
        boolean admitted = guard.mayContinue(fetch, lastEpoch, view);
        if (admitted && arrived && fetch.leaderEpoch() == image.leaderEpoch()) {
            guard.onFetch(fetch, view, node.nowMs().getAsLong());
        }
        return admitted;
    }

    /** See {@link CompactionGuard#removalBound}. */
    synchronized long removalBound() {
        return guard.removalBound(node.nowMs().getAsLong());
    }

    public synchronized Optional<IsrChange> isrChange(Brokers brokers, long startOffset, long lagMaxMs) {
        return state == null || isWithheld()
                ? Optional.empty()
                : state.isrChange(brokers, startOffset, node.nowMs().getAsLong(), lagMaxMs);
    }

    public void onIsrChangeDecided(IsrChange change) {
        update(replica -> replica.onIsrChangeDecided(change));
    }

    /** See {@link Partition#committed}. */
    CompletionStage<Void> committed(int ofTenure, long endOffset, long timeoutMs) {
        if (watermarks == null && ofTenure == tenure && ofTenure != Partition.NOT_LEADER) {
            return CompletableFuture.completedFuture(null);
        }
        synchronized (this) {
            if (ofTenure != tenure || ofTenure == Partition.NOT_LEADER) {
                return CompletableFuture.failedFuture(notLeader());
            }
            if (state == null || state.watermarks().high() >= endOffset) {
                return CompletableFuture.completedFuture(null);
            }
            if (state.underMinIsr()) {
                return CompletableFuture.failedFuture(notEnoughReplicas());
            }
            Write write = new Write(endOffset, node.nowMs().getAsLong() + timeoutMs, new CompletableFuture<>());
            writes.add(write);
            notifyListener();
            return write.committed();
        }
    }

    /** Completes when the logs of all followers that are on active brokers or could be elected start at or above the offset. */
    public synchronized CompletionStage<Void> startReplicated(long startOffset, long timeoutMs) {
        if (tenure == Partition.NOT_LEADER) {
            return CompletableFuture.failedFuture(notLeader());
        }
        if (state == null) {
            return CompletableFuture.completedFuture(null);
        }
        Deletion deletion = new Deletion(startOffset, node.nowMs().getAsLong() + timeoutMs, new CompletableFuture<>());
        deletions.add(deletion);
        notifyListener();
        return deletion.replicated();
    }

    /** Completes deletions and times out whatever has waited too long. Called periodically unless the role {@link #isIdle}. */
    public void expire(Brokers brokers) {
        List<Runnable> after = new ArrayList<>();
        synchronized (this) {
            long nowMs = node.nowMs().getAsLong();
            writes.removeIf(write -> nowMs >= write.deadlineMs() && fail(write.committed(), timedOut(), after));
            deletions.removeIf(
                    deletion -> (state == null || state.lowestFollowerStart(brokers) >= deletion.startOffset())
                            ? after.add(() -> deletion.replicated().complete(null))
                            : (nowMs >= deletion.deadlineMs() && fail(deletion.replicated(), timedOut(), after)));
        }
        after.forEach(Runnable::run);
    }

    void onStorageFailure() {
        abort(new KafkaStorageException(name + " went offline before the records were replicated."), tenure);
    }

    /** The broker stops. */
    void stopWaiting() {
        abort(notLeader(), tenure);
    }

    /** The replica is deleted or withheld. */
    void resign() {
        abort(notLeader(), Partition.NOT_LEADER);
    }

    private void abort(ApiException reason, int nextTenure) {
        List<Runnable> after = new ArrayList<>();
        synchronized (this) {
            tenure = nextTenure;
            failAll(reason, after);
        }
        after.forEach(Runnable::run);
    }

    private void update(Consumer<ReplicaState> event) {
        List<Runnable> after = new ArrayList<>();
        synchronized (this) {
            if (state != null) {
                event.accept(state);
                publish(after);
            }
        }
        after.forEach(Runnable::run);
    }

    private void publish(List<Runnable> after) {
        Watermarks before = watermarks;
        Watermarks now = state == null ? null : state.watermarks();
        watermarks = now;
        while (!writes.isEmpty() && (now == null || writes.peek().endOffset() <= now.high())) {
            Write write = writes.remove();
            after.add(() -> write.committed().complete(null));
        }
        if (now != null && !now.equals(before)) {
            requestCheckpoint();
            after.add(() -> onHighWatermark.accept(now.high()));
        }
    }

    private void failAll(ApiException reason, List<Runnable> after) {
        failWrites(reason, after);
        deletions.removeIf(deletion -> fail(deletion.replicated(), reason, after));
    }

    private void failWrites(ApiException reason, List<Runnable> after) {
        writes.removeIf(write -> fail(write.committed(), reason, after));
    }

    /** Always true, for use in a removal. */
    private static boolean fail(CompletableFuture<Void> waiting, ApiException reason, List<Runnable> after) {
        return after.add(() -> waiting.completeExceptionally(reason));
    }

    ApiException notLeader() {
        return new NotLeaderOrFollowerException("This broker does not lead " + name + ".");
    }

    private ApiException notEnoughReplicas() {
        return new NotEnoughReplicasAfterAppendException(
                "The ISR of " + name + " is " + image.isr() + ", below min.insync.replicas=" + minIsr + ".");
    }

    private ApiException timedOut() {
        return new TimeoutException("The followers of " + name + " did not acknowledge in time.");
    }
}
