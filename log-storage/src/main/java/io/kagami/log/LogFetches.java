package io.kagami.log;

import io.kagami.log.LogFetch.Kind;
import io.kagami.log.SegmentedView.Check;
import io.kagami.log.segment.AbortedSearch;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.ScanStart;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Serves fetches from one view, on a thread that must not wait for the disk. What {@link #cached} cannot serve needs a {@link LogLoad} on another
 * thread, whose result is then {@linkplain #take taken}. The methods fail as {@link LogView#read} does.
 */
public final class LogFetches {
    private final SegmentedView view;
    private final Executor closer;

    /** @param closer may wait for the disk */
    LogFetches(SegmentedView view, Executor closer) {
        this.view = view;
        this.closer = closer;
    }

    /** Serves recent appends, and evicted batches from their cache. Empty if the fetch needs the disk. */
    public Optional<Fetched> cached(LogFetch fetch) {
        long upper = view.belowDamage(fetch);
        if (!view.hasOffsets(fetch.offset(), upper)) {
            return Optional.of(Fetched.NOTHING);
        }
        if (!view.isLocalFrom(fetch.offset())) {
            return evicted(fetch, upper, Optional.empty());
        }
        int index = view.segments().floor(fetch.offset());
        Segment segment = view.segments().get(index);
        ScanStart start = segment.pages().cachedFrom(fetch.offset()).orElse(null);
        if (start == null || needsTransactionIndex(fetch, upper) || !segment.retainIfOpen()) {
            return Optional.empty();
        }
        try {
            // To trust an earlier CRC check, it would have to ask the disk whether the file was modified.
            Check check = fetch.kind() == Kind.VERIFIED ? Check.ALL : Check.COLD;
            return Optional.ofNullable(
                            view.find(index, fetch.offset(), upper, fetch.bytesMax(), fetch.atLeastOne(), check, start))
                    .map(range -> range.isEmpty() ? Fetched.NOTHING : recent(range, start));
        } finally {
            segment.pages().releaseOn(closer);
        }
    }

    private Fetched recent(SegmentRange range, ScanStart start) {
        return new Fetched(Optional.of(range.lease(closer)), List.of(), () -> view.endOffsetOf(range, start));
    }

    private boolean needsTransactionIndex(LogFetch fetch, long endOffset) {
        return fetch.kind() == Kind.COMMITTED && AbortedSearch.readsFile(view.segments(), fetch.offset(), endOffset);
    }

    /** @param aborted a superset of those of the result, if a load has read them */
    private Optional<Fetched> evicted(LogFetch fetch, long upper, Optional<List<AbortedTxn>> aborted) {
        RemoteLog.Slice slice = view.remote()
                .read(fetch.offset(), view.evicted().endOffset(), upper, fetch.bytesMax())
                .orElse(null);
        if (slice == null) {
            return Optional.empty();
        }
        try (slice) {
            long end = slice.endOffset();
            if (!SegmentedView.fits(slice, upper, fetch.bytesMax(), fetch.atLeastOne())) {
                return Optional.of(Fetched.NOTHING);
            }
            if (aborted.isEmpty() && needsTransactionIndex(fetch, end)) {
                return Optional.empty();
            }
            List<AbortedTxn> listed = aborted.map(all -> beginningBelow(all, end))
                    .orElseGet(() -> fetch.kind() == Kind.COMMITTED ? view.abortedIn(slice) : List.of());
            return Optional.of(new Fetched(Optional.of(slice.retain()), listed, () -> end));
        }
    }

    private static List<AbortedTxn> beginningBelow(List<AbortedTxn> aborted, long offset) {
        return aborted.stream().filter(each -> each.firstOffset() < offset).toList();
    }

    /** About how many bytes a load would read. */
    public long estimate(LogFetch fetch) {
        int index = view.segments().floor(fetch.offset());
        Segment segment = view.segments().get(index);
        long end = view.endOffsetOf(index);
        double share = (double) (Math.min(end, fetch.upperOffset()) - fetch.offset())
                / Math.max(1, end - segment.baseOffset());
        return Math.min(fetch.bytesMax(), (long) (share * segment.size()));
    }

    /** It reads one whole batch whatever the fetch says, because the fetch that takes it may have room. */
    public LogLoad load(LogFetch fetch) {
        return new LogLoad(view, fetch);
    }

    /**
     * Serves as much of a load's result as the fetch allows. It must be of the same offset and kind, but may be of an earlier view. Empty if the
     * log has changed so that another load is needed.
     */
    public Optional<Fetched> take(LogLoad.Result loaded, LogFetch fetch) {
        long upper = view.belowDamage(fetch);
        if (loaded.isEmpty()) {
            return upper <= loaded.upperOffset() ? Optional.of(Fetched.NOTHING) : Optional.empty();
        }
        SegmentRange range = loaded.range().orElse(null);
        if (range == null) {
            return view.isLocalFrom(fetch.offset())
                    ? Optional.empty()
                    : evicted(fetch, Math.min(upper, loaded.endOffset()), Optional.of(loaded.aborted()));
        }
        Segment segment = range.segment();
        if (!view.contains(range) || segment.integrity().isSuspect() != loaded.wasSuspect()) {
            return Optional.empty();
        }
        if (!fetch.atLeastOne() && segment.pages().lacksDescriptors()) {
            return Optional.of(Fetched.NOTHING);
        }
        if (!segment.retainIfOpen()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    range.sizeInBytes() <= fetch.bytesMax() && loaded.endOffset() <= upper
                            ? new Fetched(Optional.of(range.lease(closer)), loaded.aborted(), loaded::endOffset)
                            : prefix(range, loaded.aborted(), fetch, upper));
        } catch (IOException | InternalError e) {
            throw view.failed(segment, e);
        } finally {
            segment.pages().releaseOn(closer);
        }
    }

    private Fetched prefix(SegmentRange range, List<AbortedTxn> aborted, LogFetch fetch, long upper)
            throws IOException {
        BatchScan scan = new BatchScan(range.segment()::read, range.from(), range.to(), BatchScan.threadWindow());
        int bytes = 0;
        long nextOffset = fetch.offset();
        while (scan.next()
                && scan.baseOffset() < upper
                && (bytes + scan.sizeInBytes() <= fetch.bytesMax() || (bytes == 0 && fetch.atLeastOne()))) {
            bytes += scan.sizeInBytes();
            nextOffset = scan.lastOffset() + 1;
        }
        long end = nextOffset;
        return bytes == 0
                ? Fetched.NOTHING
                : new Fetched(Optional.of(range.first(bytes).lease(closer)), beginningBelow(aborted, end), () -> end);
    }
}
