package io.kagami.mirror.push.leader;

import java.nio.ByteBuffer;

/**
 * One batch, or one run of markers.
 *
 * @param count the offsets that it takes
 * @param batch null for markers
 * @param fillers those of its records that stand for holes
 */
record Write(Kind kind, long offset, long count, ByteBuffer batch, int fillers) {
    static final int MARKERS_PER_REQUEST = 1_000;

    private static final int SMALL_BYTES = 64 << 10;
    private static final int SMALL_MARKERS = 20;

    enum Kind {
        RECORDS,
        /** Empty records below the log start offset, which are deleted afterwards. */
        LEADING,
        /** A batch of the size of a segment, with the last filler; see {@link Padding}. */
        PADDING,
        MARKERS,
        /** Markers for offsets that this cluster has deleted. */
        DELETED
    }

    boolean isMarkers() {
        return batch == null;
    }

    static Write markers(Kind kind, long offset, long endOffset) {
        return new Write(kind, offset, endOffset - offset, null, 0);
    }

    /** Whether a request of its own costs both sides about as much as the write itself. */
    boolean isSmall() {
        return isMarkers()
                ? count <= SMALL_MARKERS
                : kind == Kind.RECORDS && fillers == 0 && sizeInBytes() <= SMALL_BYTES;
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
