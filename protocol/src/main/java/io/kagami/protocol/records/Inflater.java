package io.kagami.protocol.records;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Inflates the records of a batch into memory that grows with what really comes out, up to a budget. */
final class Inflater {
    private static final int FIRST_STEP_BYTES = 16 << 10;
    private static final byte[] SNAPPY_MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int SNAPPY_HEADER_BYTES = 16;

    private interface Reader<T> {
        T read(InputStream inflated) throws IOException;
    }

    private Inflater() {}

    /** The payload itself when it is not compressed. */
    static ByteBuffer inflate(BatchView batch, ByteBuffer payload, int bytesMax) {
        return inflate(batch, payload, bytesMax, bytes -> {});
    }

    static ByteBuffer inflate(BatchView batch, ByteBuffer payload, int bytesMax, IntConsumer onInflated) {
        return batch.codec() == Codec.NONE
                ? payload
                : read(batch, payload, bytesMax, in -> readAll(batch, in, bytesMax, onInflated));
    }

    /** Decompresses twice, and allocates only the result. A buffer that doubles would fragment the heap with up to four times as much. */
    static ByteBuffer inflateExactly(BatchView batch, ByteBuffer payload, int bytesMax) {
        byte[] out = new byte[read(batch, payload, bytesMax, in -> count(batch, in, bytesMax))];
        return read(batch, payload, bytesMax, in -> ByteBuffer.wrap(out, 0, in.readNBytes(out, 0, out.length)));
    }

    private static int count(BatchView batch, InputStream in, int bytesMax) throws IOException {
        byte[] discarded = new byte[FIRST_STEP_BYTES];
        int size = 0;
        for (int read = in.read(discarded); read >= 0; read = in.read(discarded)) {
            if (read > bytesMax - size) {
                throw tooLarge(batch, bytesMax);
            }
            size += read;
        }
        return size;
    }

    /** @param bytesMax limits only a snappy chunk; the caller limits what it reads */
    static InputStream open(BatchView batch, ByteBuffer payload, int bytesMax) {
        Codec codec = batch.codec();
        if (codec == Codec.SNAPPY) {
            // its decoder allocates what a chunk declares before it reads the chunk
            checkSnappy(batch, payload.duplicate(), bytesMax);
        }
        return codec.compression().wrapForInput(payload.duplicate(), batch.magic(), BufferSupplier.NO_CACHING);
    }

    private static <T> T read(BatchView batch, ByteBuffer payload, int bytesMax, Reader<T> reader) {
        try (InputStream in = open(batch, payload, bytesMax)) {
            return reader.read(in);
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            throw new MalformedRecords(
                    batch + " cannot be decompressed as " + batch.codec() + ": " + e.getMessage(), e);
        }
    }

    private static ByteBuffer readAll(BatchView batch, InputStream in, int bytesMax, IntConsumer onInflated)
            throws IOException {
        byte[] out = new byte[Math.max(1, Math.min(bytesMax, FIRST_STEP_BYTES))];
        int size = 0;
        while (true) {
            int read = in.read(out, size, out.length - size);
            if (read < 0) {
                return ByteBuffer.wrap(out, 0, size).slice();
            }
            size += read;
            onInflated.accept(read);
            if (size == out.length) {
                if (size >= bytesMax) {
                    if (in.read() < 0) {
                        return ByteBuffer.wrap(out, 0, size).slice();
                    }
                    throw tooLarge(batch, bytesMax);
                }
                out = Arrays.copyOf(out, (int) Math.min(bytesMax, 2L * size));
            }
        }
    }

    private static void checkSnappy(BatchView batch, ByteBuffer in, int bytesMax) {
        boolean framed = in.remaining() >= SNAPPY_HEADER_BYTES
                && in.slice(in.position(), SNAPPY_MAGIC.length).equals(ByteBuffer.wrap(SNAPPY_MAGIC));
        if (!framed) {
            checkSnappyChunk(batch, in, bytesMax);
            return;
        }
        in.position(in.position() + SNAPPY_HEADER_BYTES);
        while (in.remaining() >= Integer.BYTES) {
            int length = in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw new MalformedRecords(
                        batch + " has a snappy chunk of " + length + " bytes where " + in.remaining() + " remain");
            }
            checkSnappyChunk(batch, in.slice(in.position(), length), bytesMax);
            in.position(in.position() + length);
        }
    }

    /** A chunk starts with its inflated size. */
    private static void checkSnappyChunk(BatchView batch, ByteBuffer chunk, int bytesMax) {
        long size = 0;
        for (int shift = 0; shift < Integer.SIZE && chunk.hasRemaining(); shift += 7) {
            byte b = chunk.get();
            size |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                break;
            }
        }
        if (size > bytesMax) {
            throw tooLarge(batch, bytesMax);
        }
    }

    private static MalformedRecords tooLarge(BatchView batch, int bytesMax) {
        return new InflatedTooLarge(batch + " of " + batch.sizeInBytes() + " bytes inflates to more than " + bytesMax
                + " bytes, which this process reads at most with its memory");
    }
}
