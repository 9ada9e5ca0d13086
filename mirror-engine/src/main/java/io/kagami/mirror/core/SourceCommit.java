package io.kagami.mirror.core;

/** What a source shows of a producer's transactions in an epoch, one of which is known to be committed. */
public enum SourceCommit {
    /** The last one is committed. */
    COMMITTED,
    /** The producer has a later epoch, as after the timeout of a transaction. */
    FENCED,
    /** The source cannot tell. */
    UNKNOWN,
    /** A later one is open or aborted. */
    NOT_COMMITTED
}
