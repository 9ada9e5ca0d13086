package io.kagami.mirror.cut.coordinator.core;

/** Whether more of a topic's records are going to be copied. */
public enum Copying {
    ACTIVE,
    /** Its transactions wait for it, but barriers do not. */
    PAUSED,
    /** It is paused for good, because the mirror's filters exclude it. */
    EXCLUDED,
    /** The source has deleted it. Its name may denote another topic there. */
    GONE;

    boolean hasEnded() {
        return this == EXCLUDED || this == GONE;
    }
}
