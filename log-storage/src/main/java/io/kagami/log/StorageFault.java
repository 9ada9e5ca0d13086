package io.kagami.log;

import io.kagami.log.segment.Damage;

/** The disk said no: this log is offline from now on, the broker is not. Names the file and what was tried. */
public class StorageFault extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StorageFault(String message, Throwable cause) {
        super(message, cause);
    }

    /** Whether the disk works, but what it has is no batch any more. */
    public boolean isDamage() {
        Throwable cause = getCause();
        while (cause != null && !(cause instanceof Damage)) {
            cause = cause.getCause();
        }
        return cause != null;
    }
}
