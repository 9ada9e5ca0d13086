package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.TailStart;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.leader.RecordComparison.Result;
import io.kagami.mirror.push.leader.RecordComparison.Rules;
import io.kagami.protocol.records.BatchView;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Finds where the tail of a stopped partition's source begins. Two logs are equal up to some offset and differ from there on, so the number of fetches
 * is logarithmic. It compares records, because an export or a push changes batches and leader epochs. Used on the mirror's loop only.
 */
record TailLocator(PushContext context, MirrorPartition id, TailRange range) {
    private static final int PROBE_BYTES = 64 << 10;
    private static final int GROWTH = 16;
    private static final long NONE = Long.MAX_VALUE;

    /**
     * A search for the last equal record in [low, high).
     *
     * @param stride the next probe begins at most this far below {@code high}
     * @param diverged whether a record from {@code high} on has differed
     */
    private record Search(long low, long high, long stride, boolean diverged) {
        long nextProbe() {
            return Math.max(low + (high - low) / 2, high - stride);
        }

        Search after(long from, Probe probe) {
            long equalEnd = probe.result().equalEnd();
            boolean differs = probe.lackingOffset() != NONE;
            long longer = Math.min(stride, Long.MAX_VALUE / GROWTH) * GROWTH;
            if (equalEnd <= from) {
                return new Search(low, from, longer, diverged || differs);
            }
            if (equalEnd > probe.lackingOffset()) {
                return new Search(low, probe.lackingOffset(), longer, true);
            }
            boolean found = differs || probe.result().nextOffset() >= high;
            return new Search(equalEnd, found ? equalEnd : high, longer, diverged || differs);
        }
    }

    /** @param lackingOffset where the first batch that this cluster lacks begins, or {@link #NONE} */
    private record Probe(Result result, long lackingOffset) {}

    CompletableFuture<TailStart> locate() {
        long known = Math.min(range.commonOffset(), range.toOffset());
        return context.client()
                .metadata(id.topic())
                .thenCompose(leaders -> finish(new Search(range.fromOffset(), known, 1, false)))
                .thenCompose(below -> below.diverged() ? completedFuture(below.low()) : searchAbove())
                .thenApply(TailStart::new);
    }

    /** The first probe ends the search if the source has continued with records of its own. */
    private CompletableFuture<Long> searchAbove() {
        long from = Math.max(range.commonOffset(), range.fromOffset());
        return narrow(new Search(from, range.toOffset(), Long.MAX_VALUE, false), from)
                .thenCompose(this::finish)
                // A marker can be the only sign that the source has committed what the stop aborted.
                .thenCompose(above -> above.low() > from || range.aborted().isEmpty()
                        ? skipMarkers(above.low())
                        : completedFuture(from))
                .thenApply(start -> start > from ? start : range.commonOffset());
    }

    private CompletableFuture<Long> skipMarkers(long from) {
        return probe(TargetSurvey.unrelatedRules(range.toOffset()), from, range.toOffset(), batch -> true)
                .thenApply(
                        probe -> Math.min(probe.lackingOffset(), probe.result().nextOffset()));
    }

    private CompletableFuture<Search> finish(Search first) {
        return context.flow()
                .iterate(first, search -> search.low() >= search.high(), search -> narrow(search, search.nextProbe()));
    }

    /** Only an offset that both logs have is evidence, because retention and compaction explain the gaps in either. */
    private CompletableFuture<Search> narrow(Search search, long from) {
        long to = Math.min(search.high(), context.log(id).lastStableOffset());
        Rules sparse = new Rules(
                Rules.NO_PRODUCER,
                to,
                false,
                to,
                TargetSurvey.unrelatedRules(to).known(),
                to);
        return firstLocalOffset(from, to)
                .thenCompose(first -> probe(sparse, first, to, batch -> provesDivergence(batch, first)))
                .thenApply(probe -> search.after(from, probe));
    }

    /** The stop may have aborted the batch, or retention may have deleted it during the fetch. On a reader thread. */
    private boolean provesDivergence(BatchView batch, long from) {
        return Math.max(from, batch.baseOffset()) >= context.log(id).view().startOffset()
                && (batch.lastOffset() >= range.commonOffset() || !RemoteSalvage.isInTail(batch, range));
    }

    private CompletableFuture<Long> firstLocalOffset(long from, long to) {
        return context.flow().on(context.scan(id, from, log -> {
            long start = Math.max(from, log.view().startOffset());
            try (Decompression decompression = new Decompression()) {
                LogCursor cursor =
                        new LogCursor(decompression, offset -> Batches.await(log, offset, PROBE_BYTES), start, to);
                return Math.max(start, cursor.offset());
            }
        }));
    }

    /** Compares one fetch, which is repeated if a quota has left it empty. */
    private CompletableFuture<Probe> probe(Rules rules, long from, long to, Predicate<BatchView> counts) {
        LogComparer.Pair pair = new LogComparer.Pair(id, range.sourceTopicId(), rules);
        AtomicLong lacking = new AtomicLong(NONE);
        return context.flow()
                .iterate(
                        Result.at(from), result -> from >= to || result.nextOffset() > from, empty -> context.comparer()
                                .step(pair, from, to, PROBE_BYTES, (batches, lastHash) -> {
                                    batches.stream()
                                            .filter(counts)
                                            .findFirst()
                                            .ifPresent(batch -> lacking.set(Math.max(from, batch.baseOffset())));
                                    return completedFuture(null);
                                }))
                .thenApply(result -> new Probe(result, lacking.get()));
    }
}
