package io.kagami.log;

import io.kagami.log.segment.Segment;
import java.util.concurrent.Executor;

/** Whole batches between two positions of a segment. It holds no lease. */
record SegmentRange(Segment segment, int from, int to, long firstBatchOffset) {
    int sizeInBytes() {
        return to - from;
    }

    boolean isEmpty() {
        return from == to;
    }

    SegmentRange first(int bytes) {
        return new SegmentRange(segment, from, from + bytes, firstBatchOffset);
    }

    /** Takes a lease beside the one that the caller holds. See {@link SegmentSlice#SegmentSlice} for the executor. */
    SegmentSlice lease(Executor closer) {
        if (!segment.retainIfOpen()) {
            throw new IllegalStateException(segment.path() + " is closed already");
        }
        return new SegmentSlice(this, closer);
    }
}
