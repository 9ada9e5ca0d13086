package io.kagami.log;

import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.Round;
import io.kagami.log.clean.core.DirtyRange;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Compaction of one log: what of it is dirty, and the way of the compacted segments back into it. Pictures are taken and segments swapped by
 * the log's writer; all between happens on the thread that asks.
 */
final class LogCleaning {
    private final SegmentedLog log;
    private final SegmentChain chain;
    private final RecoveryPoint recovery;
    private volatile long cleanedTo;
    /** The end of the last round that has replaced a segment, even if it was then abandoned. Writer only. */
    private long replacedTo = -1;

    /** Whether the dirty segments may have a {@link #surplusBytes surplus}, however small their share is. */
    private volatile boolean unfinished;

    LogCleaning(SegmentedLog log, SegmentChain chain, RecoveryPoint recovery, long cleanedTo) {
        this.log = log;
        this.chain = chain;
        this.recovery = recovery;
        this.cleanedTo = cleanedTo;
    }

    /** End of the last compaction, -1 when there was none. Any thread. */
    long cleanedTo() {
        return cleanedTo;
    }

    /** See {@link LogView#replacedTo}. Writer only. */
    long replacedTo() {
        return Math.max(cleanedTo, replacedTo);
    }

    /** Another log's compaction may have replaced records here with those below the offset. Writer only. */
    void onReplacedElsewhere(long offset) {
        replacedTo = Math.max(replacedTo, offset);
    }

    /** The log ends here now. Writer only. */
    void lowerTo(long offset) {
        long lower = Math.min(cleanedTo, offset);
        cleanedTo = lower;
        replacedTo = Math.min(replacedTo, offset);
    }

    /** Any thread. */
    Optional<DirtyRange> dirty(long nowMs, long bound) {
        LogOptions.Compaction policy = log.options().compaction();
        if (!policy.enabled() || hasEvicted()) {
            return Optional.empty();
        }
        SegmentedView view = log.view();
        return Optional.of(range(view, policy, nowMs, Math.min(bound, view.lastStableOffset())));
    }

    /** The removal of a tombstone would revive the evicted records of its key. */
    private boolean hasEvicted() {
        return !log.view().evicted().isEmpty();
    }

    private DirtyRange range(SegmentedView view, LogOptions.Compaction policy, long nowMs, long bound) {
        DirtyRange.Lags lags = new DirtyRange.Lags(policy.minLagMs(), policy.maxLagMs());
        DirtyRange range = DirtyRange.of(view.facts(), view.startOffset(), cleanedTo, bound, lags, nowMs);
        return unfinished && policy.minDirtyRatio() < 1
                ? new DirtyRange(
                        range.firstDirtyOffset(),
                        range.uncleanableOffset(),
                        range.cleanBytes(),
                        range.cleanableBytes(),
                        true)
                : range;
    }

    /** Makes the next compaction due, whatever the dirty ratio. */
    void requestCompaction() {
        unfinished = true;
    }

    /**
     * The bytes that size retention must not count yet. A log that was filled from a copy has records that compaction had removed from the original,
     * and deleting its oldest segments because of those would lose live keys. So a compaction that is due comes first. Writer only.
     */
    long surplusBytes(long nowMs) {
        if (!log.options().compactsAndLimitsSize()) {
            return 0;
        }
        LogOptions.Compaction policy = log.options().compaction();
        SegmentedView view = log.view();
        DirtyRange range = range(view, policy, nowMs, view.lastStableOffset());
        if (hasEvicted()) {
            return view.evicted().sizeInBytes() + range.cleanBytes() + range.cleanableBytes();
        }
        // If the segments after the dirty ones reach the limit by themselves, the compaction can save nothing.
        long laterBytes = view.sizeInBytes() - range.cleanBytes() - range.cleanableBytes();
        return range.isDue(policy.minDirtyRatio())
                        && laterBytes < log.options().retention().bytes()
                ? range.cleanableBytes()
                : 0;
    }

    /** See {@link PartitionLog#compact}. */
    Cleaned compact(Compactor compactor, long nowMs, LongSupplier bound, LongSupplier removalBound, Executor writer)
            throws CleaningFailed, Pace.Stopped {
        log.forceSealed(); // what survives depends on records that must not be lost any more
        Compactor.Turn turn = compactor.newTurn();
        Cleaned first = runRound(turn, nowMs, bound, removalBound, writer);
        boolean stillDue = first.mapFull()
                && dirty(nowMs, bound.getAsLong())
                        .filter(range -> range.isDue(log.options().compaction().minDirtyRatio()))
                        .isPresent();
        return stillDue ? first.plus(runRound(turn, nowMs, bound, removalBound, writer)) : first;
    }

