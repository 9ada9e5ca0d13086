package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Bytes of a record: {@code int16 type | int16 version | fields}. Types are never re-used. An unknown type or version stops the reader:
 * skipping a change would let this broker's picture differ from another's.
 */
public final class ClusterRecordCodec {
    private static final short VERSION = 0;

    private ClusterRecordCodec() {}

    public static byte[] encode(ClusterRecord record) {
        ByteWriter out = new ByteWriter().int16(record.type().id()).int16(VERSION);
        record.write(out);
        return out.toBytes();
    }

    /** @throws IllegalStateException when the bytes are no record that this program knows */
    public static ClusterRecord decode(ByteBuffer bytes) {
        ByteReader in = new ByteReader(bytes);
        short type = -1;
        try {
            type = in.int16();
            short version = in.int16();
            if (version != VERSION) {
                throw new IllegalStateException("metadata record of type " + type + " has version " + version
                        + ", this program reads " + VERSION + ". Another version of it wrote that: start that one.");
            }
            ClusterRecord record = read(type, in);
            if (in.remaining() > 0) {
                throw new IllegalStateException(
                        "metadata record of type " + type + " has " + in.remaining() + " bytes too many");
            }
            return record;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new IllegalStateException("metadata record of type " + type + " cannot be read: " + e, e);
        }
    }

    private static ClusterRecord read(short type, ByteReader in) {
        return RecordType.of(type)
                .orElseThrow(() -> new IllegalStateException("unknown type of metadata record: " + type
                        + ". Another version of this program wrote it: start that one."))
                .read(in);
    }

    static void write(ByteWriter out, Set<Flag> permits) {
        out.list(permits.stream().map(Flag::storedName).sorted().toList(), out::string);
    }

    static Set<Flag> readPermits(ByteReader in) {
        return in.list(in::string).stream().map(Flag::storedAs).collect(Collectors.toUnmodifiableSet());
    }

    /** -1 for null. */
    static int desiredValue(Desired desired) {
        if (desired == null) {
            return -1;
        }
        return switch (desired) {
            case MIRRORING -> 0;
            case PAUSED -> 1;
            case STOPPED -> 2;
        };
    }

    static Desired desired(byte value) {
        return switch (value) {
            case -1 -> null;
            case 0 -> Desired.MIRRORING;
            case 1 -> Desired.PAUSED;
            case 2 -> Desired.STOPPED;
            default -> throw new IllegalArgumentException("no desired state has the value " + value);
        };
    }
}
