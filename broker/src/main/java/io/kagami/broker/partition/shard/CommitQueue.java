package io.kagami.broker.partition.shard;

import io.kagami.broker.partition.Partition;
import io.kagami.protocol.Causes;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Holds a shard's responses and effects, in order, until every record that was appended before them is committed. The shard meanwhile decides
 * further events, so one replication round trip serves many requests. Used only on the partition's loop.
 */
public final class CommitQueue {
    /** Kafka's default for {@code offsets.commit.timeout.ms}. */
    public static final long TIMEOUT_MS = 5_000;

    private record Held(long endOffset, Runnable action) {}

    private final Partition partition;
    private final int tenure;
    private final Executor loop;
    private final Consumer<Throwable> failed;
    private final ArrayDeque<Held> held = new ArrayDeque<>();
    private long appendedEnd;
    private long committedEnd;
    private boolean abandoned;

    /** @param failed is told when it is unknown whether appended records will be committed */
    CommitQueue(Partition partition, int tenure, Executor loop, Consumer<Throwable> failed) {
        this.partition = partition;
        this.tenure = tenure;
        this.loop = loop;
        this.failed = failed;
    }

    /** The shard's state now includes the records below this offset. */
    void appended(long endOffset) {
        appendedEnd = endOffset;
        CompletableFuture<Void> commit =
                partition.committed(tenure, endOffset, TIMEOUT_MS).toCompletableFuture();
        if (commit.isDone() && !commit.isCompletedExceptionally()) {
            onCommit(endOffset, null);
        } else {
            commit.whenComplete((nothing, failure) -> loop.execute(() -> onCommit(endOffset, failure)));
        }
    }

    /** Runs the action at once if everything is committed. */
    void afterCommit(Runnable action) {
        if (abandoned) {
            return;
        }
        if (held.isEmpty() && committedEnd >= appendedEnd) {
            action.run();
        } else {
            held.add(new Held(appendedEnd, action));
        }
    }

    int size() {
        return held.size();
    }

    /** No action runs after this. */
    void abandon() {
        abandoned = true;
        held.clear();
    }

    private void onCommit(long endOffset, Throwable failure) {
        if (abandoned || endOffset <= committedEnd) {
            return;
        }
        if (failure != null) {
            abandon();
            failed.accept(Causes.of(failure));
            return;
        }
        committedEnd = endOffset;
        while (!held.isEmpty() && held.peek().endOffset() <= committedEnd) {
            held.poll().action().run();
        }
    }
}
