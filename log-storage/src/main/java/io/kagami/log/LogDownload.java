package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.Placeholders;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentSettings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Brings the newest evicted batches of a log back to its disk. The segments are written under temporary names, outside the writer. The eviction
 * checkpoint is the commit point: after a crash, the segments below its end are deleted.
 */
final class LogDownload implements Closeable {
    private static final String STAGED = ".download" + Checkpoint.TEMPORARY;
    private static final int READ_BYTES = 1 << 20;

    /** With these, no segment's index can become full. */
    private static final SegmentSettings SETTINGS = LogOptions.DEFAULT.segmentSettings();

    private final SegmentedLog log;
    private final SegmentChain chain;
    private final int truncations;
    private final SegmentedView view;
    private final long toOffset;
    private final List<Segment> staged = new ArrayList<>();
    private final ProducerTable producers = ProducerMemory.PROCESS.newTable();
    private Optional<LogPrefix> rest = Optional.empty();
    private long endOffset;

    /** Writer only. */
    private LogDownload(SegmentedLog log) {
        log.requireOnline();
        this.log = log;
        this.chain = log.chain();
        this.truncations = log.recovery().cuts();
        this.view = log.view();
        this.toOffset = view.localStartOffset();
    }

    /** See {@link PartitionLog#download}. */
    static boolean run(SegmentedLog log, long bytesMax, long removedEnd, Pace pace, Executor writer)
            throws IOException, Pace.Stopped {
        try (LogDownload download = LogCleaning.onWriter(writer, () -> new LogDownload(log))) {
            if (download.view.evicted().isEmpty()) {
                return false;
            }
            download.write(download.firstOffset(Math.min(bytesMax, log.options().segmentBytes())), pace);
            List<Segment> segments = List.copyOf(download.staged);
            boolean committed = LogCleaning.onWriter(writer, () -> download.commit(removedEnd));
            if (committed) {
                segments.forEach(download.chain::checkpoint);
            }
            return committed;
        }
    }

    /** Takes at least one chunk, and as many as a segment would have by its size and age. */
    private long firstOffset(long bytesMax) {
        List<SegmentFacts> parts = partsFrom(view.startOffset());
        while (parts.size() > 1 && parts.get(parts.size() - 1).sizeInBytes() > bytesMax) {
            parts = partsFrom(parts.get(parts.size() - 1).baseOffset());
        }
        int first = parts.size() - 1;
        SegmentFacts newest = parts.get(first);
        for (long bytes = newest.sizeInBytes(); first > 0; first--) {
            SegmentFacts older = parts.get(first - 1);
            bytes += older.sizeInBytes();
            if (bytes > bytesMax
                    || newest.largestTimestampMs() - older.largestTimestampMs()
                            > log.options().rollMs(toOffset)) {
                break;
            }
        }
        return parts.get(first).baseOffset();
    }

    private List<SegmentFacts> partsFrom(long offset) {
        return NotLocalException.await(() -> view.remote().parts(offset, toOffset));
    }

    private void write(long fromOffset, Pace pace) throws IOException, Pace.Stopped {
        long start = view.startOffset();
        endOffset = fromOffset <= start
                ? start
                : NotLocalException.await(() -> view.remote().endOffset(start, fromOffset));
        if (endOffset > start) {
            rest = Optional.of(NotLocalException.await(() -> view.remote().prefix(start, fromOffset)));
            endOffset = rest.get().range().endOffset();
            readProducers(producers);
        }
        while (endOffset < toOffset) {
            try (LogSlice slice = NotLocalException.await(
                            () -> view.remote().read(endOffset, toOffset, toOffset, READ_BYTES))
                    .orElse(null)) {
                if (slice == null) {
                    break;
                }
                pace.spent(slice.sizeInBytes());
                append(slice.read());
            }
        }
        // A segment must end where the next one begins, unless it is empty and the gap is too wide for an index.
        if (toOffset - endOffset > LogLoader.FAR) {
            begin(endOffset);
        } else if (endOffset < toOffset) {
            append(Placeholders.padding(toOffset - 1, view.epochAt(toOffset - 1)));
        }
        for (Segment segment : staged) {
            segment.seal();
            segment.force();
        }
    }

