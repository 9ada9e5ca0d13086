package io.kagami.log.disk;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Text whose first line has the checksum of the rest. At the end of a file, a checksum would be lost with a truncation. */
public final class CheckedText {
    private static final String PREFIX = "#crc32c=";

    private CheckedText() {}

    public static String of(String text) {
        return PREFIX + Long.toHexString(checksum(text)) + "\n" + text;
    }

    /** Empty if the checksum is wrong. Text without one, as it was written before format 8, is returned as it is. */
    public static Optional<String> verify(String stored) {
        if (!stored.startsWith(PREFIX)) {
            return Optional.of(stored);
        }
        return Optional.of(stored.substring(stored.indexOf('\n') + 1)).filter(text -> of(text).equals(stored));
    }

    public static long checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return crc.getValue();
    }
}
