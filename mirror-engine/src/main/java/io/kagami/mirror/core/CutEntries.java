package io.kagami.mirror.core;

/** The unit of a cut's size. Clients choose IDs and offset metadata of several kilobytes, so long ones count more than once. */
public final class CutEntries {
    private static final int CHARACTERS_PER_ENTRY = 256;

    /** The heap of an object with its map entry and its texts. */
    private static final int BYTES_PER_ENTRY = 330;

    private CutEntries() {}

    /** For what is packed, and for a limit. */
    public static long ofBytes(long bytes) {
        return Math.ceilDiv(bytes, BYTES_PER_ENTRY);
    }

    /** For an object that holds this text, which may be null. */
    public static long of(String text) {
        return 1L + (text == null ? 0 : text.length() / CHARACTERS_PER_ENTRY);
    }
}
