package io.kagami.broker.mirror.kept;

import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Tally;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/** Counts the records that a {@code read_committed} consumer would get from a kept range. It blocks on the disk, and is used once. */
final class RangeCount {
    private static final int READ_BYTES = 1 << 20;
    private static final int INFLATED_BYTES_MAX = 256 << 20;

    private final LogView view;
    private final List<ProducerEntry> open;
    private final KeptRange range;
    private long offset;
    private long records;

    /** @param open the transactions without a marker in the log */
    RangeCount(LogView view, List<ProducerEntry> open, KeptRange range) {
        this.view = view;
        this.open = open;
        this.range = range;
        this.offset = range.tally().countedOffset();
        this.records = range.tally().records();
    }

    /** Pinned batches can be terabytes in the bucket, so a range that begins with them keeps its bound. */
    Tally advance(long bytesMax) {
        for (long bytes = 0; bytes < bytesMax && range.logFromOffset() <= offset && offset < range.toOffset(); ) {
            bytes += NotLocalException.await(this::read);
        }
        long first = Math.min(view.endOffset(), Math.max(view.startOffset(), range.logFromOffset()));
        return new Tally(
                offset,
                records,
                NotLocalException.await(() -> view.sizeFrom(first) - view.sizeFrom(endOfLastBatch(first)))
                        + range.pinned().map(PinnedRange::sizeInBytes).orElse(0L));
    }

    /** The log goes on to the markers of the range's transactions, with whatever lies between. */
    private long endOfLastBatch(long first) {
        if (range.toOffset() <= first || range.toOffset() >= view.endOffset()) {
            return Math.max(first, range.toOffset());
        }
        try (LogReader.Chunk chunk = chunkAt(range.toOffset() - 1)) {
            return chunk.isEmpty()
                    ? range.toOffset()
                    : RecordBatches.of(chunk.bytes()).getLast().lastOffset() + 1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private LogReader.Chunk chunkAt(long first) throws IOException {
        return new LogReader(view, LogReader.Check.ALL, READ_BYTES)
                .read(first, range.toOffset())
                .orThrow();
    }

    private int read() {
        long first = Math.min(view.endOffset(), Math.max(offset, view.startOffset()));
        try (LogReader.Chunk chunk = chunkAt(first)) {
            if (chunk.isEmpty()) {
                offset = range.toOffset();
                return 0;
            }
            CommitFilter filter = new CommitFilter(Stream.concat(
                            chunk.aborted().stream().map(each -> hidden(each.producerId(), each.firstOffset())),
                            open.stream().map(each -> hidden(each.producerId(), each.firstOffset())))
                    .sorted(Comparator.comparingLong(AbortedTransaction::firstOffset))
                    .toList());
            for (BatchView batch : RecordBatches.of(chunk.bytes())) {
                if (filter.isCommitted(batch)) {
                    add(batch);
                }
                offset = Math.min(range.toOffset(), batch.lastOffset() + 1);
            }
            return chunk.sizeInBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static AbortedTransaction hidden(long producerId, long firstOffset) {
        return new AbortedTransaction().setProducerId(producerId).setFirstOffset(firstOffset);
    }

    private void add(BatchView batch) {
        if (batch.magic() >= 2 && batch.baseOffset() >= offset && batch.lastOffset() < range.toOffset()) {
            records += BatchHeader.recordCount(batch.bytes(), 0);
        } else {
            batch.forEach(
                    INFLATED_BYTES_MAX,
                    each -> records += offset <= each.offset() && each.offset() < range.toOffset() ? 1 : 0);
        }
    }
}
