package io.kagami.mirror.push;

import io.kagami.log.AbortedTxn;
import io.kagami.log.LogSlice;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.CommitFilter;
import io.kagami.mirror.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongFunction;

/**
 * Consecutive batches of either cluster, with verified checksums.
 *
 * @param nextOffset where the next read begins
 */
record Batches(List<Batch> all, long nextOffset) {
    /** @param visible whether a {@code read_committed} consumer sees records of it */
    record Batch(BatchView view, boolean visible) {
        /** A marker or an aborted batch. Unlike a gap, it proves that its offsets never had a visible record. */
        boolean isHidden() {
            return !visible && (view.control() || BatchHeader.recordCount(view.bytes(), 0) > 0);
        }
    }

    /**
     * @param endOffset the next offset if there is no batch
     * @throws MalformedRecords if a batch is corrupt
     */
    static Batches of(ByteBuffer bytes, LongFunction<List<AbortedTxn>> abortedBelow, long endOffset) {
        List<BatchView> views = RecordBatches.of(bytes);
        if (views.isEmpty()) {
            return new Batches(List.of(), endOffset);
        }
        long nextOffset = views.get(views.size() - 1).lastOffset() + 1;
        CommitFilter filter = new CommitFilter(abortedBelow.apply(nextOffset));
        List<Batch> all = new ArrayList<>();
        for (BatchView view : views) {
            if (!view.valid()) {
                throw new MalformedRecords("the checksum of " + view + " is wrong");
            }
            all.add(new Batch(view, filter.isVisible(view.bytes(), 0)));
        }
        return new Batches(all, nextOffset);
    }

    /**
     * Reads from this cluster's log, and blocks on its disk.
     *
     * @param buffers gives a buffer of exactly the size
     */
    static Batches read(LeaderLog log, long from, long to, int bytesMax, IntFunction<ByteBuffer> buffers) {
        long end = Math.min(to, log.lastStableOffset());
        Optional<LogSlice> found = log.view().read(from, end, bytesMax, true);
        if (found.isEmpty()) {
            return new Batches(List.of(), end);
        }
        try (LogSlice slice = found.get()) {
            return of(
                    slice.readInto(buffers.apply(slice.sizeInBytes())),
                    next -> log.view().abortedIn(from, next),
                    end);
        } catch (MalformedRecords e) {
            throw new Halt(StatusCode.PUSH_UNREADABLE.of(from, e.getMessage()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