    private void readProducers(ProducerTable table) throws IOException {
        LogPrefix prefix = rest.orElseThrow();
        try {
            ProducerSnapshot.read(prefix.producers().slice(), prefix.range().endOffset(), table);
        } catch (ProducerSnapshot.Unreadable e) {
            throw new IOException(
                    "the producers before offset " + prefix.range().endOffset() + " cannot be read: " + e.getMessage(),
                    e);
        }
    }

    private void append(ByteBuffer batches) throws IOException {
        while (batches.hasRemaining()) {
            int from = batches.position();
            Segment segment = segmentFor(batches, from);
            int to = from;
            while (to < batches.limit() && fits(segment, batches, to)) {
                to += BatchHeader.sizeInBytes(batches, to);
            }
            segment.write(batches.duplicate().limit(to));
            for (int at = from; at < to; at += BatchHeader.sizeInBytes(batches, at)) {
                segment.learn(batches, at, segment.size() + at - from);
                ProducerTable.Aborted aborted = producers.onBatch(batches, at, ControlRecord.of(batches, at));
                if (aborted != null) {
                    segment.appendAborted(aborted);
                }
                endOffset = BatchHeader.lastOffset(batches, at) + 1;
            }
            segment.publish(segment.size() + to - from);
            batches.position(to);
        }
    }

    /** Rolls as {@link SegmentChain#rollFor} does. The log start offset may lie inside the first batch. */
    private Segment segmentFor(ByteBuffer batches, int at) throws IOException {
        if (!staged.isEmpty() && fits(staged.get(staged.size() - 1), batches, at)) {
            return staged.get(staged.size() - 1);
        }
        Segment next = begin(Math.min(endOffset, BatchHeader.baseOffset(batches, at)));
        return fits(next, batches, at) ? next : begin(SegmentChain.firstOffsetOf(batches, at, endOffset));
    }

    private static boolean fits(Segment segment, ByteBuffer batches, int at) {
        return BatchHeader.lastOffset(batches, at) - segment.baseOffset() <= Integer.MAX_VALUE
                && (long) segment.size() + batches.remaining() <= Integer.MAX_VALUE;
    }

    private Segment begin(long baseOffset) throws IOException {
        Segment segment = Segment.create(chain.disk(), chain.directory(), baseOffset, STAGED, SETTINGS, log.nowMs());
        staged.add(segment);
        return segment;
    }

    /** Writer only. */
    private boolean commit(long removedEnd) {
        EvictedRange now = log.view().evicted();
        if (log.offline() || log.recovery().cuts() != truncations || now.endOffset() != toOffset) {
            return false;
        }
        EvictedRange left = rest.map(LogPrefix::range)
                .map(range -> new EvictedRange(
                                range.startOffset(),
                                range.endOffset(),
                                range.sizeInBytes(),
                                range.maxTimestampMs() < 0 ? now.maxTimestampMs() : range.maxTimestampMs(),
                                now.epochs())
                        .within(now.startOffset(), toOffset))
                .orElse(EvictedRange.NONE);
        // Without the checkpoint, nothing else may tell that the log starts inside its first segment.
        log.recovery().writeStart();

        log.repair(() -> {
            long base = staged.get(0).baseOffset();
            if (Math.max(log.cleanedTo(), removedEnd) > base) {
                log.onCompactedElsewhere(base, toOffset, removedEnd);
            }
            if (rest.isPresent()) {
                ProducerTable before = new ProducerTable();
                readProducers(before);
                log.snapshots().take(base, before);
                log.snapshots().write();
            }
            chain.prepend(staged, STAGED, () -> log.eviction().store(left));
            staged.clear();
        });
        return true;
    }

    @Override
    public void close() throws IOException {
        producers.discard();
        for (Segment segment : staged) {
            segment.close();
        }
        for (Segment segment : staged) {
            Segment.deleteFiles(chain.disk(), chain.directory(), segment.baseOffset(), STAGED);
        }
    }
}
