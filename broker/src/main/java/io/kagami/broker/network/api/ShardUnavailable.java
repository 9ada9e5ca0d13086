package io.kagami.broker.network.api;

import io.kagami.protocol.Causes;
import org.apache.kafka.common.protocol.Errors;

/** The shard cannot answer now; the error tells a client when to come back or where to go. */
public final class ShardUnavailable extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final Errors error;

    public ShardUnavailable(Errors error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    public Errors error() {
        return error;
    }

    /** What a client is told of any failure of a coordinator or a partition. */
    public static Errors errorOf(Throwable failure) {
        Throwable cause = Causes.of(failure);
        return cause instanceof ShardUnavailable unavailable ? unavailable.error() : Errors.forException(cause);
    }
}
