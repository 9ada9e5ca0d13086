package io.kagami.protocol.records;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The first line of a salvage file whose first batches are in the bucket. It stands for those whose last offsets lie in [fromOffset, toOffset).
 *
 * @param sizeInBytes estimated
 */
public record PinnedRange(String pin, long fromOffset, long toOffset, long sizeInBytes) {
    public static final int HEADER_BYTES_MAX = 256;

    private static final Pattern HEADER =
            Pattern.compile("kagami-pinned ([\\w.-]{1,100})" + " (\\d{1,18})".repeat(3) + " ");

    public ByteBuffer header() {
        String line = "kagami-pinned " + pin + " " + fromOffset + " " + toOffset + " " + sizeInBytes + " ";
        CRC32C crc = new CRC32C();
        crc.update(StandardCharsets.US_ASCII.encode(line));
        return StandardCharsets.US_ASCII.encode(line + crc.getValue() + "\n");
    }

    /** Empty unless the bytes begin with an intact header. A damaged one is no valid batch either. */
    public static Optional<PinnedRange> parse(ByteBuffer file) {
        ByteBuffer start = file.slice().limit(Math.min(file.remaining(), HEADER_BYTES_MAX));
        Matcher line = HEADER.matcher(StandardCharsets.US_ASCII.decode(start.duplicate()));
        if (!line.lookingAt()) {
            return Optional.empty();
        }
        PinnedRange range = new PinnedRange(
                line.group(1),
                Long.parseLong(line.group(2)),
                Long.parseLong(line.group(3)),
                Long.parseLong(line.group(4)));
        ByteBuffer header = range.header();
        return header.equals(start.limit(Math.min(start.limit(), header.limit())))
                ? Optional.of(range)
                : Optional.empty();
    }
}
