package io.kagami.raft.core;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The data of an entry of the kind PROPOSAL: {@code int64 session | int64 number | command}. A session is one run of one node, which
 * numbers its proposals consecutively and recognizes them in the log.
 */
public final class Proposal {
    static final int HEADER_BYTES = 16;

    private Proposal() {}

    public static byte[] encode(long session, long number, byte[] command) {
        byte[] data = new byte[HEADER_BYTES + command.length];
        ByteBuffer.wrap(data).putLong(session).putLong(number).put(command);
        return data;
    }

    public static long session(Entry entry) {
        return ByteBuffer.wrap(entry.data()).getLong(0);
    }

    public static long number(Entry entry) {
        return ByteBuffer.wrap(entry.data()).getLong(8);
    }

    /** The bytes that an entry of any kind holds for the replicated machine. */
    public static Optional<byte[]> command(Entry entry) {
        return switch (entry.kind()) {
            case PROPOSAL -> Optional.of(Arrays.copyOfRange(entry.data(), HEADER_BYTES, entry.sizeInBytes()));
            case COMMAND -> Optional.of(entry.data());
            case NO_OP, MEMBERSHIP -> Optional.empty();
        };
    }
}
