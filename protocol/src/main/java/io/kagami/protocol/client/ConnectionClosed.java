package io.kagami.protocol.client;

import io.kagami.protocol.Causes;
import io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.net.ConnectException;

/** Why a connection ended: names the peer and the reason (refused, timed out after N ms, frame too large, closed by peer, ...). */
public class ConnectionClosed extends IOException {
    private static final long serialVersionUID = 1L;

    public ConnectionClosed(String message, Throwable cause) {
        super(message, cause);
    }

    /** Whether the peer's host has refused the TCP connection, as it does when no process listens at the address. */
    public static boolean isRefusal(Throwable failure) {
        return Causes.find(failure, ConnectException.class)
                .filter(cause -> !(cause instanceof ConnectTimeoutException))
                .isPresent();
    }
}
