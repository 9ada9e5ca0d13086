package io.kagami.mirror.push.leader;

import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.BatchView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Finds in the ledger which of the other cluster's offsets any command has saved since a stop. A repeated command then adds no second entry for them.
 *
 * <p>The other cluster can use an offset again. An entry's mark therefore identifies its file's last batch, and the entry counts only while that
 * cluster still has the batch, which shows that its log was not truncated within the file. Used on the mirror's loop, except {@link #mark}.
 */
record EarlierSalvage(PushContext context, LogComparer.Pair pair, long stopId) {
    /**
     * @param files each covers all offsets from the requested one to {@code endOffset}; empty if none of them is saved
     * @param lastHash of the batch that precedes {@code endOffset}, or 0 if none of the files ends there
     */
    record Span(long endOffset, List<LedgerEntry> files, int lastHash) {
        static Span unsaved(long endOffset) {
            return new Span(endOffset, List.of(), 0);
        }

        /** Whether a kept range has got its records, and not only a file on one node. */
        boolean isReplicated() {
            return files.stream().anyMatch(entry -> entry.salvaged().keptId().isPresent());
        }
    }

    /** The mark of a file that ends with this batch. */
    long mark(BatchView last) {
        return mark(context.comparer().hash(last));
    }

    long mark(int batchHash) {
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
                    .filter(entry -> entry.firstOffset() <= from)
                    .toList();
            return context.flow()
                    .each(covering, 1, file -> currentHash(file, to))
                    .thenApply(hashes -> span(covering, hashes, nextFile));
        });
    }

    private CompletableFuture<Integer> currentHash(LedgerEntry file, long to) {
        return file.lastOffset() < to
                ? context.comparer().hashBatch(pair.id(), pair.targetTopicId(), file.lastOffset())
                : CompletableFuture.completedFuture(0);
    }

    private Span span(List<LedgerEntry> covering, List<Integer> hashes, long nextFile) {
        List<LedgerEntry> files = new ArrayList<>();

        long end = nextFile;
        int lastHash = 0;
        for (int i = 0; i < covering.size(); i++) {
            LedgerEntry file = covering.get(i);
            int hash = hashes.get(i);
            boolean intact = hash != 0 && mark(hash) == file.mark();
            if (intact) {
                files.add(file);
            }
            if (intact && file.lastOffset() < end) {
                end = file.lastOffset() + 1;
                lastHash = hash;
            }
        }
        return new Span(end, files, lastHash);
    }
}
