package io.kagami.broker.group.share;

import io.kagami.broker.core.group.OffsetReset;
import io.kagami.broker.group.share.SliceBatches.Batch;
import io.kagami.broker.group.share.core.Acquisition;
import io.kagami.broker.group.share.core.ShareRules;
import io.kagami.broker.group.share.core.ShareWindow;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.api.fetch.DownloadWaits;
import io.kagami.broker.partition.api.fetch.FetchReader;
import io.kagami.broker.partition.api.fetch.TimeLookup;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.Fetched;
import io.kagami.log.LogFetch;
import io.kagami.log.LogFetch.Kind;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.protocol.codec.SliceRecords;
import java.io.IOException;
import java.util.List;
import java.util.function.IntPredicate;

/** Reads one partition for one member's fetch, and locks what it returns. Used by one thread; it never waits. */
public final class ShareReader {
    /** Reads in a row that lock nothing, because they found only aborted records or lost a race. */
    private static final int ATTEMPTS_MAX = 16;

    private static final int BATCHES_MAX = ShareState.SPAN_MAX;

    /** The most that a response may have. */
    public record Limits(int records, int bytes) {}

    private final ShareLeader leader;
    private final LedShareGroup group;
    private final Partition partition;
    private final ShareRules rules;
    private final RequestReads reads;

    /** Null if there is no heap for it. */
    private final SharePartition shared;

    private long offset = ShareWindow.FULL;
    private long highWatermark = Long.MAX_VALUE;

    /** @param first whether the member's session has not used this partition before */
    public ShareReader(
            ShareLeader leader, LedShareGroup group, Partition partition, boolean first, RequestReads reads) {
        this.reads = reads;
        this.leader = leader;
        this.group = group;
        this.partition = partition;
        this.rules = group.rules();
        this.shared = group.locked(() -> {
            SharePartition opened = group.open(partition);
            if (opened != null) {
                opened.onFetch(first, leader.nowMs());
            }
            return opened;
        });
    }

    private long nextOffset() {
        return shared == null
                ? ShareWindow.FULL
                : group.with(shared, () -> {
                    shared.followLog();
                    return shared.nextOffset(rules);
                });
    }

    private long upperOffset(LogView view) {
        Watermarks marks = partition.watermarks(view);
        highWatermark = marks.high();
        return rules.readCommitted() ? Math.min(marks.lastStable(), partition.committedReadLimit()) : marks.high();
    }

    /** Whether the group's coordinator has not stored this partition's state for some seconds. */
    public boolean isStalled() {
        return shared != null && group.isStalled(shared);
    }

    /** Chooses the start offset if the group has none. */
    public void ensureStart(int inflatedBytesMax) {
        if (shared == null || !group.with(shared, shared::needsStart) || !partition.watermarksAreCurrent()) {
            return;
        }
        LogView view = partition.view();
        long latest = upperOffset(view);
        if (latest == Partition.UNKNOWN_LIMIT) {
            return;
        }
        long start = switch (rules.reset()) {
            case OffsetReset.LATEST -> latest;
            case OffsetReset.EARLIEST -> view.startOffset();
            default -> startByAge(view, latest, inflatedBytesMax);
        };
        group.with(shared, () -> {
            shared.startAt(start, view);
            return null;
        });
    }

    private long startByAge(LogView view, long latest, int inflatedBytesMax) {
        long sinceMs = Math.max(0, leader.wallMs() - OffsetReset.ageMs(rules.reset()));
        return reads.search(
                partition,
                view,
                rules.reset(),
                Long.class,
                () -> new TimeLookup(view, inflatedBytesMax)
                        .firstAtOrAfter(sinceMs)
                        .map(found -> Math.min(found.offset(), latest))
                        .orElse(latest));
    }

    /** The bytes from the next available offset on, at most about {@code bytesMax}. It is {@code bytesMax} if waiting would not add any. */
    public int available(int bytesMax) {
        offset = nextOffset();
        LogView view = partition.view();
        long upper = upperOffset(view);
        if (offset < view.startOffset() || offset >= upper) {
            return 0;
        }
        LogFetch fetch = new LogFetch(Kind.CONSUMER, offset, upper, bytesMax, true);
        Fetched fetched = reads.fetch(partition, view, fetch, fetch);
        try (LogSlice slice = fetched.slice().orElse(null)) {
            return slice == null ? 0 : fetched.endsBelow(upper) ? bytesMax : slice.sizeInBytes();
        }
    }

    /**
     * @param limits of the whole response
     * @param atLeastOne whether a first batch may exceed {@code bytesMax}
     * @param quota decides from the bytes found whether they may be locked
     * @return null if nothing was locked
     */
    public SliceRecords acquire(Acquisition into, Limits limits, int bytesMax, boolean atLeastOne, IntPredicate quota)
            throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            long previous = offset;
            offset = nextOffset();
            LogView view = partition.view();
            long upper = upperOffset(view);
            if (offset < view.startOffset() || offset >= upper || (attempt > 0 && offset == previous)) {
                return null;
            }
            LogFetch all = new LogFetch(Kind.ofConsumer(rules.readCommitted()), offset, upper, limits.bytes(), true);
            LogFetch whole = all.below(offset + Math.min(limits.records(), BATCHES_MAX));
            Fetched found = reads.fetch(
                    partition, view, whole.below(offset + into.left()).within(bytesMax, atLeastOne), whole);
            if (found.slice().isEmpty()) {
                // This read crosses a gap that is longer than the first one's range.
                found = reads.fetch(partition, view, all.within(1, true), all.within(1, true));
            }
            if (found.slice().isEmpty()) {
                return null;
            }
            try (LogSlice slice = found.slice().get()) {
                if ((!atLeastOne && slice.sizeInBytes() > bytesMax) || !quota.test(slice.sizeInBytes())) {
                    return null;
                }
                reads.onSent();
                List<Batch> batches = SliceBatches.read(
                        slice, rules.readCommitted() ? FetchReader.aborted(found) : null, BATCHES_MAX);
                List<Batch> used = group.with(shared, () -> shared.acquire(offset, batches, view, into, rules));
                if (!used.isEmpty()) {
                    Batch last = used.get(used.size() - 1);
                    long position = used.get(0).position();
                    return new SliceRecords(
                            slice.channel(),
                            position,
                            (int) (last.position() + last.size() - position),
                            slice.retain()::close);
                }
            }
        }
        return null;
    }

    /** Runs {@code wake} on any thread, possibly more than once, when another read may find more. Returns the action that cancels it. */
    public Runnable await(Runnable wake) {
        Runnable cancel = partition.onChange(offset == ShareWindow.FULL ? Long.MAX_VALUE : highWatermark, wake);
        if (shared == null) {
            return cancel;
        }
        boolean moved = group.locked(() -> {
            shared.await(wake);
            return shared.nextOffset(rules) != offset || (shared.needsStart() && partition.watermarksAreCurrent());
        });
        if (moved) {
            wake.run();
        }
        return () -> {
            cancel.run();
            group.run(() -> shared.cancel(wake));
        };
    }

    /** As {@link #await}, after a read that needs the disk or the bucket. */
    public Runnable awaitDownload(DownloadWaits downloads, NotLocalException miss, Runnable wake) {
        return downloads.await(partition, offset, miss, wake);
    }

    public void logFailure(Exception failure) {
        FetchReader.logFailure(partition, offset, failure);
    }
}
