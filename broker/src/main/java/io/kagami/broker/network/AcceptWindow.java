package io.kagami.broker.network;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the accepted connections that their I/O threads have not registered yet. Otherwise thousands of TLS handshakes would start together, stall the
 * established connections, and all miss the login deadline. A silent client takes no room, because registration does not depend on it. Used on the
 * accept thread.
 */
final class AcceptWindow {
    static final int SIZE = 32;
    /** An I/O thread that is held up must not keep connections from the other threads. */
    static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Pending(Channel channel, long sinceNanos) {}

    private final List<Pending> pending = new ArrayList<>();
    private final LongSupplier nanoTime;

    AcceptWindow(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void add(Channel accepted) {
        pending.add(new Pending(accepted, nanoTime.getAsLong()));
    }

    boolean isFull() {
        long nowNanos = nanoTime.getAsLong();
        pending.removeIf(each -> each.channel().isRegistered()
                || !each.channel().isOpen()
                || nowNanos - each.sinceNanos() >= EXPIRY_NANOS);
        return pending.size() >= SIZE;
    }
}
