package io.kagami.broker.network;

import io.kagami.protocol.Causes;
import io.netty.channel.unix.Errors.NativeIoException;

/** Explains why an address cannot be bound. Only the native transport reports an error number, which is Linux's. */
public final class BindFailure {
    private static final int EACCES = 13;
    private static final int EADDRINUSE = 98;
    private static final int EADDRNOTAVAIL = 99;

    private BindFailure() {}

    public static String text(Throwable cause) {
        return switch (cause instanceof NativeIoException failure ? -failure.expectedErr() : 0) {
            case EADDRINUSE -> "the port is in use by another process; stop that one, or choose another port";
            case EADDRNOTAVAIL -> "this machine has no such address";
            case EACCES -> "this user may not listen on that port";
            default -> Causes.rootMessage(cause) + "; check the address, and whether the port is in use or privileged";
        };
    }
}
