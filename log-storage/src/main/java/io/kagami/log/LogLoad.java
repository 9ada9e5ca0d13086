package io.kagami.log;

import io.kagami.log.LogFetch.Kind;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.ScanStart;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Brings the batches of a fetch into the page cache in pieces, and then verifies them. The methods wait for the disk, and fail as
 * {@link LogView#read} does. Between two calls it holds no lease, so it can be dropped at any time. One thread at a time.
 */
public final class LogLoad {
    /** Large enough for a disk to read at its full rate, and small enough for other readers to get their turn. */
    public static final int PIECE_BYTES = 1 << 20;

    private final SegmentedView view;
    private final LogFetch fetch;

    /** What is to be loaded; null until the first piece, and if there is nothing. */
    private SegmentRange planned;

    private int loadedBytes;

    /** What {@link LogFetches#take} needs in order to serve the batches without the disk. It holds no lease. Immutable. */
    public static final class Result {
        private final Optional<SegmentRange> range;
        private final long endOffset;
        private final long upperOffset;
        private final List<AbortedTxn> aborted;
        private final boolean wasSuspect;

        private Result(Optional<SegmentRange> range, long endOffset, long upperOffset, List<AbortedTxn> aborted) {
            this.range = range;
            this.endOffset = endOffset;
            this.upperOffset = upperOffset;
            this.aborted = aborted;
            this.wasSuspect =
                    range.filter(each -> each.segment().integrity().isSuspect()).isPresent();
        }

        /** Whether the load has found no batch. */
        public boolean isEmpty() {
            return endOffset < 0;
        }

        /** Empty if the batches are evicted, or if there are none. */
        Optional<SegmentRange> range() {
            return range;
        }

        long endOffset() {
            return endOffset;
        }

        long upperOffset() {
            return upperOffset;
        }

        List<AbortedTxn> aborted() {
            return aborted;
        }

        boolean wasSuspect() {
            return wasSuspect;
        }
    }

    LogLoad(SegmentedView view, LogFetch fetch) {
        this.view = view;
        this.fetch = fetch;
    }

    /** Whether the load will find its batches in memory. This reads only the offset index. */
    public boolean isCached() {
        if (!view.isLocalFrom(fetch.offset())) {
            return true; // Evicted batches are downloaded by other threads.
        }
        int index = view.segments().floor(fetch.offset());
        Segment segment = view.segments().get(index);
        return view.withLease(segment, () -> {
            int from = segment.below(fetch.offset());
            long to = Math.min(
                    (long) segment.above(fetch.offset()) + fetch.bytesMax(),
                    Math.min(view.limit(index), segment.above(fetch.upperOffset())));
            // A damaged index can give any position.
            return from >= 0 && from < to && segment.pages().isCached(from, (int) (to - from));
        });
    }

    /** Returns whether another piece follows. */
    public boolean loadPiece() {
        if (planned == null && view.isLocalFrom(fetch.offset())) {
            planned = plan();
        }
        if (planned == null) {
            return false;
        }
        int bytes = Math.min(PIECE_BYTES, planned.sizeInBytes() - loadedBytes);
        load(planned.segment(), planned.from() + loadedBytes, bytes);
        loadedBytes += bytes;
        return loadedBytes < planned.sizeInBytes();
    }

    /** The range need not end with a batch, because finding that end first would turn one sequential read into two. */
    private SegmentRange plan() {
        int index = view.segments().floor(fetch.offset());
        Segment segment = view.segments().get(index);
        return view.withLease(segment, () -> {
            int limit = view.limit(index);
            BatchScan first = segment.find(fetch.offset(), limit, BatchScan.threadWindow());
            if (first == null) {
                return null;
            }
            int from = (int) first.position();
            long end = Math.min((long) from + fetch.bytesMax(), Math.min(limit, segment.above(fetch.upperOffset())));
            return new SegmentRange(segment, from, (int) Math.max(from + first.sizeInBytes(), end), first.baseOffset());
        });
    }

    private void load(Segment segment, int position, int bytes) {
        view.withLease(segment, () -> {
            segment.pages().load(position, bytes);
            return null;
        });
    }

    /** Reads and verifies the batches. Those for a follower are all verified, since they have come from the disk. */
    public Result finish() {
        long upper = view.belowDamage(fetch);
        Optional<LogSlice> found = fetch.kind().isConsumer()
                ? view.readForConsumer(fetch.offset(), upper, fetch.bytesMax(), true)
                : view.readVerified(fetch.offset(), upper, fetch.bytesMax(), true);
        if (found.isEmpty()) {
            return new Result(Optional.empty(), -1, upper, List.of());
        }
        try (LogSlice slice = found.get()) {
            Optional<SegmentRange> range =
                    slice instanceof SegmentSlice local ? Optional.of(local.range()) : Optional.empty();
            range.filter(each -> !isLoaded(each))
                    .ifPresent(each -> load(each.segment(), each.from(), each.sizeInBytes()));
            long end = range.map(each -> view.endOffsetOf(each, ScanStart.SEGMENT))
                    .orElseGet(() -> ((RemoteLog.Slice) slice).endOffset());
            List<AbortedTxn> aborted =
                    fetch.kind() == Kind.COMMITTED ? view.abortedIn(slice.firstBatchOffset(), end) : List.of();
            return new Result(range, end, upper, aborted);
        }
    }

    private boolean isLoaded(SegmentRange range) {
        return planned != null
                && planned.segment() == range.segment()
                && planned.from() <= range.from()
                && range.to() <= planned.from() + loadedBytes;
    }

    /** Ends a read-ahead in place of {@link #finish}: it checks CRCs, so that the consumer's next fetch need not wait for that. */
    public void checkAhead() {
        if (planned != null
                && fetch.kind().isConsumer()
                && planned.segment().integrity().isCold(planned.from())) {
            view.withLease(planned.segment(), this::checkPlanned);
        }
    }

    private Void checkPlanned() throws IOException {
        planned.segment().integrity().readAhead(planned.from(), planned.sizeInBytes());
        return null;
    }
}
