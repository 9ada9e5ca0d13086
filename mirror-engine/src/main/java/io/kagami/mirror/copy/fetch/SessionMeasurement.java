package io.kagami.mirror.copy.fetch;

import java.util.OptionalLong;

/** A fetch session, whose responses confirm the end offsets of all the partitions that they omit. */
public interface SessionMeasurement {
    /** The age of the last confirmation; empty unless it is current. */
    OptionalLong currentAgeMs();
}
