package io.kagami.raft.runtime;

import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.Quorum;
import io.kagami.raft.Raft;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.ReplicatedMachine;
import io.kagami.raft.RolledBack;
import io.kagami.raft.Transport;
import io.kagami.raft.consensus.KeepAlive;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.StoredFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the thread {@code raft-loop}, which drives a {@link Replica} with groups of inputs from a bounded queue. Whatever goes wrong in
 * it is fatal: proposals in flight fail with OUTCOME_UNKNOWN and the fatal handler is called.
 */
public final class RaftLoop implements Raft {
    public static final String THREAD_NAME = "raft-loop";
    public static final String KEEP_ALIVE_THREAD_NAME = "raft-keep-alive";

    private static final Logger LOG = LoggerFactory.getLogger(RaftLoop.class);
    private static final String CLOSED = "the metadata log is closed";
    private static final long CLOSE_MS_MAX = 30_000;
    /** How long closing waits for the quorum to commit what was proposed before. */
    private static final long DRAIN_MS_MAX = 1000;

    /** Places in the queue that proposals cannot take. */
    private static final int TASKS_MAX = 64;

    private static final int MESSAGES_MAX = 8192;
    private static final long MESSAGE_BYTES_MAX = 64L << 20;
    private static final int GROUP_INPUTS_MAX = 65_536;

    /**
     * What the loop runs on.
     *
     * @param thread one thread, which the loop shuts down when it ends
     * @param keepAliveThread another one, likewise
     * @param random must not repeat the numbers of an earlier run of any node
     */
    public record Host(
            ScheduledExecutorService thread,
            ScheduledExecutorService keepAliveThread,
            LongSupplier nanoTime,
            Random random) {}

    private enum Kind {
        PROPOSAL,
        MESSAGE,
        /** Runs between two groups. */
        TASK
    }

    /** The outcome is null if nobody waits for one. */
    private record Input(Kind kind, int bytes, Runnable action, CompletableFuture<?> outcome) {}

    private final RaftConfig.Limits limits;
    private final RaftStore store;
    private final Replica replica;
    private final Consumer<Throwable> fatal;
    /** Bounded by the counters below, which are guarded by {@code lock}. */
    private final LinkedBlockingQueue<Input> queue = new LinkedBlockingQueue<>();

    private final Object lock = new Object();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final Host host;
    private final ScheduledExecutorService thread;
    private final AtomicBoolean woken = new AtomicBoolean();

    /** Null between turns. */
    private volatile Thread running;

    /** Wakes the loop at the replica's next deadline. Owned by the loop, like {@code drainDeadlineMs}. */
    private Future<?> timer = CompletableFuture.completedFuture(null);

    private long drainDeadlineMs = Long.MAX_VALUE;
    private boolean keepsAlive;
    /** Queued proposals and tasks. */
    private int requests;

    private int messages;
    private long messageBytes;
    private volatile boolean closing;
    private boolean ended;

    private RaftLoop(
            RaftConfig config,
            RaftStore store,
            Transport transport,
            ReplicatedMachine machine,
            Consumer<Throwable> fatal,
            Host host) {
        this.host = host;
        this.limits = config.limits();
        this.store = store;
        this.replica = new Replica(config, store, transport, machine, this::nowMs, host.random());
        this.fatal = fatal;
        this.thread = host.thread();
    }

