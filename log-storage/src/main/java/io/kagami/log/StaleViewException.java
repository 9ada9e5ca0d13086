package io.kagami.log;

/** A segment of a {@link LogView} was deleted or closed after the view was taken. The read can be retried with a new view. */
public final class StaleViewException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    StaleViewException(LogName log, Throwable cause) {
        super("this view of " + log + " is outdated: " + cause.getMessage(), cause);
    }

    StaleViewException(LogName log, long baseOffset) {
        super("the segment with base offset " + baseOffset + " of " + log + " was removed during the read");
    }
}
