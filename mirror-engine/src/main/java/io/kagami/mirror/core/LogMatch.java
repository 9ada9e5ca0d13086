package io.kagami.mirror.core;

/** Whether the records of a copy show that its source topic is still the same one. A later constant overrides an earlier one. */
public enum LogMatch {
    /** The two logs have no offset in common. */
    NO_EVIDENCE,
    /** A log could not be read. */
    UNKNOWN,
    DIFFERENT,
    /** One equal batch proves it, even if another partition has diverged. */
    SAME,
    /** The source topic was seen to be deleted or recreated. */
    GONE;

    public LogMatch and(LogMatch other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
