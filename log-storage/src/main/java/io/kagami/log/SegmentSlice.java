package io.kagami.log;

import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A range of one segment file and one lease on the segment. */
final class SegmentSlice implements LogSlice {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentSlice.class);

    private final Segment segment;
    private final FileChannel channel;
    private final long position;
    private final int sizeInBytes;
    private final long firstBatchOffset;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Takes over a lease that the caller holds. */
    SegmentSlice(Segment segment, long position, int sizeInBytes, long firstBatchOffset) {
        this.segment = segment;
        this.channel = segment.channel();
        this.position = position;
        this.sizeInBytes = sizeInBytes;
        this.firstBatchOffset = firstBatchOffset;
    }

    Segment segment() {
        return segment;
    }

    @Override
    public FileChannel channel() {
        return channel;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public int sizeInBytes() {
        return sizeInBytes;
    }

    @Override
    public long firstBatchOffset() {
        return firstBatchOffset;
    }

    @Override
    public Optional<Runnable> readAhead() {
        int end = (int) position + sizeInBytes;
        if (!segment.integrity().isCold(end)) {
            return Optional.empty();
        }
        return Optional.of(() -> {
            try {
                segment.integrity().readAhead(end, sizeInBytes);
            } catch (IOException e) {
                LOG.atDebug()
                        .addKeyValue("segment", segment.path())
                        .setCause(e)
                        .log("A read-ahead has failed; the next fetch reports the cause if it persists");
            }
        });
    }

    @Override
    public LogSlice retain() {
        if (closed.get() || !segment.retainIfOpen()) {
            throw new IllegalStateException("slice of " + segment.path() + " is closed already");
        }
        return new SegmentSlice(segment, position, sizeInBytes, firstBatchOffset);
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        try {
            segment.release();
        } catch (IOException e) {
            throw new UncheckedIOException("closing " + segment.path(), e);
        }
    }
}
