package io.kagami.broker.metadata.core;

import java.util.Optional;

/** A pack or a chunk, which has its batches and then their directory. */
public record ObjectRef(ObjectKey key, int batchBytes, int directoryBytes) {
    public void write(ByteWriter out) {
        key.write(out);
        out.int32(batchBytes).int32(directoryBytes);
    }

    public static ObjectRef read(ByteReader in) {
        return new ObjectRef(ObjectKey.read(in), in.int32(), in.int32());
    }

    public static void writeOptional(Optional<ObjectRef> object, ByteWriter out) {
        out.int8(object.isPresent() ? 1 : 0);
        object.ifPresent(present -> present.write(out));
    }

    public static Optional<ObjectRef> readOptional(ByteReader in) {
        return in.int8() == 0 ? Optional.empty() : Optional.of(read(in));
    }
}
