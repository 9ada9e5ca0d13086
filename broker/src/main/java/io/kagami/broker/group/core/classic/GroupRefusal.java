package io.kagami.broker.group.core.classic;

import org.apache.kafka.common.protocol.Errors;

/** A member's request cannot be granted; nothing of the group has changed. */
public final class GroupRefusal extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final Errors error;

    public GroupRefusal(Errors error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    public Errors error() {
        return error;
    }
}
