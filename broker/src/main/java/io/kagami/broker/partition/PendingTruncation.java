package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.Mirroring.Pending;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * One replica's progress with the truncation that the metadata has for it. Nothing is stored here: the log does not grow until the metadata
 * has recorded the truncation as applied, so repeating it after a restart is harmless. Used on the partition's loop.
 */
final class PendingTruncation {
    private final int self;
    private final DirectoryEvidence evidence;
    private final Runnable onDurable;
    private long appliedIndex = -1;
    private volatile long durableIndex = -1;
    /** Completes when all truncations so far are on disk; null before the first. */
    private CompletionStage<Void> flushing;

    /** A truncation before the log went offline may have taken effect without a stamp. */
    private boolean stampOwed;

    PendingTruncation(LocalNode node, Runnable onDurable) {
        this.self = node.id();
        this.evidence = node.evidence();
        this.onDurable = onDurable;
    }

    Optional<Pending> due(Mirroring mirroring) {
        return Optional.ofNullable(mirroring.pending().get(self)).filter(pending -> pending.index() != appliedIndex);
    }

    /** Completes when a truncation is flushed, and no copy of the log directory from before it counts as current. */
    CompletionStage<Void> durable(CompletionStage<Void> flushed) {
        return flushed.thenCompose(nothing -> evidence.restamp());
    }

    /** A failed flush takes the log offline, and the truncation is repeated when it is {@link #reopened}. */
    void applied(Pending pending, boolean changed, Supplier<CompletionStage<Void>> flush) {
        appliedIndex = pending.index();
        // An empty log may replace a deleted one of the same topic id, which an earlier copy of the directory has.
        CompletionStage<Void> durable = changed || stampOwed
                ? durable(flush.get())
                : pending.truncation().restarts() ? evidence.restamp() : CompletableFuture.completedFuture(null);
        stampOwed = false;
        flushing = flushing == null ? durable : flushing.thenCompose(earlier -> durable);
        flushing.thenRun(() -> {
            durableIndex = pending.index();
            onDurable.run();
        });
    }

    /** Recovery may have brought back what was truncated. */
    void reopened() {
        appliedIndex = -1;
        durableIndex = -1;
        flushing = null;
        stampOwed = true;
    }

    /** Any thread. */
    long durableIndex() {
        return durableIndex;
    }
}
