package io.kagami.mirror.cut.coordinator.core;

/** The unit of {@link CutTracker#size}. Clients choose IDs and offset metadata of several kilobytes, so long ones count more than once. */
final class Entries {
    private static final int CHARACTERS_PER_ENTRY = 256;

    private Entries() {}

    /** For an object that holds this text, which may be null. */
    static long of(String text) {
        return 1L + (text == null ? 0 : text.length() / CHARACTERS_PER_ENTRY);
    }
}
