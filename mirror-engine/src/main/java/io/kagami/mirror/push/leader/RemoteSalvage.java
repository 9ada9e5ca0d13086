package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.TailStep;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PlainBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** Saves committed batches that only the other cluster has in kept ranges. It needs only the right to read there. */
record RemoteSalvage(PushContext context, MirrorPartition id) {
    /** Saves what one fetch returns of a stopped partition's tail, or skips what an earlier file has. On the mirror's loop. */
    CompletableFuture<TailStep> tail(TailRange range) {
        LogComparer.Pair pair =
                new LogComparer.Pair(id, range.sourceTopicId(), TargetSurvey.unrelatedRules(range.toOffset()));
        EarlierSalvage earlier = new EarlierSalvage(context, pair, range.stopId());
        return context.client()
                .metadata(id.topic())
                .thenCompose(leaders -> earlier.next(range.fromOffset(), range.toOffset()))
                .thenCompose(span -> span.files().isEmpty()
                        ? saveTail(earlier, range, span)
                        : completedFuture(new TailStep(span.endOffset(), 0, span.lastHash())));
    }

    private CompletableFuture<TailStep> saveTail(EarlierSalvage earlier, TailRange range, EarlierSalvage.Span span) {
        AtomicInteger comparedHash = new AtomicInteger();
        AtomicReference<TailStep> kept = new AtomicReference<>();
        return context.comparer()
                .step(
                        earlier.pair(),
                        range.fromOffset(),
                        span.endOffset(),
                        LogComparer.FETCH_BYTES,
                        (lacking, lastHash) -> {
                            List<BatchView> batches = lacking.stream()
                                    .filter(batch -> isInTail(batch, range))
                                    .toList();
                            if (batches.isEmpty()) {
                                comparedHash.set(lastHash.getAsInt());
                                return completedFuture(null);
                            }
                            return keepTail(batches, earlier).thenAccept(kept::set);
                        })
                .thenApply(result ->
                        kept.get() != null ? kept.get() : new TailStep(result.nextOffset(), 0, comparedHash.get()));
    }

    /** A mirrored record that retention or compaction has removed here is not missing. */
    static boolean isInTail(BatchView batch, TailRange range) {
        return batch.lastOffset() >= range.commonOffset()
                || range.aborted().stream()
                        .anyMatch(open ->
                                open.producerId() == batch.producerId() && open.firstOffset() <= batch.baseOffset());
    }

    private CompletionStage<TailStep> keepTail(List<BatchView> batches, EarlierSalvage earlier) {
        int hash = context.comparer().hash(batches.get(batches.size() - 1));
        return keep(
                        batches,
                        LedgerEntry.Kind.TAIL_SALVAGED,
                        earlier.mark(hash),
                        "saved committed records that the source has and this cluster lacks")
                .thenApply(entry -> new TailStep(entry.lastOffset() + 1, records(batches), hash));
    }

    static long records(List<BatchView> batches) {
        return batches.stream()
                .mapToLong(batch -> BatchHeader.recordCount(batch.bytes(), 0))
                .sum();
    }

    /** The batches lose their transactional flag, so that no file depends on a marker in another. On a reader thread. */
    CompletionStage<LedgerEntry> keep(List<BatchView> batches, LedgerEntry.Kind kind, long mark, String action) {
        ByteBuffer bytes = ByteBuffer.allocate(
                batches.stream().mapToInt(BatchView::sizeInBytes).sum());
        batches.forEach(batch -> bytes.put(PlainBatches.committed(batch)));
        long first = batches.get(0).baseOffset();
        long last = batches.get(batches.size() - 1).lastOffset();

        return context.mirror()
                .local()
                .keepTail(id, kind == LedgerEntry.Kind.TAIL_BACKUP, first, last + 1, bytes.flip())
                .thenCompose(file -> context.mirror()
                        .ledger()
                        .add(id.ledgerEntry(
                                context.flow().loop().nowMs(), kind, first, last, mark, file.bytes(), action, file)));
    }
}
