package io.kagami.sim.net;

import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;

/** A listening socket of the current process. */
public final class SimServerChannel extends BaseChannel implements ServerChannel {
    private final Queue<Socket> backlog = new ArrayDeque<>();
    private InetSocketAddress address;

    public SimServerChannel() {
        super(null, Host.current());
    }

    void enqueue(Socket socket) {
        backlog.add(socket);
        readSoon();
    }

    @Override
    protected void doBind(SocketAddress wanted) throws BindException {
        int port = ((InetSocketAddress) wanted).getPort();
        InetSocketAddress bound = new InetSocketAddress(
                host().address(), port == 0 ? host().network().nextPort() : port);
        if (host().network().listeners().putIfAbsent(bound, this) != null) {
            throw new BindException("Address already in use");
        }
        address = bound;
    }

    @Override
    boolean readable() {
        return !backlog.isEmpty();
    }

    @Override
    void readOne() {
        pipeline().fireChannelRead(new SimChannel(this, backlog.remove()));
    }

    @Override
    protected void doClose() {
        super.doClose();
        host().network().listeners().remove(address, this);
        backlog.forEach(Socket::abort);
        backlog.clear();
    }

    @Override
    public boolean isActive() {
        return isOpen() && address != null;
    }

    @Override
    protected SocketAddress localAddress0() {
        return address;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return null;
    }

    @Override
    void connectTo(SocketAddress remote, ChannelPromise promise) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffer) {
        throw new UnsupportedOperationException();
    }
}
