package io.kagami.log.disk;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/** A copy of written bytes in reusable memory. It begins with one reference, and its memory is reused after the last is released. Thread-safe. */
public final class WriteBuffer {
    private final ByteBuffer bytes;
    private final Runnable onFree;
    private final AtomicInteger references = new AtomicInteger(1);

    WriteBuffer(ByteBuffer bytes, Runnable onFree) {
        this.bytes = bytes;
        this.onFree = onFree;
    }

    /** Valid while the caller holds a reference. */
    public ByteBuffer bytes() {
        return bytes.duplicate();
    }

    /** Takes a reference, unless the last one has been released. */
    public boolean retain() {
        return references.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    public boolean isFreed() {
        return references.get() == 0;
    }

    public void release() {
        int left = references.decrementAndGet();
        if (left < 0) {
            throw new IllegalStateException("a write buffer was released too often");
        }
        if (left == 0) {
            onFree.run();
        }
    }
}
