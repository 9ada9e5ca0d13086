package io.kagami.log;

/**
 * The records exist, but this replica has evicted them. This is neither a {@link StorageFault} nor an offset out of range, so that no caller takes
 * it for damage or for a deletion.
 */
public final class NotLocalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotLocalException(LogName log, long offset, long localStartOffset) {
        super("offsets " + offset + " to " + (localStartOffset - 1) + " of " + log
                + " exist, but are not on this disk");
    }
}
