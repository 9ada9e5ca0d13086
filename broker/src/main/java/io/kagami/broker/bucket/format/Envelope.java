package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.CRC32C;

/** Frames everything in the bucket but batches. The checksum covers the object's key, so that no object passes for another. */
final class Envelope {
    private static final int MAGIC = 0x4B47424B;
    private static final short VERSION = 0;
    private static final int HEADER_BYTES = Integer.BYTES + Short.BYTES;

    private Envelope() {}

    static ByteBuffer wrap(String key, Consumer<ByteWriter> content) {
        ByteWriter out = new ByteWriter().int32(MAGIC).int16(VERSION);
        content.accept(out);
        ByteBuffer bytes = ByteBuffer.wrap(out.int32(0).toBytes());
        int end = bytes.limit() - Integer.BYTES;
        return bytes.putInt(end, checksum(key, bytes.slice(0, end)));
    }

    static <T> T unwrap(String key, ByteBuffer stored, Function<ByteReader, T> content) throws BucketException {
        ByteBuffer bytes = stored.slice();
        int end = bytes.limit() - Integer.BYTES;
        if (end < HEADER_BYTES || bytes.getInt(0) != MAGIC || bytes.getInt(end) != checksum(key, bytes.slice(0, end))) {
            throw new BucketException(BucketException.Kind.DAMAGED, key, "its checksum is wrong");
        }
        if (bytes.getShort(Integer.BYTES) != VERSION) {
            throw new BucketException(BucketException.Kind.UNSUPPORTED, key, "a later release has written it");
        }
        try {
            return content.apply(new ByteReader(bytes.slice(HEADER_BYTES, end - HEADER_BYTES)));
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new BucketException(BucketException.Kind.UNSUPPORTED, key, "this release cannot decode it: " + e);
        }
    }

    private static int checksum(String key, ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        key.chars().forEach(crc::update);
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
