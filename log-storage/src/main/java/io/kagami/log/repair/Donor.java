package io.kagami.log.repair;

import io.kagami.log.Removals;
import io.kagami.log.clean.BatchRewriter;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Another copy of a log: a replica, or the source of a mirror. */
public interface Donor {
    /**
     * What the copy has at the requested offset.
     *
     * @param startOffset above the requested offset if the copy lacks the offsets in between
     * @param batches none if the copy has no batch below {@code endOffset}; the last one may be incomplete
     * @param endOffset of the copy's log
     * @param committedEnd batches below it may have a leader epoch that the damaged log has forgotten
     */
    record Chunk(long startOffset, ByteBuffer batches, long endOffset, long committedEnd, Removals removals) {
        public static final Chunk NONE = new Chunk(Long.MAX_VALUE, ByteBuffer.allocate(0), 0, 0, Removals.NONE);
    }

    /** The copy cannot be read now, so nobody knows whether it has the range. */
    final class Unavailable extends Exception {
        private static final long serialVersionUID = 1L;

        public Unavailable(String message) {
            super(message);
        }
    }

    /** Checks a copy that another cluster controls. Each buffer is one valid batch; {@code other} is empty if the copy has none there. */
    interface Audit {
        /** Whether the batches have different records at the same offset. */
        boolean contradicts(ByteBuffer intact, ByteBuffer other);

        boolean mayReplace(ByteBuffer intact, ByteBuffer other);

        /** Decodes a batch for the {@code ReplacementProof}, which needs codecs that this module lacks. */
        void readKeys(ByteBuffer batch, BatchRewriter.Sink sink) throws BatchRewriter.Unreadable;
    }

    /** Blocks for a bounded time. */
    Chunk read(long fromOffset, long toOffset) throws Unavailable;

    /**
     * Whether the damaged log may lose what compaction has removed from the chunk. That requires at least that it has the newer records of those
     * keys, which may lie anywhere in this copy. It may block for a bounded time, while the log catches up.
     */
    default boolean mayAdoptCompaction(Chunk chunk, long logEndOffset) throws Unavailable {
        return chunk.endOffset() <= logEndOffset;
    }

    /** Empty for a replica, whose history and configs are the partition's own. */
    default Optional<Audit> audit() {
        return Optional.empty();
    }

    /** Whether the copy keeps values long after their keys were deleted. Where the log has removed tombstones, it supplies them too, or nothing. */
    default boolean keepsDeletedKeys() {
        return false;
    }

    /** Such a copy is used only if it reproduces the segment's checksum, and no repair waits for it. */
    default boolean mayHaveDiverged() {
        return false;
    }

    /** Called after the last read, before batches of this copy enter the log although they may differ from those that they replace. */
    default void beforeInexactUse() throws Unavailable {}
}
