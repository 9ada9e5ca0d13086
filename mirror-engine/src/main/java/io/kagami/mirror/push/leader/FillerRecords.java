package io.kagami.mirror.push.leader;

import io.kagami.protocol.records.RecordCursor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The encoded form of a filler: no key, no value, and the header {@code kagami.filler}. Without a key, it can replace no real record. */
final class FillerRecords {
    private static final byte[] HEADER = "kagami.filler".getBytes(StandardCharsets.US_ASCII);

    static final ByteBuffer CONTENT = padded(0);

    /** All but the header's value. */
    private static final ByteBuffer PREFIX = CONTENT.slice(0, CONTENT.remaining() - 1);

    private FillerRecords() {}

    /** The padding cannot be compressed, and a longer one begins with the shorter. */
    static ByteBuffer padded(int padding) {
        ByteBuffer content = ByteBuffer.allocate(4 + HEADER.length + ByteUtils.sizeOfVarint(padding) + padding);
        ByteUtils.writeVarint(-1, content);
        ByteUtils.writeVarint(-1, content);
        ByteUtils.writeVarint(1, content);
        ByteUtils.writeVarint(HEADER.length, content);
        ByteUtils.writeVarint(padding, content.put(HEADER));
        byte[] noise = new byte[padding];
        new SplittableRandom(0).nextBytes(noise);
        return content.put(noise).clear();
    }

    static boolean isFiller(RecordCursor record) {
        return record.contentStartsWith(PREFIX);
    }

    static boolean isPadded(RecordCursor filler) {
        return filler.contentBytes() > CONTENT.remaining();
    }
}
