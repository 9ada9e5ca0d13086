package io.kagami.sim.client;

import org.apache.kafka.common.protocol.Errors;

/** An error response, or NETWORK_EXCEPTION if none arrived. The request may have taken effect. */
public final class RequestFailed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Errors error;

    public RequestFailed(Errors error, String detail) {
        super(error + ": " + detail, null, false, false);
        this.error = error;
    }

    public static void check(short errorCode, Object what) {
        if (errorCode != Errors.NONE.code()) {
            throw new RequestFailed(Errors.forCode(errorCode), String.valueOf(what));
        }
    }

    public Errors error() {
        return error;
    }
}
