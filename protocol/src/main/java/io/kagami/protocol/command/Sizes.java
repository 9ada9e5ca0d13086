package io.kagami.protocol.command;

import java.util.Locale;

/** Sizes as people read them. */
public final class Sizes {
    private Sizes() {}

    /** Such as "12 B" and "1.5 KiB". */
    public static String format(long bytes) {
        if (bytes < 1024) {
            return bytes + " B";
        }
        int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
        return String.format(
                Locale.ROOT, "%.1f %siB", (double) bytes / (1L << (10 * power)), "KMGTPE".charAt(power - 1));
    }
}
