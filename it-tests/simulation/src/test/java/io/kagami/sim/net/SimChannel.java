package io.kagami.sim.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;

/** A connection of the current process. */
public final class SimChannel extends BaseChannel {
    private static final long SYN_RETRY_NANOS = 1_000_000_000;

    private Socket socket;
    private ChannelPromise connecting;

    public SimChannel() {
        super(null, Host.current());
    }

    SimChannel(SimServerChannel listener, Socket accepted) {
        super(listener, listener.host());
        attach(accepted);
    }

    private void attach(Socket connected) {
        socket = connected;
        socket.onReadable(this::readSoon);
    }

    @Override
    void connectTo(SocketAddress remote, ChannelPromise promise) {
        connecting = promise;
        InetSocketAddress server = (InetSocketAddress) remote;
        Network network = host().network();
        handshakeAfter(
                network.latencyNanos(host().address(), server.getAddress())
                        + network.latencyNanos(server.getAddress(), host().address()),
                server);
    }

    private void handshakeAfter(long delayNanos, InetSocketAddress server) {
        host().network().scheduler().afterNanos(null, delayNanos, () -> {
            Network network = host().network();
            InetAddress self = host().address();
            if (!isOpen() || !host().alive()) {
                return;
            }
            if (!network.passes(self, server.getAddress()) || !network.passes(server.getAddress(), self)) {
                handshakeAfter(SYN_RETRY_NANOS, server);
                return;
            }
            SimServerChannel listener = network.listeners().get(server);
            Socket connected = listener == null ? null : Socket.connect(host(), listener, server);
            eventLoop().execute(() -> finishConnect(connected));
        });
    }

    private void finishConnect(Socket connected) {
        if (connected == null) {
            connecting.tryFailure(new ConnectException("Connection refused"));
            close();
        } else if (isOpen()) {
            attach(connected);
            connecting.trySuccess();
            pipeline().fireChannelActive();
        } else {
            connected.close();
        }
    }

    @Override
    boolean readable() {
        return socket != null && !socket.received.isEmpty();
    }

    @Override
    void readOne() {
        byte[] bytes = socket.received.remove();
        if (bytes.length > 0) {
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(bytes));
            return;
        }
        if (bytes == Socket.RESET) {
            pipeline().fireExceptionCaught(new IOException("Connection reset by peer"));
        }
        unsafe().close(voidPromise());
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffer) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            for (Object message = buffer.current(); message != null; message = buffer.current()) {
                if (message instanceof ByteBuf memory) {
                    memory.getBytes(memory.readerIndex(), bytes, memory.readableBytes());
                } else {
                    transfer((FileRegion) message, bytes);
                }
                // A listener of the write may close the channel.
                if (buffer.size() == 1) {
                    send(bytes);
                }
                buffer.remove();
            }
        } finally {
            send(bytes);
        }
    }

    private static void transfer(FileRegion region, ByteArrayOutputStream bytes) throws IOException {
        while (region.transferred() < region.count()) {
            if (region.transferTo(Channels.newChannel(bytes), region.transferred()) <= 0) {
                throw new IOException("The file ends before its region");
            }
        }
    }

    private void send(ByteArrayOutputStream bytes) {
        if (bytes.size() > 0) {
            socket.send(bytes.toByteArray());
            bytes.reset();
        }
    }

    @Override
    protected void doClose() {
        super.doClose();
        if (socket != null) {
            socket.close();
        } else if (connecting != null) {
            connecting.tryFailure(new ClosedChannelException());
        }
    }

    @Override
    public boolean isActive() {
        return isOpen() && socket != null;
    }

    @Override
    protected SocketAddress localAddress0() {
        return socket == null ? null : socket.local;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return socket == null ? null : socket.remote;
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new UnsupportedOperationException();
    }
}
