package io.kagami.broker.coordinator;

import io.kagami.broker.core.shard.Shard;
import io.kagami.broker.core.shard.ShardOutcome;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.time.Clocks;
import io.kagami.log.Appended;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a shard on the loop of its own partition: load, decide, append, replay, reply. Public methods may be called from any thread and
 * never block; the others run on the loop. While an append is under way further events wait here in order, so every decision sees what was
 * decided before. A shard that throws is thrown away and loaded again: what it held in memory alone may be half-changed.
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
    private final Clocks clocks;
    private final CoordinatorTimerLoop timers;
    private final AtomicInteger waitingCount = new AtomicInteger();

    // all below: the partition's loop only
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private final Map<Long, CompletableFuture<Object>> asked = new HashMap<>();
    private Phase phase = Phase.LOADING;
    private S shard;
    private ShardLoad load;
    private long lastToken;
    private int renewal;
    private boolean appending;
    private boolean draining;
    private Future<?> alarm;
    private long alarmMs = Long.MAX_VALUE;
    /** How far the wall clock is ahead of that for deadlines. */
    private long aheadMs;
    /** Why the log could not be read, null when it could; read by any thread. */
    private volatile String trouble;

    ShardRuntime(Partition partition, Clocks clocks, CoordinatorTimerLoop timers) {
        this.partition = partition;
        this.clocks = clocks;
        this.aheadMs = clocks.wall().millis() - clocks.awakeMs();
        this.timers = timers;
    }

    abstract S fresh();

    /** How to read the log into the shard. */
    abstract ShardLoad load(S into);

    /** The records of the outcome, which has some. */
    abstract ByteBuffer batch(O outcome, long nowMs);

    /** The log is read, and nothing is answered before this has ended. */
    CompletionStage<Void> mended() {
        return CompletableFuture.completedFuture(null);
    }

    /** The shard is complete; {@code from} knows what was read. */
    abstract void loaded(ShardLoad from);

    /** The outcome counts; its replies follow. */
    abstract void done(O outcome);

    /** Nothing of the outcome was written. */
    abstract void notWritten(O outcome, Throwable why);

    /** Before anything that waits gets its turn. */
    void first() {}

    /** All that is in memory alone is about to be forgotten. */
    void forgetting() {}

    Partition partition() {
        return partition;
    }

    /** Why nothing is answered, for as long as the log cannot be read. */
    Optional<String> trouble() {
        return Optional.ofNullable(trouble);
    }

    S shard() {
        return shard;
    }

    /** By the wall clock. What the shard waits for takes as long as ever when somebody has set that, or the process stood still. */
    long nowMs() {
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
    long settledMs() {
        return clocks.settled().millis();
    }

    /** Whether a decision can be made right now. */
    boolean free() {
        return phase == Phase.READY && !appending;
    }

    /** Begins to load. */
    void start() {
        post(this::beginLoad);
    }

    /** No answers after this; what waits fails with NOT_COORDINATOR. */
    void close() {
        post(() -> {
            phase = Phase.CLOSED;
            failAsked(Errors.NOT_COORDINATOR, "the coordinator is closing");
            disarm();
        });
    }

    /** Fails with {@link ShardUnavailable} when the shard is loading, busy or gone. */
    public <T> CompletionStage<T> change(Class<T> replyType, Event<S, O> event) {
        return change(replyType, event, CompletableFuture::completedFuture);
    }

    /** As the other; {@code next} begins before any later event of the shard. */
    <T, U> CompletionStage<U> change(Class<T> replyType, Event<S, O> event, Function<T, CompletionStage<U>> next) {
        CompletableFuture<Object> reply = new CompletableFuture<>();
        // first, so that it runs where the reply is given
        CompletionStage<U> after = reply.thenApply(replyType::cast).thenCompose(next);
        submit(reply, () -> {
            long token = ++lastToken;
            asked.put(token, reply);
            decide(() -> event.apply(shard, token, nowMs()));
        });
        return after;
    }

    /** Shows the shard as it is; same failures as {@link #change}. */
    public <T> CompletionStage<T> read(Class<T> answerType, Function<S, T> question) {
        CompletableFuture<Object> reply = new CompletableFuture<>();
        submit(reply, () -> {
            long token = ++lastToken;
            asked.put(token, reply);
            T answer = question.apply(shard);
            asked.remove(token);
            reply.complete(answer);
        });
        return reply.thenApply(answerType::cast);
    }

    /** What this shard has written so far is on disk, whatever {@code flush.*} says. */
    CompletionStage<Void> force() {
        return partition.force();
    }

    /**
     * Appends a batch that no event of the shard led to, in turn with all that does; {@code then} runs on the loop when it is written. Fails as
     * {@link #change}, or with what the partition says.
     */
    CompletionStage<Void> append(Function<Partition, CompletionStage<Appended>> write, Runnable then) {
        CompletableFuture<Object> reply = new CompletableFuture<>();
        submit(reply, () -> {
            S before = shard;
            appending = true;
            write.apply(partition).whenComplete((appended, failure) -> {
                appending = false;
                if (failure != null) {
                    reply.completeExceptionally(Causes.of(failure));
                } else {
                    if (phase == Phase.READY && shard == before) {
                        guard(then);
                    }
                    reply.complete("");
                }
                drain();
            });
        });
        return reply.thenApply(written -> null);
    }

    private void submit(CompletableFuture<Object> reply, Runnable work) {
        if (waitingCount.incrementAndGet() > WAITING_MAX) {
            waitingCount.decrementAndGet();
            reply.completeExceptionally(
                    new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, "too many requests wait for " + name()));
            return;
        }
        Runnable counted = () -> {
            waitingCount.decrementAndGet();
            if (partition.renewals() != renewal && phase != Phase.LOADING) {
                beginLoad(); // the log may hold more, or less, than was replayed
            }
            switch (phase) {
                case READY -> guard(work);
                case LOADING ->
                    reply.completeExceptionally(
                            new ShardUnavailable(Errors.COORDINATOR_LOAD_IN_PROGRESS, name() + " is being loaded"));
                case FAILED ->
                    reply.completeExceptionally(new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, trouble));
                case CLOSED ->
                    reply.completeExceptionally(
                            new ShardUnavailable(Errors.NOT_COORDINATOR, name() + " has moved or is closing"));
            }
        };
        try {
            partition.loop().execute(() -> later(counted));
        } catch (RejectedExecutionException e) {
            waitingCount.decrementAndGet();
            reply.completeExceptionally(
                    new ShardUnavailable(Errors.COORDINATOR_NOT_AVAILABLE, "the loop of " + name() + " takes no more"));
        }
    }

    void post(Runnable task) {
        try {
            partition.loop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.atDebug().addKeyValue("partition", name()).log("Coordinator task dropped: the loop is closed");
        }
    }

    /** After everything that waits already. */
    void later(Runnable task) {
        waiting.add(task);
        drain();
    }

    void drain() {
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

    void decide(Supplier<O> decision) {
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
    }

    private void carryOut(O outcome) {
        if (!outcome.writes()) {
            finish(outcome);
            return;
        }
        ByteBuffer batch = batch(outcome, clocks.wall().millis());
        S decidedBy = shard;
        appending = true;
        partition.append(batch).whenComplete((appended, failure) -> {
            appending = false;
            if (phase == Phase.READY && shard == decidedBy) {
                guard(() -> afterAppend(outcome, appended, failure));
            }
            drain();
        });
    }

    private void afterAppend(O outcome, Appended appended, Throwable failure) {
        if (failure == null) {
            shard.onWritten(outcome, appended.baseOffset());
            finish(outcome);
            return;
        }
        Throwable cause = Causes.of(failure);
        notWritten(outcome, cause);
        reply(shard.onRefused(outcome, Errors.forException(cause), nowMs()));
    }

    private void finish(O outcome) {
        done(outcome);
        reply(outcome);
    }

    private void reply(O outcome) {
        for (ShardOutcome.Reply reply : outcome.replies()) {
            CompletableFuture<Object> future = asked.remove(reply.token());
            if (future == null) {
                throw new IllegalStateException("token " + reply.token() + " was answered twice");
            }
            future.complete(reply.body());
        }
    }

    private void failAsked(Errors error, String why) {
        List<CompletableFuture<Object>> open = List.copyOf(asked.values());
        asked.clear();
        open.forEach(reply -> reply.completeExceptionally(new ShardUnavailable(error, why)));
    }

    private void beginLoad() {
        if (phase == Phase.CLOSED) {
            return;
        }
        disarm();
        phase = Phase.LOADING;
        forgetting();
        renewal = partition.renewals();
        shard = fresh();
        load = null;
        trouble = null;
        loadSome();
    }

    /** One chunk at a time, so that the other partitions of the loop get their turn. */
    private void loadSome() {
        if (phase != Phase.LOADING) {
            return;
        }
        try {
            if (load == null) {
                load = load(shard);
            }
            if (load.step()) {
                post(this::loadSome);
                return;
            }
        } catch (RuntimeException e) {
            phase = Phase.FAILED;
            trouble = name() + " cannot be read, and what it holds is not available: "
                    + Causes.of(e).getMessage() + ". To go on without it, stop the broker, remove the directory "
                    + name() + " and start";
            LOG.atError().addKeyValue("partition", name()).setCause(e).log(trouble);
            drain();
            return;
        }
        ShardLoad from = load;
        load = null;
        CompletableFuture<Void> mended = mended().toCompletableFuture();
        if (mended.isDone()) {
            ready(from);
        } else {
            mended.whenComplete((nothing, failure) -> post(() -> ready(from)));
        }
    }

    private void ready(ShardLoad from) {
        if (phase != Phase.LOADING) {
            return;
        }
        shard.onLoaded(nowMs());
        phase = Phase.READY;
        loaded(from);
        drain();
    }

    String name() {
        return partition.topic() + "-" + partition.partition();
    }
}
