package io.kagami.broker.mirror.core;

import org.apache.kafka.common.protocol.Errors;

/** A write of a state was not accepted: FENCED_LEADER_EPOCH or FENCED_STATE_EPOCH. */
public final class FencedWrite extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final Errors error;

    FencedWrite(Errors error, String message) {
        super(error + ": " + message, null, false, false);
        this.error = error;
    }

    public Errors error() {
        return error;
    }
}
