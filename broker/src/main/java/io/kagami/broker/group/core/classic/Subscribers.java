package io.kagami.broker.group.core.classic;

import java.util.Set;

/** A group of any type, as {@link Admissions} sees it. */
public interface Subscribers {
    String groupId();

    /** The topics that any member subscribes to. */
    Set<String> topics();

    /** Whether the last assignment was given to the members. The log has this, so it survives a change of coordinator. */
    boolean isRunning();

    /** Whether no member has partitions, or is still giving them up. */
    boolean isIdle();

    /** Whether its members elect a leader or share tasks, as in Kafka Connect. The topics that they use are unknown. */
    default boolean isOpaque() {
        return false;
    }
}
