package io.kagami.raft;

import io.kagami.raft.ProposalFailed.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the thread {@code raft-loop}, which drives a {@link Replica} with groups of inputs from a bounded queue. Whatever goes wrong in
 * it is fatal: proposals in flight fail with OUTCOME_UNKNOWN and the fatal handler is called.
 */
public final class RaftLoop implements Raft {
    public static final String THREAD_NAME = "raft-loop";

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
    private final Thread thread;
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
            Consumer<Throwable> fatal) {
        this.limits = config.limits();
        this.store = store;
        this.replica = new Replica(config, store, transport, machine, RaftLoop::nowMs, new Random());
        this.fatal = fatal;
        this.thread = new Thread(this::run, THREAD_NAME);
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
        RaftLoop loop = new RaftLoop(config, store, transport, machine, fatal);
        loop.thread.start();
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
        CompletableFuture<Long> outcome = new CompletableFuture<>();
        Runnable action = () -> {
            task.run();
            outcome.complete(replica.appliedIndex());
        };
        submit(new Input(Kind.TASK, 0, action, outcome));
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
            if (!closing) {
                closing = true;
                enqueue(new Input(Kind.TASK, 0, () -> {}, null));
            }
        }
        if (Thread.currentThread().equals(thread)) {
            return;
        }
        try {
            thread.join(CLOSE_MS_MAX);
            if (thread.isAlive()) {
                LOG.atError().addKeyValue("waitedMs", CLOSE_MS_MAX).log("the raft loop did not end: its disk hangs");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static long nowMs() {
        return Math.floorDiv(System.nanoTime(), 1_000_000);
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

    private void run() {
        try (store) {
            replica.start();
            started.complete(null);
            while (!closing || hasRequests()) {
                step();
            }
            long deadlineMs = nowMs() + DRAIN_MS_MAX;
            while (replica.hasProposals() && replica.quorum().leaderId() >= 0 && nowMs() < deadlineMs) {
                step();
            }
            end(CLOSED);
        } catch (Throwable failure) {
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
    }

    /** One group: the inputs up to the next task or the size of a batch. */
    private void step() throws InterruptedException {
        Input next = queue.poll(replica.nextDeadlineMs() - nowMs(), TimeUnit.MILLISECONDS);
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
        }
        replica.stop(cause);
        for (Input input : left) {
            if (input.outcome() != null) {
                input.outcome().completeExceptionally(new ProposalFailed(Reason.NOT_LEADER, CLOSED));
            }
        }
    }
}
