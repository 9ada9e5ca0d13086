package io.kagami.broker.partition.shard;

import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.partition.shard.core.Shard;
import io.kagami.broker.partition.shard.core.ShardOutcome;
import io.kagami.log.Appended;
import io.kagami.log.StorageFault;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a shard on the loop of its own partition, for one tenure of that partition's leadership: load, decide, append, replay, and reply once
 * the records are committed. Public methods may be called from any thread and never block; the others run on the loop. While an append is under
 * way further events wait here in order, so every decision sees what was decided before. They do not wait for replication; only their results do,
 * in the {@link CommitQueue}. A shard that throws, or whose records are not committed in time, is discarded and loaded again.
 *
 * @param <S> the shard
 * @param <O> what its events lead to
 */
public abstract class ShardRuntime<S extends Shard<O>, O extends ShardOutcome> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardRuntime.class);

    /** Events that wait for this shard; beyond it clients are told to come back. */
    static final int WAITING_MAX = 10_000;

    /** Less is the correction of a clock, or a pause between two looks. */
    private static final long CLOCK_SET_MS = 1_000;

    private static final long COMMIT_RETRY_MS = 100;
    private static final long LOAD_RETRY_MS_MIN = 1_000;
    private static final long LOAD_RETRY_MS_MAX = 60_000;
    private static final long REPAIR_RETRY_MS_MAX = 4_000;

    private enum Phase {
        LOADING,
        READY,
        FAILED,
        CLOSED
    }

    /** Something that happens to the shard; {@code token} must be answered by this or a later outcome. */
    public interface Event<S, O> {
        O apply(S shard, long token, long nowMs);
    }

    private final Partition partition;
    private final int tenure;
    private final Clocks clocks;
    private final CoordinatorTimerLoop timers;
    private final CoordinatorMemory.Share share;
    private final AtomicInteger waitingCount = new AtomicInteger();

    /** Written on the loop. */
    private volatile Phase phase = Phase.LOADING;

    private volatile ShardSize size = ShardSize.UNKNOWN;

    // all below: the partition's loop only
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private final Map<Long, CompletableFuture<Object>> asked = new HashMap<>();
    private S shard;
    private CommitQueue commits;
    private long lastToken;
    private int renewal;
    private long loadRetryMs = LOAD_RETRY_MS_MIN;
    private boolean appending;
    private boolean draining;
    private Future<?> alarm;
    private long alarmMs = Long.MAX_VALUE;
    /** How far the wall clock is ahead of that for deadlines. */
    private long aheadMs;
    /** Why the log could not be read, null when it could; read by any thread. */
    private volatile String trouble;

    protected ShardRuntime(
            Partition partition, int tenure, CoordinatorMemory memory, Clocks clocks, CoordinatorTimerLoop timers) {
        this.share = memory.newShare();
        this.partition = partition;
        this.tenure = tenure;
        this.clocks = clocks;
        this.aheadMs = clocks.wall().millis() - clocks.awakeMs();
        this.timers = timers;
    }

    protected abstract S fresh(Allowance allowance);

    /** How to read the log into the shard. */
    protected abstract ShardLoad load(S into);

    /** The outcome's records as consecutive batches, each encoded only when it is appended. The log may end after any of them. */
    protected abstract List<Supplier<ByteBuffer>> batches(O outcome, long nowMs);

    /** The log is read, and nothing is answered before this has ended. */
    protected CompletionStage<Void> mended() {
        return CompletableFuture.completedFuture(null);
    }

    /** The shard is complete; {@code from} knows what was read. */
    protected abstract void loaded(ShardLoad from);

    /** The outcome's records are in the local log and in the shard, but may not be committed yet. */
    protected void written() {}

    /** The outcome is committed; its replies follow. */
    protected abstract void done(O outcome);

    /** The outcome was not written, or only its first batches were. */
    protected abstract void notWritten(O outcome, Throwable why);

    /** Before anything that waits gets its turn. */
    protected void first() {}

    /** All that is in memory alone is about to be forgotten. */
    protected void forgetting() {}

    /** Whether another broker is known to have taken over, although the metadata does not show it yet. */
    protected boolean fenced() {
        return false;
    }

    /** Whether this is the shard of that partition's current tenure. Any thread. */
    protected boolean serves(Partition current) {
        return current == partition && partition.tenure() == tenure && phase != Phase.CLOSED;
    }

    /** As of the last event. Any thread. */
    ShardSize size() {
        return phase == Phase.READY ? size : ShardSize.UNKNOWN;
    }

    protected Partition partition() {
        return partition;
    }

    /** Why nothing is answered, for as long as the log cannot be read. */
    Optional<String> trouble() {
        return Optional.ofNullable(trouble);
    }

    protected S shard() {
        return shard;
    }

    /** By the wall clock. What the shard waits for takes as long as ever when somebody has set that, or the process stood still. */
    protected long nowMs() {
        long nowMs = clocks.wall().millis();
        long ahead = nowMs - clocks.awakeMs();
        if (!appending && Math.abs(ahead - aheadMs) >= CLOCK_SET_MS) { // what is being written is not waited for yet
            if (shard != null) {
                shard.onClockSet(ahead - aheadMs);
            }
            disarm();
            aheadMs = ahead;
        }
        return nowMs;
    }

    /** For what is forgotten because of its age. */
    public long settledMs() {
        return clocks.settled().millis();
    }

    /** Whether a decision can be made right now. */
    protected boolean free() {
        return phase == Phase.READY && !appending;
    }

    /** Begins to load. */
    void start() {
        post(this::beginLoad);
    }

    /** No answers after this; what waits fails with NOT_COORDINATOR. */
    void close() {
        post(this::unload);
    }

    private void unload() {
        if (phase == Phase.CLOSED) {
            return;
        }
        phase = Phase.CLOSED;
        share.settle(0, 0);
        trouble = null;
        forget(Errors.NOT_COORDINATOR, name() + " has moved or is closing");
    }

    /** Unloads the shard if its tenure has ended, which the metadata listener reports only later. */
    private boolean leading() {
        if (partition.tenure() != tenure) {
            unload();
        }
        return phase != Phase.CLOSED;
    }

    private void forget(Errors error, String why) {
        disarm();
        if (commits != null) {
            commits.abandon();
        }
        forgetting();
        failAsked(error, why);
    }

    /** Fails with {@link ShardUnavailable} when the shard is loading, busy or gone. The change may then still take effect. */
    public <T> CompletionStage<T> change(Class<T> replyType, Event<S, O> event) {
        return submit(token -> decide(() -> event.apply(shard, token, nowMs()))).thenApply(replyType::cast);
    }

    /** Shows the shard as it is, once that state is committed; same failures as {@link #change}. */
    public <T> CompletionStage<T> read(Class<T> answerType, Function<S, T> question) {
        return submit(token -> {
                    T answer = question.apply(shard);
                    commits.afterCommit(() -> take(token).complete(answer));
                })
                .thenApply(answerType::cast);
    }

    /** What this shard has written so far is on disk, whatever {@code flush.*} says. */
    public CompletionStage<Void> force() {
        return partition.force();
    }

    /**
     * Appends a batch that no event of the shard led to, in turn with all that does; {@code then} runs on the loop when it is written. Completes
     * when it is committed. Fails as {@link #change}, or with what the partition says.
     */
    protected CompletionStage<Void> append(Function<Partition, CompletionStage<Appended>> write, Runnable then) {
        return submit(token -> write(write, (appended, failure) -> {
                    if (failure != null) {
                        take(token).completeExceptionally(failure);
                        return;
                    }
                    then.run();
                    commits.appended(appended.endOffset());
                    commits.afterCommit(() -> take(token).complete(null));
                }))
                .thenApply(committed -> null);
    }

    /** @param work gets the token with which the result is to be completed */
    private CompletableFuture<Object> submit(LongConsumer work) {
        CompletableFuture<Object> reply = new CompletableFuture<>();
        if (waitingCount.incrementAndGet() > WAITING_MAX) {
            waitingCount.decrementAndGet();
            reply.completeExceptionally(overloaded());
            return reply;
        }
        try {
            partition.loop().execute(() -> later(() -> admit(reply, work)));
        } catch (RejectedExecutionException e) {
            waitingCount.decrementAndGet();
            reply.completeExceptionally(
                    new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, "the loop of " + name() + " takes no more"));
        }
        return reply;
    }

    private void admit(CompletableFuture<Object> reply, LongConsumer work) {
        waitingCount.decrementAndGet();
        if (leading() && partition.renewals() != renewal && phase != Phase.LOADING) {
            beginLoad(); // the log may hold more, or less, than was replayed
        }
        ShardUnavailable refusal = refusal();
        if (refusal != null) {
            reply.completeExceptionally(refusal);
            return;
        }
        long token = ++lastToken;
        asked.put(token, reply);
        guard(() -> work.accept(token));
    }

    /** Null if a request can be handled. */
    private ShardUnavailable refusal() {
        return switch (fenced() ? Phase.CLOSED : phase) {
            case READY -> commits.size() < WAITING_MAX ? null : overloaded();
            case LOADING, FAILED ->
                trouble == null
                        ? new ShardUnavailable(Errors.COORDINATOR_LOAD_IN_PROGRESS, name() + " is being loaded")
                        : new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, trouble);
            case CLOSED -> new ShardUnavailable(Errors.NOT_COORDINATOR, name() + " has moved or is closing");
        };
    }

    private ShardUnavailable overloaded() {
        return new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, "too many requests wait for " + name());
    }

    protected void post(Runnable task) {
        try {
            partition.loop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.atDebug().addKeyValue("partition", name()).log("Coordinator task dropped: the loop is closed");
        }
    }

    /** After everything that waits already. */
    protected void later(Runnable task) {
        waiting.add(task);
        drain();
    }

    protected void drain() {
        if (draining) {
            return;
        }
        draining = true;
        try {
            first();
            while (!appending && !waiting.isEmpty()) {
                waiting.poll().run();
            }
            runTimers();
        } finally {
            draining = false;
        }
    }

    private void runTimers() {
        if (phase != Phase.READY) {
            return;
        }
        long nowMs = nowMs();
        OptionalLong next = shard.nextTimerMs();
        while (free() && next.isPresent() && next.getAsLong() <= nowMs) {
            decide(() -> shard.onTimer(nowMs()));
            nowMs = nowMs();
            next = shard.nextTimerMs();
        }
        if (phase == Phase.READY && next.isPresent() && next.getAsLong() < alarmMs) {
            disarm();
            alarmMs = next.getAsLong();
            try {
                alarm = timers.in(
                        alarmMs - nowMs,
                        () -> post(() -> {
                            alarmMs = Long.MAX_VALUE;
                            drain();
                        }));
            } catch (RejectedExecutionException e) {
                LOG.atDebug().addKeyValue("partition", name()).log("No more timers: the broker stops");
            }
        }
    }

    private void disarm() {
        if (alarm != null) {
            alarm.cancel(false);
        }
        alarm = null;
        alarmMs = Long.MAX_VALUE;
    }

    protected void decide(Supplier<O> decision) {
        if (phase == Phase.READY) {
            guard(() -> carryOut(decision.get()));
        }
    }

    private void guard(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException bug) {
            LOG.atError()
                    .addKeyValue("partition", name())
                    .setCause(bug)
                    .log("A coordinator shard failed and is loaded again");
            failAsked(Errors.UNKNOWN_SERVER_ERROR, name() + " failed and is loaded again");
            beginLoad();
        }
        settle();
    }

    /** Reports the size of the shard, unless growth that was granted is still being appended. */
    private void settle() {
        if (phase != Phase.CLOSED && !appending) {
            share.settle(shard.bytes(), shard.offsetBytes());
            size = shard.footprint();
        }
    }

    private void carryOut(O outcome) {
        if (outcome.writes()) {
            appendNext(outcome, batches(outcome, clocks.wall().millis()).iterator(), null);
        } else {
            commits.afterCommit(() -> finish(outcome));
        }
    }

    /** @param first the result of the outcome's first batch, or null if that is the next one */
    private void appendNext(O outcome, Iterator<Supplier<ByteBuffer>> batches, Appended first) {
        ByteBuffer batch = batches.next().get();
        write(to -> to.append(batch), (appended, failure) -> {
            if (failure != null && first != null) {
                // The log has a part of the outcome, and the shard has none of it.
                notWritten(outcome, failure);
                beginLoad();
            } else if (failure != null) {
                refuse(outcome, failure);
            } else if (batches.hasNext()) {
                appendLater(() -> appendNext(outcome, batches, first == null ? appended : first));
            } else {
                afterAppend(outcome, (first == null ? appended : first).baseOffset(), appended.endOffset());
            }
        });
    }

    /** Lets the other partitions of the loop run, while the events of this shard keep waiting. */
    private void appendLater(Runnable append) {
        S decidedBy = shard;
        appending = true;
        post(() -> {
            appending = false;
            if (phase == Phase.READY && shard == decidedBy) {
                guard(append);
            }
            drain();
        });
    }

    /** The only way to the log. {@code then} runs unless the shard is unloaded meanwhile; after a failure nothing was written. */
    private void write(Function<Partition, CompletionStage<Appended>> append, BiConsumer<Appended, Throwable> then) {
        if (!leading()) {
            return;
        }
        if (partition.underMinIsr()) {
            then.accept(null, new NotEnoughReplicasException(name() + " has fewer in-sync replicas than its minimum"));
            return;
        }
        S decidedBy = shard;
        CompletionStage<Appended> written = append.apply(partition);
        appending = true;
        written.whenComplete((appended, failure) -> {
            appending = false;
            if (phase == Phase.READY && shard == decidedBy) {
                guard(() -> then.accept(appended, Causes.of(failure)));
            }
            drain();
        });
    }

    private void afterAppend(O outcome, long baseOffset, long endOffset) {
        shard.onWritten(outcome, baseOffset);
        written();
        commits.appended(endOffset);
        commits.afterCommit(() -> finish(outcome));
    }

    private void refuse(O outcome, Throwable failure) {
        notWritten(outcome, failure);
        O refusal = shard.onRefused(outcome, Errors.forException(failure), nowMs());
        commits.afterCommit(() -> reply(refusal));
    }

    /** The records are in the log and may yet be committed, so the shard can neither keep nor undo them. */
    private void onCommitFailed(Throwable why) {
        if (leading()) {
            LOG.atWarn()
                    .addKeyValue("partition", name())
                    .addKeyValue("reason", why.toString())
                    .log("A coordinator's records were not committed; its shard is loaded again");
            beginLoad();
        }
    }

    private void finish(O outcome) {
        done(outcome);
        reply(outcome);
    }

    private void reply(O outcome) {
        for (ShardOutcome.Reply reply : outcome.replies()) {
            take(reply.token()).complete(reply.body());
        }
    }

    private CompletableFuture<Object> take(long token) {
        CompletableFuture<Object> future = asked.remove(token);
        if (future == null) {
            throw new IllegalStateException("token " + token + " was answered twice");
        }
        return future;
    }

    private void failAsked(Errors error, String why) {
        List<CompletableFuture<Object>> open = List.copyOf(asked.values());
        asked.clear();
        open.forEach(reply -> reply.completeExceptionally(new ShardUnavailable(error, why)));
    }

    private void beginLoad() {
        if (!leading()) {
            return;
        }
        phase = Phase.LOADING;
        forget(Errors.COORDINATOR_NOT_AVAILABLE, name() + " is loaded again");
        renewal = partition.renewals();
        shard = fresh(share);
        commits = new CommitQueue(partition, tenure, task -> post(() -> guard(task)), this::onCommitFailed);
        loadSome(null);
    }

    /**
     * One chunk at a time, so that the other partitions of the loop get their turn.
     *
     * @param begun null for the first chunk
     */
    private void loadSome(ShardLoad begun) {
        if (!leading()) {
            return;
        }
        ShardLoad load;
        try {
            if (!partition.readable()) {
                // A log that could not be opened has an empty view.
                throw new StorageFault("its log is offline: " + partition.trouble(), null);
            }
            load = begun == null ? load(shard) : begun;
            boolean more = load.step();
            settle();
            if (more) {
                post(() -> loadSome(load));
                return;
            }
        } catch (RuntimeException e) {
            onLoadFailed(e);
            return;
        }
        trouble = null;
        loadRetryMs = LOAD_RETRY_MS_MIN;
        awaitCommit(load);
    }

    /** A read error can be transient, so the load is repeated with a backoff. The trouble is reported until it succeeds. */
    private void onLoadFailed(RuntimeException failure) {
        phase = Phase.FAILED;
        boolean damage = failure instanceof StorageFault fault && fault.isDamage();
        String text = name() + " cannot be read, and what it holds is not available: "
                + Causes.of(failure).getMessage()
                + (damage
                        ? ". The load is retried, and succeeds once the replica is repaired"
                        : ". The load is retried. To go on without it, stop the broker, move the directory " + name()
                                + " away and start, which loses the offsets or states that only this replica has");
        if (!text.equals(trouble)) {
            LOG.atError().addKeyValue("partition", name()).setCause(failure).log(text);
        }
        trouble = text;
        S failed = shard;
        try {
            timers.in(
                    loadRetryMs,
                    () -> post(() -> {
                        if (phase == Phase.FAILED && shard == failed) {
                            beginLoad();
                        }
                    }));
        } catch (RejectedExecutionException e) {
            unload(); // the broker stops
        }
        loadRetryMs = Math.min(2 * loadRetryMs, damage ? REPAIR_RETRY_MS_MAX : LOAD_RETRY_MS_MAX);
        drain();
    }

    /** The end of the log may be above the high watermark. Nothing is appended meanwhile, so a failed wait is simply repeated. */
    private void awaitCommit(ShardLoad from) {
        whileLoading(partition.committed(tenure, from.endOffset(), CommitQueue.TIMEOUT_MS), committed -> {
            if (committed) {
                whileLoading(mended(), ignored -> ready(from));
                return;
            }
            try {
                timers.in(COMMIT_RETRY_MS, () -> post(() -> awaitCommit(from)));
            } catch (RejectedExecutionException e) {
                unload(); // the broker stops
            }
        });
    }

    /** Tells on the loop whether the step succeeded, unless the tenure has ended by then. */
    private void whileLoading(CompletionStage<Void> step, Consumer<Boolean> then) {
        CompletableFuture<Boolean> succeeded =
                step.handle((nothing, failure) -> failure == null).toCompletableFuture();
        Runnable next = () -> {
            if (leading()) {
                then.accept(succeeded.join());
            }
        };
        if (succeeded.isDone()) {
            next.run();
        } else {
            succeeded.thenRun(() -> post(next));
        }
    }

    private void ready(ShardLoad from) {
        shard.onLoaded(nowMs());
        settle();
        phase = Phase.READY;
        loaded(from);
        drain();
    }

    protected String name() {
        return partition.topic() + "-" + partition.partition();
    }
}
