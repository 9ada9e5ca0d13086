package io.kagami.protocol.status;

/** The published states of pushed topics and their partitions. */
public enum PushState {
    /** The target's configs are being set. */
    PREPARING,
    /** Of a partition: its leader compares the end of the target's log before it writes, also after every error. */
    CHECKING,
    PUSHING,
    PAUSED,
    /** Of a topic: it is read-only for a handover. */
    HANDING_OVER,
    /** Only on a buffer: the topic belongs to the target, and is not mirrored back. */
    HANDED_OVER,
    /** The push was turned off, and the target's configs are being restored. */
    ENDING,
    /** Of a partition: nothing is written until an operator acts. */
    FAILED,
    /** Of a partition whose leader has not reported it. */
    UNKNOWN
}
