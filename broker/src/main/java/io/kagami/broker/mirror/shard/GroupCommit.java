package io.kagami.broker.mirror.shard;

import io.kagami.broker.mirror.core.StoreRow;
import io.kagami.log.StaleViewException;
import io.kagami.protocol.Causes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to a {@link RecordLog} that count when they are on disk: all that wait are decided in order, appended as one batch, forced,
 * replayed, and answered. A failed append or force fails those writes and changes nothing that is shown; after a failed force what the log
 * holds is uncertain, so nothing more is written until it has been opened anew and read again. Any thread may submit; all else runs on the
 * log's loop.
 */
public final class GroupCommit<B extends GroupCommit.Batch> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);
    static final int WAITING_MAX = 100_000;
    private static final int TOGETHER_MAX = 5_000;

    /** A batch ends with the write that brings it to this size. */
    public static final int BATCH_BYTES_MAX = 1 << 20;

    /** What the log holds. */
    public interface Contents<B extends Batch> {
        /** Reading begins, from the log's start. */
        void clear();

        void replay(long offset, byte[] key, byte[] value);

        /** All was read: may be shown. */
        void loaded();

        B begin();
    }

    /** Writes that are made together. */
    public interface Batch {
        List<StoreRow> rows();

        /** The size of those parts of the rows that can be large. */
        long bytes();

        /** They are committed. */
        void apply(long baseOffset);
    }

    /** A write; what it throws is its refusal. */
    public interface Write<B, T> {
        T decide(B batch);
    }

    private record Waiting<B, T>(Write<B, T> write, CompletableFuture<T> outcome) {
        /** How to answer once the batch is on disk; null when it was refused. */
        Runnable decide(B batch) {
            T value;
            try {
                value = write.decide(batch);
            } catch (RuntimeException refusal) {
                outcome.completeExceptionally(refusal);
                return null;
            }
            return () -> outcome.complete(value);
        }
    }

    private enum Phase {
        LOADING,
        READY,
        UNCERTAIN,
        CLOSED
    }

    private final RecordLog log;
    private final Contents<B> contents;
    private final Executor later;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private final AtomicInteger waitingCount = new AtomicInteger();

    // all below: the loop only
    private final ArrayDeque<Waiting<B, ?>> waiting = new ArrayDeque<>();
    private Phase phase = Phase.LOADING;
    private RecordLog.Scan scan;
    private int renewal;
    private boolean committing;
    private boolean retrying;
    private boolean failureLogged;

    /** @param later runs a task after a pause: what could not be read is tried again then */
    GroupCommit(RecordLog log, Contents<B> contents, Executor later) {
        this.log = log;
        this.contents = contents;
        this.later = later;
    }

    void start() {
        post(this::beginLoad);
    }

    /** Reads the log again before the next write. */
    public void reload() {
        post(() -> renewal = -1);
    }

    /** Completes when all that was on disk has been read for the first time. */
    public CompletableFuture<Void> loaded() {
        return loaded;
    }

    /** Completes with what {@code decide} returned, once that is on disk. */
    <T> CompletionStage<T> submit(Write<B, T> write) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        if (waitingCount.incrementAndGet() > WAITING_MAX) {
            waitingCount.decrementAndGet();
            outcome.completeExceptionally(
                    new IllegalStateException("more than " + WAITING_MAX + " writes are queued for " + log.name()));
            return outcome;
        }
        try {
            log.loop().execute(() -> {
                waiting.add(new Waiting<>(write, outcome));
                drain();
            });
        } catch (RejectedExecutionException e) {
            waitingCount.decrementAndGet();
            outcome.completeExceptionally(new IllegalStateException(log.name() + " no longer accepts writes", e));
        }
        return outcome;
    }

    private void post(Runnable task) {
        try {
            log.loop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.atDebug().addKeyValue("log", log.name()).log("Task dropped: the loop is closed");
        }
    }

    private void beginLoad() {
        if (phase == Phase.CLOSED) {
            return;
        }
        phase = Phase.LOADING;
        renewal = log.renewals();
        scan = null;
        contents.clear();
        loadSome();
    }

    /** One chunk at a time, so that the other partitions of the loop get their turn. */
    private void loadSome() {
        if (phase != Phase.LOADING) {
            return;
        }
        try {
            if (scan == null) {
                scan = log.scan();
            }
            if (scan.step(contents::replay)) {
                post(this::loadSome);
                return;
            }
        } catch (RuntimeException e) {
            unreadable(e);
            return;
        }
        scan = null;
        // what a crash or a failed force left may be in memory only, and must not be gone after it was shown
        int seen = renewal;
        log.force()
                .whenComplete((nothing, failure) -> post(() -> {
                    if (phase != Phase.LOADING) {
                        return;
                    }
                    if (failure != null) {
                        unreadable(Causes.of(failure));
                    } else if (log.renewals() != seen) {
                        beginLoad();
                    } else {
                        contents.loaded();
                        failureLogged = false;
                        phase = Phase.READY;
                        loaded.complete(null);
                        drain();
                    }
                }));
    }

    private void unreadable(Throwable why) {
        if (!failureLogged) {
            failureLogged = true;
            // A missing replica, a new leader or a truncation during the read is no fault of this broker.
            (why instanceof RetriableException || why instanceof StaleViewException
                            ? LOG.atWarn().addKeyValue("reason", why.getMessage())
                            : LOG.atError().setCause(why))
                    .addKeyValue("log", log.name())
                    .log("Failed to load mirror state; mirrors wait while the load is retried");
        }
        failAll("cannot be read: " + why.getMessage());
        retryLater();
    }

    private void retryLater() {
        if (!retrying) {
            retrying = true;
            later.execute(() -> post(() -> {
                retrying = false;
                if (phase == Phase.LOADING) {
                    beginLoad();
                } else {
                    drain();
                }
            }));
        }
    }

    private void drain() {
        if (phase == Phase.CLOSED) {
            failAll("is closed");
            return;
        }
        if (phase == Phase.LOADING || committing) {
            return;
        }
        if (log.renewals() != renewal) {
            beginLoad(); // it may hold more, or less, than was read
            return;
        }
        if (phase == Phase.UNCERTAIN) {
            failAll("could not be flushed to disk and rejects writes until its log is reopened");
            retryLater();
            return;
        }
        while (!committing && !waiting.isEmpty()) {
            commit();
        }
    }

    private void commit() {
        B batch = contents.begin();
        List<Runnable> answers = new ArrayList<>();
        List<Waiting<B, ?>> together = new ArrayList<>();
        while (!waiting.isEmpty() && together.size() < TOGETHER_MAX && batch.bytes() < BATCH_BYTES_MAX) {
            Waiting<B, ?> next = poll();
            Runnable answer = next.decide(batch);
            if (answer != null) {
                answers.add(answer);
                together.add(next);
            }
        }
        List<StoreRow> rows = batch.rows();
        if (rows.isEmpty()) {
            answers.forEach(Runnable::run);
            return;
        }
        committing = true;
        boolean[] appended = new boolean[1];
        log.append(rows)
                .thenCompose(base -> {
                    appended[0] = true;
                    return log.force().thenApply(nothing -> base);
                })
                .whenComplete((base, failure) -> onLoop(together, () -> {
                    committing = false;
                    if (failure == null) {
                        batch.apply(base);
                        answers.forEach(Runnable::run);
                    } else {
                        refuse(together, Causes.of(failure), appended[0]);
                    }
                    drain();
                }));
    }

    /** Appends complete on the loop as a rule; whatever the thread, the rest runs there. */
    private void onLoop(List<Waiting<B, ?>> together, Runnable task) {
        try {
            log.loop().execute(task);
        } catch (RejectedExecutionException e) {
            together.forEach(each -> each.outcome()
                    .completeExceptionally(new IllegalStateException(
                            log.name() + " was closed during a write; the outcome is unknown", e)));
        }
    }

    private void refuse(List<Waiting<B, ?>> together, Throwable cause, boolean uncertain) {
        LOG.atWarn()
                .addKeyValue("log", log.name())
                .addKeyValue("writes", together.size())
                .addKeyValue("reason", cause.toString())
                .log(uncertain ? "Records could not be committed" : "Records could not be appended");
        IllegalStateException failure = new IllegalStateException(
                log.name() + " could not be "
                        + (!uncertain
                                ? "written"
                                : cause instanceof RetriableException ? "replicated" : "flushed to disk")
                        + ": " + cause.getMessage(),
                cause);
        if (uncertain && phase == Phase.READY) {
            phase = Phase.UNCERTAIN;
        }
        together.forEach(each -> each.outcome().completeExceptionally(failure));
    }

    private Waiting<B, ?> poll() {
        waitingCount.decrementAndGet();
        return waiting.poll();
    }

    private void failAll(String why) {
        int count = waiting.size(); // those that come meanwhile wait for the next time
        for (int i = 0; i < count; i++) {
            poll().outcome().completeExceptionally(new IllegalStateException(log.name() + " " + why));
        }
    }

    /** What waits fails; what is being written still ends. */
    @Override
    public void close() {
        post(() -> {
            phase = Phase.CLOSED;
            failAll("is closed");
        });
    }
}
