package io.kagami.mirror.push;

import io.kagami.mirror.core.align.LedgerEntry;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.records.BatchView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds in the ledger which of the other cluster's offsets any command has saved since a stop. The journal of {@code salvage produce} covers
 * only one node, so a record in the files of two nodes would be appended twice.
 *
 * <p>The other cluster can use an offset again. An entry's mark therefore identifies its file's last batch, and the entry counts only while that
 * cluster still has the batch, which shows that its log was not truncated within the file. Used on the mirror's loop, except {@link #mark}.
 */
record EarlierSalvage(PushContext context, LogComparer.Pair pair, long stopId) {
    /** @param files each covers all offsets from the requested one to {@code endOffset}; empty if none of them is saved */
    record Span(long endOffset, List<LedgerEntry> files) {}

    /** The mark of a file that ends with this batch. */
    long mark(BatchView last) {
        return mark(last.bytes().hashCode());
    }

    private long mark(int batchHash) {
        return TailRange.mark(stopId, 31 * pair.targetTopicId().hashCode() + batchHash);
    }

    /** @param to must not exceed the other log's last stable offset */
    CompletableFuture<Span> next(long from, long to) {
        SalvageQuery query = new SalvageQuery(
                pair.id().topicId(),
                pair.id().partition(),
                TailRange.firstMark(stopId),
                TailRange.firstMark(stopId + 1),
                from);
        return context.flow().on(context.mirror().ledger().salvages(query)).thenCompose(entries -> {
            long nextFile = entries.stream()
                    .mapToLong(LedgerEntry::firstOffset)
                    .filter(first -> first > from)
                    .reduce(to, Math::min);
            List<LedgerEntry> covering = entries.stream()
                    .filter(entry -> entry.firstOffset() <= from && entry.lastOffset() < to)
                    .toList();
            return context.flow().each(covering, 1, this::confirm).thenApply(confirmed -> {
                List<LedgerEntry> files =
                        confirmed.stream().flatMap(Optional::stream).toList();
                return new Span(
                        files.stream().mapToLong(file -> file.lastOffset() + 1).reduce(nextFile, Math::min), files);
            });
        });
    }

    private CompletableFuture<Optional<LedgerEntry>> confirm(LedgerEntry entry) {
        return context.comparer()
                .hashBatch(pair.id(), pair.targetTopicId(), entry.lastOffset())
                .thenApply(hash -> mark(hash) == entry.mark() ? Optional.of(entry) : Optional.empty());
    }
}
