package io.kagami.raft.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A machine's whole state after the entry at {@code index}, which was written in {@code term}.
 *
 * @param membership in force at the index; null in a snapshot file of version 1
 * @param state shared and never modified
 */
@SuppressWarnings("ArrayRecordComponent")
public record Snapshot(long index, long term, Membership membership, byte[] state) {
    public static Snapshot ofChunks(long index, long term, Membership membership, List<ByteBuffer> chunks) {
        byte[] state = new byte[chunks.stream().mapToInt(ByteBuffer::remaining).sum()];
        ByteBuffer whole = ByteBuffer.wrap(state);
        chunks.forEach(chunk -> whole.put(chunk.duplicate()));
        return new Snapshot(index, term, membership, state);
    }

    /** Views of the state, at least one. */
    public List<ByteBuffer> chunks(int chunkBytes) {
        List<ByteBuffer> chunks = new ArrayList<>();
        int position = 0;
        do {
            int length = Math.min(chunkBytes, state.length - position);
            chunks.add(ByteBuffer.wrap(state, position, length));
            position += length;
        } while (position < state.length);
        return chunks;
    }
}
