package io.kagami.mirror.push.leader;

import java.nio.ByteBuffer;

/**
 * One batch, or one run of markers.
 *
 * @param count the offsets that it takes
 * @param batch null for markers
 */
record Write(Kind kind, long offset, long count, ByteBuffer batch) {
    static final int MARKERS_PER_REQUEST = 1_000;

    enum Kind {
        RECORDS,
        /** Empty records below the log start offset, which are deleted afterwards. */
        FILLER,
        MARKERS,
        /** Markers for offsets that this cluster has deleted. */
        DELETED
    }

    boolean isMarkers() {
        return batch == null;
    }

    static Write markers(Kind kind, long offset, long endOffset) {
        return new Write(kind, offset, endOffset - offset, null);
    }

    long requests() {
        return isMarkers() ? 1 + (count - 1) / MARKERS_PER_REQUEST : 1;
    }

    long endOffset() {
        return offset + count;
    }

    int sizeInBytes() {
        return batch == null ? 0 : batch.remaining();
    }
}
