package io.kagami.protocol.security;

import io.kagami.protocol.Printable;

/** A security configuration that cannot be used, or a failed login. It has no cause, because messages of libraries may quote secrets. */
public final class SecurityFault extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** @param message names the cause and the remedy, and contains no secret */
    public SecurityFault(String message) {
        super(Printable.text(message));
    }
}
