package io.kagami.broker.network.peer;

import io.kagami.protocol.Transports;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** An event loop group that is created on first use, so that a single node does not pay for it. Thread-safe. */
final class LazyEventLoops implements AutoCloseable {
    private static final long STOP_MS = 3_000;

    private final int threads;
    private final String name;
    private EventLoopGroup group;
    private boolean closed;

    LazyEventLoops(int threads, String name) {
        this.threads = threads;
        this.name = name;
    }

    /** @throws RejectedExecutionException after {@link #close} */
    synchronized EventLoopGroup get() {
        if (closed) {
            throw new RejectedExecutionException("this node is shutting down");
        }
        if (group == null) {
            group = Transports.newGroup(threads, name);
        }
        return group;
    }

    /** Also closes the connections of the group. */
    @Override
    public void close() {
        EventLoopGroup created;
        synchronized (this) {
            closed = true;
            created = group;
        }
        if (created != null) {
            created.shutdownGracefully(0, STOP_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(STOP_MS);
        }
    }
}
