package io.kagami.sim.net;

import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;

/** The kernel's side of one end of a connection. Its buffers are unbounded. */
final class Socket {
    static final byte[] FIN = new byte[0];
    static final byte[] RESET = new byte[0];

    private static final long RETRANSMIT_NANOS_MIN = 200_000_000;
    private static final long RETRANSMIT_NANOS_MAX = 6_400_000_000L;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Segment(byte[] bytes, long arrivalNanos) {}

    final Host host;
    final InetSocketAddress local;
    final InetSocketAddress remote;
    final Queue<byte[]> received = new ArrayDeque<>();

    private final Network network;
    private final Queue<Segment> unsent = new ArrayDeque<>();
    private Socket peer;
    private Runnable onReadable = () -> {};
    private long busyUntilNanos;
    private long retransmitNanos = RETRANSMIT_NANOS_MIN;
    private boolean transmitting;
    private boolean closed;

    private Socket(Host host, InetSocketAddress local, InetSocketAddress remote) {
        this.host = host;
        this.local = local;
        this.remote = remote;
        this.network = host.network();
        network.sockets().add(this);
    }

    /** Returns the client's end of a new connection. */
    static Socket connect(Host client, SimServerChannel listener, InetSocketAddress server) {
        Socket near = new Socket(
                client, new InetSocketAddress(client.address(), client.network().nextPort()), server);
        near.peer = new Socket(listener.host(), server, near.local);
        near.peer.peer = near;
        listener.enqueue(near.peer);
        return near;
    }

    void onReadable(Runnable listener) {
        onReadable = listener;
    }

    void send(byte[] bytes) {
        if (!closed) {
            enqueue(bytes);
        }
    }

    private void enqueue(byte[] bytes) {
        long nowNanos = network.scheduler().nowNanos();
        busyUntilNanos = Math.max(busyUntilNanos, nowNanos)
                + network.transmissionNanos(local.getAddress(), remote.getAddress(), bytes.length);
        unsent.add(new Segment(bytes, busyUntilNanos + network.latencyNanos(local.getAddress(), remote.getAddress())));
        if (!transmitting) {
            transmitAfter(unsent.element().arrivalNanos() - nowNanos);
        }
    }

    private void transmitAfter(long delayNanos) {
        transmitting = true;
        network.scheduler().afterNanos(null, delayNanos, this::transmit);
    }

    private void transmit() {
        transmitting = false;
        if (unsent.isEmpty()) {
            return;
        }
        if (!network.passes(local.getAddress(), remote.getAddress())) {
            transmitAfter(retransmitNanos);
            retransmitNanos = Math.min(RETRANSMIT_NANOS_MAX, 2 * retransmitNanos);
            return;
        }
        retransmitNanos = RETRANSMIT_NANOS_MIN;
        byte[] bytes = unsent.remove().bytes();
        network.scheduler().trace().mix(Arrays.hashCode(bytes));
        if (!unsent.isEmpty()) {
            transmitAfter(unsent.element().arrivalNanos() - network.scheduler().nowNanos());
        }
        peer.receive(bytes);
    }

    private void receive(byte[] bytes) {
        if (!closed) {
            received.add(bytes);
            onReadable.run();
        } else if (bytes.length > 0) {
            enqueue(RESET);
        }
    }

    /** A machine without power sends no FIN. */
    void close() {
        if (!network.isOff(local.getAddress())) {
            send(FIN);
        }
        closed = true;
        network.sockets().remove(this);
    }

    void dropUnsent() {
        unsent.clear();
    }

    /** Resets the connection at both ends. */
    void abort() {
        dropUnsent();
        peer.dropUnsent();
        receive(RESET);
        send(RESET);
        closed = true;
        network.sockets().remove(this);
    }
}