    private Cleaned runRound(
            Compactor.Turn turn, long nowMs, LongSupplier bound, LongSupplier removalBound, Executor writer)
            throws CleaningFailed, Pace.Stopped {
        Taken taken = onWriter(writer, () -> take(nowMs, bound));
        if (taken == null) {
            return Cleaned.nothing();
        }
        Swapping swap = new Swapping(writer, bound, removalBound, taken.generation());
        try {
            Cleaned done = turn.run(taken.round(swap));
            if (done.kind() == Cleaned.Kind.DONE) {
                chain.forceIfChanged();
                onWriter(writer, () -> {
                    if (swap.allows(done.cleanedTo())) {
                        cleanedTo = done.cleanedTo();
                        unfinished = done.mapFull() && log.options().compactsAndLimitsSize();
                        log.publish();
                    }
                    return null;
                });
            }
            return done;
        } catch (IOException e) {
            throw new CleaningFailed("cannot compact log " + log.name() + " in " + chain.directory() + ": " + e, e);
        }
    }

    private record Taken(int generation, RoundMaker maker) {
        Round round(Round.Swap swap) {
            return maker.make(swap);
        }
    }

    private interface RoundMaker {
        Round make(Round.Swap swap);
    }

    /** The picture; null when there is nothing to compact. Writer only. */
    private Taken take(long nowMs, LongSupplier bound) {
        LogOptions options = log.options();
        if (!options.compaction().enabled() || log.offline() || hasEvicted()) {
            return null;
        }
        SegmentedView view = log.view();
        long upTo = Math.min(Math.min(bound.getAsLong(), view.lastStableOffset()), recovery.point());
        DirtyRange dirty = range(view, options.compaction(), nowMs, upTo);
        if (dirty.firstDirtyOffset() >= dirty.uncleanableOffset()) {
            return null;
        }
        SegmentList list = view.segments();
        List<SegmentFacts> facts = view.facts();
        Set<Long> producers = log.producers().ids();
        return new Taken(
                recovery.cuts(),
                swap -> new Round(
                        chain.disk(),
                        chain.directory(),
                        list.first(list.count() - 1).all(),
                        facts.subList(0, facts.size() - 1),
                        dirty,
                        list,
                        producers,
                        chain.settings(),
                        options.segmentBytes(),
                        options.compaction().deleteRetentionMs(),
                        nowMs,
                        swap));
    }

    /** Runs a task on the writer's thread and waits for it. */
    static <T> T onWriter(Executor writer, Supplier<T> task) throws Pace.Stopped {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            writer.execute(() -> {
                try {
                    result.complete(task.get());
                } catch (RuntimeException | Error e) {
                    result.completeExceptionally(e);
                }
            });
            return result.join();
        } catch (RejectedExecutionException e) {
            throw new Pace.Stopped();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            if (e.getCause() instanceof Error broken) {
                throw broken;
            }
            throw e;
        }
    }

    private final class Swapping implements Round.Swap {
        private final Executor writer;
        private final LongSupplier bound;
        private final LongSupplier removalBound;
        private final int generation;

        Swapping(Executor writer, LongSupplier bound, LongSupplier removalBound, int generation) {
            this.writer = writer;
            this.bound = bound;
            this.removalBound = removalBound;
            this.generation = generation;
        }

        @Override
        public boolean valid() {
            return !log.offline()
                    && recovery.cuts() == generation
                    && !log.integrity().orElseThrow().needsRepair();
        }

        /** Writer only. */
        boolean allows(long roundEnd) {
            return valid() && log.options().compaction().enabled() && roundEnd <= bound.getAsLong();
        }

        @Override
        public long removalBound() {
            return removalBound.getAsLong();
        }

        @Override
        public boolean replace(List<Segment> old, Segment cleaned, long roundEnd, long removedEnd)
                throws IOException, Pace.Stopped {
            if (!valid()) {
                return false;
            }
            // On this thread, so that the writer does not wait for the fsync and a full disk fails only the compaction.
            log.removals().reserve(Math.max(removedEnd, log.view().removals().endOffset()));
            return onWriter(writer, () -> {
                if (!allows(roundEnd)) {
                    return false;
                }
                replacedTo = Math.max(replacedTo, roundEnd);
                return log.replace(old, cleaned, removedEnd);
            });
        }
    }
}
