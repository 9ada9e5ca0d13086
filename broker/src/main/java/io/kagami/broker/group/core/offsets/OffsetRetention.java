package io.kagami.broker.group.core.offsets;

/** Delays the expiry of committed offsets of topics that are or were mirrored. */
public interface OffsetRetention {
    /** The offset does not expire for now. */
    long NOT_STARTED = Long.MAX_VALUE;
    /** Only Kafka's rules apply. */
    long NO_DELAY = Long.MIN_VALUE;

    /** The earliest wall clock time from which {@code offsets.retention.minutes} counts, or one of the constants. */
    long startMs(String group, String topic, int partition);
}
