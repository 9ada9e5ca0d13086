package io.kagami.it.bench;

import io.kagami.it.support.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/** Forwards connections on 127.0.0.1, and delays each request. Unlike a {@link Relay}, it limits no bandwidth and keeps no response in memory. */
final class SlowEndpoint implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final InetSocketAddress target;
    private final ServerSocketChannel listener =
            ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.free()));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Duration delay = Duration.ZERO;

    SlowEndpoint(String endpoint) throws IOException {
        target = new InetSocketAddress(
                InetAddress.getLoopbackAddress(), URI.create(endpoint).getPort());
        threads.submit(() -> {
            while (true) {
                SocketChannel client = listener.accept();
                SocketChannel server = SocketChannel.open(target);
                threads.submit(() -> forward(client, server, true));
                threads.submit(() -> forward(server, client, false));
            }
        });
    }

    String endpoint() {
        return "http://127.0.0.1:" + listener.socket().getLocalPort();
    }

    void delayBy(Duration time) {
        delay = time;
    }

    /** A failure closes both connections, so the client reports it. */
    private Void forward(SocketChannel from, SocketChannel to, boolean delayed) throws IOException {
        try (from;
                to) {
            to.setOption(StandardSocketOptions.TCP_NODELAY, true);
            for (ByteBuffer bytes = ByteBuffer.allocateDirect(BUFFER_BYTES); from.read(bytes.clear()) >= 0; ) {
                long due = System.nanoTime() + (delayed ? delay.toNanos() : 0);
                while (due - System.nanoTime() > 0 && !threads.isShutdown()) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                to.write(bytes.flip());
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
