package io.kagami.mirror.cut.coordinator.core;

/** The unit of {@link CutTracker#size}. Clients choose IDs and offset metadata of several kilobytes, so long ones count more than once. */
final class Entries {
    private static final int CHARACTERS_PER_ENTRY = 256;

    /** The heap of an object with its map entry and its texts. {@code EngineOptions} has the same number. */
    private static final int BYTES_PER_ENTRY = 330;

    private Entries() {}

    /** For what is packed. */
    static long ofBytes(long bytes) {
        return Math.ceilDiv(bytes, BYTES_PER_ENTRY);
    }

    /** For an object that holds this text, which may be null. */
    static long of(String text) {
        return 1L + (text == null ? 0 : text.length() / CHARACTERS_PER_ENTRY);
    }
}
