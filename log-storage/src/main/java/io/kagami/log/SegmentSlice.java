package io.kagami.log;

import java.nio.channels.FileChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** A range of one segment file and one lease on the segment. */
final class SegmentSlice implements LogSlice {
    private final SegmentRange range;
    private final Executor closer;
    private final FileChannel channel;
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Takes over a lease that the caller holds.
     *
     * @param closer closes the files if this is the last lease on a deleted segment
     */
    SegmentSlice(SegmentRange range, Executor closer) {
        this.range = range;
        this.closer = closer;
        this.channel = range.segment().channel();
    }

    SegmentRange range() {
        return range;
    }

    @Override
    public FileChannel channel() {
        return channel;
    }

    @Override
    public long position() {
        return range.from();
    }

    @Override
    public int sizeInBytes() {
        return range.sizeInBytes();
    }

    @Override
    public long firstBatchOffset() {
        return range.firstBatchOffset();
    }

    @Override
    public LogSlice retain() {
        if (closed.get()) {
            throw new IllegalStateException("slice of " + range.segment().path() + " is closed already");
        }
        return range.lease(closer);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            range.segment().pages().releaseOn(closer);
        }
    }
}
