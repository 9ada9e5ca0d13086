package io.kagami.log.repair;

import io.kagami.log.segment.BatchScan;
import java.nio.ByteBuffer;

/** A segment file in a buffer. */
record MemoryFile(ByteBuffer bytes) implements BatchScan.Source {
    @Override
    public int read(ByteBuffer target, long position) {
        if (position >= bytes.limit()) {
            return -1;
        }
        int count = Math.min(target.remaining(), bytes.limit() - (int) position);
        target.put(bytes.slice((int) position, count));
        return count;
    }
}