    /**
     * Loads the store and starts the thread. A sole voter returns once it leads and has applied its whole log; any other node returns
     * without waiting for a leader.
     *
     * @param store taken over, also when the start fails
     * @param fatal told, on the raft loop, why the loop ended by itself; the process should end then
     * @throws StoreFault when the files cannot be read or belong to another node
     */
    public static RaftLoop start(
            RaftConfig config,
            RaftStore store,
            Transport transport,
            ReplicatedMachine machine,
            Consumer<Throwable> fatal) {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1, task -> new Thread(task, THREAD_NAME));
        thread.setRemoveOnCancelPolicy(true);
        ScheduledExecutorService keepAlive =
                new ScheduledThreadPoolExecutor(1, task -> new Thread(task, KEEP_ALIVE_THREAD_NAME));
        return start(
                config, store, transport, machine, fatal, new Host(thread, keepAlive, System::nanoTime, new Random()));
    }

    /** As the other, on the given thread and clock. */
    public static RaftLoop start(
            RaftConfig config,
            RaftStore store,
            Transport transport,
            ReplicatedMachine machine,
            Consumer<Throwable> fatal,
            Host host) {
        RaftLoop loop = new RaftLoop(config, store, transport, machine, fatal, host);
        loop.wake();
        try {
            loop.started.get();
            return loop;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IllegalStateException("the raft loop did not start", e.getCause());
        } catch (InterruptedException e) {
            loop.close();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the metadata log was replayed", e);
        }
    }

    @Override
    public CompletableFuture<Long> propose(byte[] entry) {
        CompletableFuture<Long> outcome = new CompletableFuture<>();
        submit(new Input(Kind.PROPOSAL, entry.length, () -> replica.propose(entry, outcome), outcome));
        return outcome;
    }

    /**
     * Runs a task on the raft loop between two batches of entries. It does not wait for a quorum: only on a sole voter has everything
     * that was proposed before it been applied. Completes with the index applied last before it. Thread-safe. An exception of the task
     * is fatal to the loop.
     */
    public CompletableFuture<Long> onLoop(Runnable task) {
        return supply(() -> {
            task.run();
            return replica.appliedIndex();
        });
    }

    /**
     * Gives up the leader without waiting for its timeout, if it has this ID. Call it when that node's process seems to have ended. The leader
     * stays if a majority still hears it.
     */
    public void abandonLeader(int id) {
        submit(new Input(Kind.TASK, 0, () -> replica.abandonLeader(id), new CompletableFuture<>()));
    }

    /** See {@link RaftStore#files}. The caller reads them on its own thread. */
    public CompletableFuture<List<StoredFile>> files() {
        return supply(store::files);
    }

    /** See {@link RaftStore#repair}. */
    public CompletableFuture<StoredFile.Outcome> repair(String file) {
        return supply(() -> store.repair(file));
    }

    /** As {@link #close}. A sole voter first stores a snapshot, because no other node could repair its log at the next start. */
    public void closeWithSnapshot() {
        submit(new Input(Kind.TASK, 0, replica::snapshotIfSoleVoter, new CompletableFuture<>()));
        close();
    }

    private <T> CompletableFuture<T> supply(Supplier<T> task) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        submit(new Input(Kind.TASK, 0, () -> outcome.complete(task.get()), outcome));
        return outcome;
    }

    @Override
    public void receive(byte[] message) {
        synchronized (lock) {
            if (!ended && messages < MESSAGES_MAX && messageBytes + message.length <= MESSAGE_BYTES_MAX) {
                enqueue(new Input(Kind.MESSAGE, message.length, () -> replica.receive(message), null));
            }
        }
    }

    @Override
    public CompletableFuture<Void> addVoter(int id, UUID directoryId) {
        return call(() -> replica.addVoter(id, directoryId));
    }

    @Override
    public CompletableFuture<Void> removeVoter(int id, UUID directoryId) {
        return call(() -> replica.removeVoter(id, directoryId));
    }

    @Override
    public CompletableFuture<Void> resign() {
        return call(replica::resign);
    }

    @Override
    public Quorum quorum() {
        return replica.quorum();
    }

    @Override
    public long term() {
        return replica.term();
    }

    @Override
    public long appliedIndex() {
        return replica.appliedIndex();
    }

    /** Finishes what was proposed before, waiting at most 1 s for other voters, and closes the store. Returns within 30 s. */
    @Override
    public void close() {
        synchronized (lock) {
            closing = true;
            if (!ended) {
                wake();
            }
        }
        if (Thread.currentThread().equals(running)) {
            return;
        }
        try {
            if (!thread.awaitTermination(CLOSE_MS_MAX, TimeUnit.MILLISECONDS)) {
                LOG.atError().addKeyValue("waitedMs", CLOSE_MS_MAX).log("the raft loop did not end: its disk hangs");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private long nowMs() {
        return Math.floorDiv(host.nanoTime().getAsLong(), 1_000_000);
    }

    private CompletableFuture<Void> call(Supplier<CompletableFuture<Void>> operation) {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        Runnable action = () -> operation.get().whenComplete((result, failure) -> {
            if (failure == null) {
                outcome.complete(null);
            } else {
                outcome.completeExceptionally(failure);
            }
        });
        submit(new Input(Kind.TASK, 0, action, outcome));
        return outcome;
    }

    private void submit(Input input) {
        ProposalFailed refused = null;
        synchronized (lock) {
            if (closing || ended) {
                refused = new ProposalFailed(Reason.NOT_LEADER, CLOSED);
            } else if (requests >= limits.queuedProposalsMax() + (input.kind() == Kind.TASK ? TASKS_MAX : 0)) {
                refused = new ProposalFailed(
                        Reason.OVERLOADED, requests + " changes of metadata are waiting already; try again later");
            } else {
                enqueue(input);
            }
        }
        if (refused != null) {
            input.outcome().completeExceptionally(refused);
        }
    }

    private void enqueue(Input input) {
        count(input, 1);
        queue.add(input);
        wake();
    }

    private void count(Input input, int change) {
        synchronized (lock) {
            if (input.kind() == Kind.MESSAGE) {
                messages += change;
                messageBytes += (long) change * input.bytes();
            } else {
                requests += change;
            }
        }
    }

    private boolean hasRequests() {
        synchronized (lock) {
            return requests > 0;
        }
    }

    private void wake() {
        if (!woken.getAndSet(true)) {
            thread.execute(() -> {
                woken.set(false);
                turn();
            });
        }
    }

    private void turn() {
        if (thread.isShutdown()) {
            return;
        }
        running = Thread.currentThread();
        timer.cancel(false);
        try {
            if (!started.isDone()) {
                replica.start();
                started.complete(null);
            }
            step();
            startKeepAlive();
            if (drained()) {
                end(CLOSED);
                store.close();
            } else if (queue.isEmpty()) {
                timer = thread.schedule(this::turn, replica.nextDeadlineMs() - nowMs(), TimeUnit.MILLISECONDS);
            } else {
                wake();
            }
        } catch (Throwable failure) {
            fail(failure);
        } finally {
            running = null;
        }
    }

    /** A sole voter and an observer never need the thread. */
    private void startKeepAlive() {
        if (!keepsAlive && quorum().voter() && quorum().voters().size() > 1) {
            keepsAlive = true;
            host.keepAliveThread()
                    .scheduleWithFixedDelay(
                            replica::keepAlive, KeepAlive.PERIOD_MS, KeepAlive.PERIOD_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Whether a closing loop has nothing left to wait for. */
    private boolean drained() {
        if (!closing || hasRequests()) {
            return false;
        }
        drainDeadlineMs = Math.min(drainDeadlineMs, nowMs() + DRAIN_MS_MAX);
        return !replica.hasProposals() || replica.quorum().leaderId() < 0 || nowMs() >= drainDeadlineMs;
    }

    private void fail(Throwable failure) {
        try {
            store.close();
        } catch (RuntimeException | Error e) {
            failure.addSuppressed(e);
        }
        end("the metadata log failed (" + failure + ")");
        if (!started.completeExceptionally(failure)) {
            if (failure instanceof RolledBack) {
                LOG.warn(failure.getMessage());
            } else {
                LOG.atError().setCause(failure).log("the raft loop has failed");
            }
            fatal.accept(failure);
        }
    }

    /** One group: the inputs up to the next task or the size of a batch. */
    private void step() {
        Input next = queue.poll();
        long bytes = 0;
        for (int taken = 1; next != null; taken++) {
            count(next, -1);
            if (next.kind() == Kind.TASK) {
                runTask(next);
                break;
            }
            next.action().run();
            bytes += next.bytes();
            next = bytes < limits.batchBytesMax() && taken < GROUP_INPUTS_MAX ? queue.poll() : null;
        }
        replica.work();
    }

    private void runTask(Input task) {
        boolean done = false;
        try {
            replica.work();
            task.action().run();
            done = true;
        } finally {
            if (!done && task.outcome() != null) {
                task.outcome()
                        .completeExceptionally(new ProposalFailed(Reason.OUTCOME_UNKNOWN, "the metadata log failed"));
            }
        }
    }

    private void end(String cause) {
        List<Input> left = new ArrayList<>();
        synchronized (lock) {
            ended = true;
            queue.drainTo(left);
            thread.shutdown();
            host.keepAliveThread().shutdown();
        }
        replica.stop(cause);
        for (Input input : left) {
            if (input.outcome() != null) {
                input.outcome().completeExceptionally(new ProposalFailed(Reason.NOT_LEADER, CLOSED));
            }
        }
    }
}
