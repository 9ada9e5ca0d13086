package io.kagami.log.clean;

import io.kagami.log.clean.core.TransactionSweep;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.segment.AbortedSearch;
import io.kagami.log.segment.AbortedTxnIndex;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.util.List;

/**
 * Reads the aborted transactions for a {@link TransactionSweep} in pages. It stays ahead of the batches, so it never needs a segment that the
 * compaction has already replaced.
 */
final class AbortedFeed {
    private static final int PAGE_ENTRIES = 2048;

    private final SegmentList segments;
    private final Pace pace;
    private final TransactionSweep sweep = new TransactionSweep();
    /** The sweep has received every transaction that begins below this offset. */
    private long endOffset;

    /** @param fromOffset where the sweep begins */
    AbortedFeed(SegmentList segments, long fromOffset, Pace pace) throws IOException, Pace.Stopped {
        this.pace = pace;
        this.segments = segments;
        this.endOffset = fromOffset;
        expect(AbortedSearch.overlapping(segments, fromOffset, fromOffset, Integer.MAX_VALUE));
    }

    private void expect(List<Aborted> transactions) throws Pace.Stopped {
        sweep.expect(transactions);
        pace.spent((long) transactions.size() * AbortedTxnIndex.ENTRY_BYTES);
    }

    TransactionSweep sweep() {
        return sweep;
    }

    /** Must precede each batch that the sweep takes. */
    void advanceTo(long lastOffset) throws IOException, Pace.Stopped {
        while (endOffset <= lastOffset && endOffset < Long.MAX_VALUE) {
            List<Aborted> page = AbortedSearch.beginningFrom(segments, endOffset, PAGE_ENTRIES);
            expect(page);
            endOffset = page.size() < PAGE_ENTRIES
                    ? Long.MAX_VALUE
                    : page.get(PAGE_ENTRIES - 1).firstOffset() + 1;
        }
    }
}
