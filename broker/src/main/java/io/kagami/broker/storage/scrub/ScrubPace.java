package io.kagami.broker.storage.scrub;

import io.kagami.broker.storage.clean.IoPace;
import io.kagami.log.clean.Pace;
import io.kagami.protocol.platform.Platform;
import java.util.concurrent.atomic.AtomicLong;

/** The rate limit of one pass, and the switch that ends it. It counts the bytes that were read. Thread-safe. */
final class ScrubPace implements Pace {
    /** What a segment costs besides its bytes: opening its files, a flush and its checksum file. */
    static final int SEGMENT_BYTES = 128 << 10;

    private final IoPace limit;
    private final AtomicLong read = new AtomicLong();

    ScrubPace(long bytesPerSecond) {
        this.limit = new IoPace((double) bytesPerSecond, Platform::nanoTime);
    }

    void bytesPerSecond(long bytesPerSecond) {
        limit.bytesPerSecond((double) bytesPerSecond);
    }

    void beginSegment() throws Pace.Stopped {
        limit.spent(SEGMENT_BYTES);
    }

    @Override
    public void spent(long bytes) throws Pace.Stopped {
        read.addAndGet(bytes);
        limit.spent(bytes);
    }

    /** Since the last {@link #takeBytes}. */
    long bytes() {
        return read.get();
    }

    long takeBytes() {
        return read.getAndSet(0);
    }

    void rest(long ms) throws Pace.Stopped {
        limit.rest(ms);
        check();
    }

    void check() throws Pace.Stopped {
        if (limit.stopped()) {
            throw new Pace.Stopped();
        }
    }

    void stop() {
        limit.stop();
    }
}
