package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;

/**
 * Why a partition cannot go on.
 *
 * @param permanent needs an operator; never retried
 * @param realign the retry must go through LOG_ALIGNMENT, because the log may not fit the source's any more
 * @param endless retried for as long as it takes, without long pauses
 */
public record Failure(Notice cause, boolean permanent, boolean realign, boolean endless) {
    public static Failure retryable(Notice cause) {
        return new Failure(cause, false, false, false);
    }

    public static Failure realign(Notice cause) {
        return new Failure(cause, false, true, false);
    }

    /** The destination cannot store something until its disk recovers or its upgrade is finished. The partition then resumes at once. */
    public static Failure storage(Notice cause) {
        return new Failure(cause, false, true, true);
    }

    /** The cause is on the source and may last long, such as a missing ACL. The partition resumes when it is gone. */
    public static Failure untilResolved(Notice cause) {
        return new Failure(cause, false, false, true);
    }

    public static Failure permanent(Notice cause) {
        return new Failure(cause, true, false, false);
    }

    public Failure withCause(Notice other) {
        return new Failure(other, permanent, realign, endless);
    }
}
