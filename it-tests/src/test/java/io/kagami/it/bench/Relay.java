package io.kagami.it.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Forwards TCP connections on 127.0.0.1 with the delay and bandwidth of a {@link Link}. All connections share the bandwidth and one short
 * router queue per direction, and a new connection costs one round trip. Packet loss and TCP's congestion window are not modelled.
 */
final class Relay implements AutoCloseable {
    /** A sender blocks while the router queue is longer than this. The queue also bridges scheduling delays of the relay's threads. */
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** The longest turn that one connection gets on the link. */
    private static final long CHUNK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final String HOST = "127.0.0.1";

    private final Link link;
    private final int targetPort;
    private final ServerSocketChannel listener;
    private final Direction requests = new Direction();
    private final Direction responses = new Direction();
    private final Deque<ByteBuffer> buffers = new ConcurrentLinkedDeque<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicReference<IOException> failure = new AtomicReference<>();

    /** @param bytes null at the end of the stream */
    private record Chunk(ByteBuffer bytes, long arrivalNanos) {}

    /** One direction of the link. Idle time earns no credit, so there are no bursts. */
    private final class Direction {
        private long freeAtNanos = System.nanoTime();
        private long bytes;

        /** Returns when the last of these bytes leaves the router. */
        synchronized long enqueue(int count) {
            long now = System.nanoTime();
            freeAtNanos = now + Math.max(0, freeAtNanos - now) + link.nanosFor(count);
            bytes += count;
            return freeAtNanos;
        }

        synchronized long bytes() {
            return bytes;
        }
    }

    /** One direction of one connection, with a thread at each end. */
    private final class Flow {
        private final BlockingQueue<Chunk> inFlight = new LinkedBlockingQueue<>();
        /** Bounds the bytes in flight when the receiver stops reading. It is twice what a flow needs to fill the link. */
        private final Semaphore window = new Semaphore(link.bytesIn(link.roundTripNanos() + 2 * QUEUE_NANOS));

        void read(SocketChannel from, Direction direction) {
            try {
                for (ByteBuffer bytes = buffer(); from.read(bytes) >= 0; bytes = buffer()) {
                    int count = bytes.flip().remaining();
                    window.acquire(count);
                    long departure = direction.enqueue(count);
                    inFlight.add(new Chunk(bytes, departure + link.roundTripNanos() / 2));
                    parkUntil(departure - QUEUE_NANOS);
                }
            } catch (IOException | InterruptedException disconnected) {
                // The receiver sees the end of the stream, as after an orderly close.
            } finally {
                inFlight.add(new Chunk(null, System.nanoTime() + link.roundTripNanos() / 2));
            }
        }

        /** Closing the receiver's socket also ends the opposite flow. */
        void write(SocketChannel to) {
            try (to) {
                while (true) {
                    Chunk chunk = inFlight.take();
                    parkUntil(chunk.arrivalNanos());
                    if (chunk.bytes() == null) {
                        return;
                    }
                    while (chunk.bytes().hasRemaining()) {
                        window.release(to.write(chunk.bytes()));
                    }
                    buffers.push(chunk.bytes());
                }
            } catch (IOException | InterruptedException disconnected) {
                // The bytes in flight are lost, but they have used the link and stay counted.
            }
        }
    }

    Relay(int port, int targetPort, Link link) throws IOException {
        this.link = link;
        this.targetPort = targetPort;
        listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        threads.execute(this::accept);
    }

    String address() {
        return HOST + ":" + listener.socket().getLocalPort();
    }

    long requestBytes() {
        return requests.bytes();
    }

    long responseBytes() {
        return responses.bytes();
    }

    private void accept() {
        try {
            while (true) {
                SocketChannel client = listener.accept();
                threads.execute(() -> serve(client));
            }
        } catch (ClosedChannelException | RejectedExecutionException closed) {
            // The relay was closed.
        } catch (IOException e) {
            failure.compareAndSet(null, e);
        }
    }

    private void serve(SocketChannel client) {
        try (client;
                SocketChannel target =
                        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort))) {
            client.setOption(StandardSocketOptions.TCP_NODELAY, true);
            target.setOption(StandardSocketOptions.TCP_NODELAY, true);
            parkUntil(System.nanoTime() + link.roundTripNanos());
            Flow up = new Flow();
            Flow down = new Flow();
            threads.invokeAll(List.of(
                    Executors.callable(() -> up.read(client, requests)),
                    Executors.callable(() -> up.write(target)),
                    Executors.callable(() -> down.read(target, responses)),
                    Executors.callable(() -> down.write(client))));
        } catch (ClosedChannelException | InterruptedException | RejectedExecutionException closed) {
            // The relay was closed.
        } catch (IOException e) {
            failure.compareAndSet(null, e);
        }
    }

    private ByteBuffer buffer() {
        ByteBuffer used = buffers.poll();
        return used == null ? ByteBuffer.allocateDirect(link.bytesIn(CHUNK_NANOS)) : used.clear();
    }

    private static void parkUntil(long nanos) throws InterruptedException {
        for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    /** Closes all connections, and throws if one could not be accepted or forwarded. */
    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
        Wait.until("the relay has stopped", Duration.ofSeconds(30), Duration.ofMillis(5), threads::isTerminated);
        if (failure.get() != null) {
            throw new IOException("the relay could not forward a connection to port " + targetPort, failure.get());
        }
    }
}
