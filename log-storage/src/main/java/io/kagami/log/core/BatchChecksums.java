package io.kagami.log.core;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/** Verifies the batches of one buffer without allocating for each. Not thread-safe. */
final class BatchChecksums {
    private static final int V2_CRC = 17;
    private static final int LEGACY_CRC = 12;

    private final ByteBuffer batches;
    private final ByteBuffer window;
    private final CRC32C v2 = new CRC32C();
    private final CRC32 legacy = new CRC32();

    BatchChecksums(ByteBuffer batches) {
        this.batches = batches;
        this.window = batches.duplicate();
    }

    /** The checksum covers everything that follows it in the batch. */
    boolean isValid(int at) {
        boolean isV2 = BatchHeader.magic(batches, at) >= 2;
        int stored = at + (isV2 ? V2_CRC : LEGACY_CRC);
        Checksum crc = isV2 ? v2 : legacy;
        crc.reset();
        crc.update(window.limit(at + BatchHeader.sizeInBytes(batches, at)).position(stored + Integer.BYTES));
        return (int) crc.getValue() == batches.getInt(stored);
    }
}
