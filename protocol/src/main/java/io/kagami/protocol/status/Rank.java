package io.kagami.protocol.status;

/** How urgently a topic needs an operator, worst first. */
public enum Rank {
    FAILED,
    STATE_UNKNOWN,
    /** A partition is paused or between two states. */
    NOT_COPYING,
    LAG_UNKNOWN,
    COPYING,
    STOPPED
}
