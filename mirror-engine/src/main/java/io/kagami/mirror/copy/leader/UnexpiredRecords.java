package io.kagami.mirror.copy.leader;

import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.status.DeletionCheck.Deletion;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Finds whether a deletion includes a record, from some offset on, that the source's retention would have kept. Called on the mirror's loop. */
record UnexpiredRecords(LeaderContext mirror, Deletion deletion, SourceRetention retention) {
    private static final int SLICE_BYTES = 16 << 10;

    CompletableFuture<Boolean> inLog(LogView view, long fromOffset, long sourceEnd) {
        long keptFromMs = retention.keptFromMs(mirror.executor().nowMs());
        return CompletableFuture.supplyAsync(
                () -> !exceededSize(view, sourceEnd) && hasRecord(view, fromOffset, keptFromMs),
                mirror.pushes().readers(view, 0));
    }

    private boolean exceededSize(LogView view, long sourceEnd) {
        return retention.bytes() >= 0
                && retention.couldLeave(NotLocalException.await(() -> remainingBytes(view, sourceEnd)));
    }

    /** The size of the source's log. The records that are not mirrored yet are assumed to have the average size. */
    private long remainingBytes(LogView view, long sourceEnd) {
        double lag = (double) Math.max(0, sourceEnd - Math.max(view.endOffset(), deletion.endOffset()));
        long mirrored = Math.max(1, view.endOffset() - view.startOffset());
        return view.sizeFrom(endIn(view)) + Math.round(lag * view.sizeFrom(view.startOffset()) / mirrored);
    }

    private long endIn(LogView view) {
        return Math.min(deletion.endOffset(), view.endOffset());
    }

    private boolean hasRecord(LogView view, long fromOffset, long keptFromMs) {
        long first = Math.max(fromOffset, view.startOffset());
        if (keptFromMs >= 0) {
            first = Math.max(
                    first,
                    Math.min(endIn(view), NotLocalException.await(() -> LogReader.expiredOffset(view, keptFromMs))));
        }
        AtomicBoolean found = new AtomicBoolean();
        new LogHeaders(SLICE_BYTES).readAll(view, first, endIn(view), (header, at, control) -> {
            found.set(!BatchHeader.control(header, at) && BatchHeader.recordCount(header, at) > 0);
            return !found.get();
        });
        return found.get();
    }

    /**
     * The retained segments of a handover have no indexes, so the last deleted batch decides. Their sizes differ from the source's, so a limit on
     * the size explains a deletion that leaves some of them.
     */
    CompletableFuture<Boolean> inRetained(long fromOffset) {
        long keptFromMs = retention.keptFromMs(mirror.executor().nowMs());
        long lastOffset = deletion.endOffset() - 1;
        CopyBack copy = mirror.pushes().retained().pending(deletion.id()).orElse(null);
        if (copy == null || (retention.bytes() >= 0 && deletion.endOffset() < copy.endOffset())) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<ByteBuffer> read =
                CompletableFuture.failedFuture(new IllegalStateException("no node retains the handed-over records"));
        for (int holder : copy.holders()) {
            read = read.exceptionallyCompose(
                    unavailable -> mirror.pushes().retained().read(holder, deletion.id(), copy.pushId(), lastOffset));
        }
        return read.thenApply(batches -> !batches.hasRemaining()
                || (!isOlder(BatchHeader.maxTimestamp(batches, batches.position()), keptFromMs)
                        && (fromOffset < lastOffset || !BatchHeader.control(batches, batches.position()))));
    }

    private static boolean isOlder(long timestampMs, long keptFromMs) {
        return timestampMs >= 0 && timestampMs < keptFromMs;
    }
}
