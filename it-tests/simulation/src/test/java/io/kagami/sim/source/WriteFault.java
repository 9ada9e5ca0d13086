package io.kagami.sim.source;

/** What happens to a Produce or WriteTxnMarkers request. Other requests can only lose their response. */
public enum WriteFault {
    NONE,
    /** The first batch or marker, and some of the others, fail before the append. */
    REJECTED,
    /** The append succeeds, but the response reports an error. */
    UNACKNOWLEDGED,
    /** The connection closes in place of the response. */
    LOST_RESPONSE,
    /** The request waits for a few seconds. */
    SLOW,
    /** The connection closes, and the request is applied a few seconds later. */
    LATE,
    /** The same, but after a pusher has stopped waiting for it. */
    VERY_LATE
}
