package io.kagami.sim.net;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.AbstractChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelId;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.SocketAddress;

/** What simulated listeners and connections share. Their buffers are on the heap, because a killed process releases none. */
abstract class BaseChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false);
    private static final ByteBufAllocator HEAP = new HeapAllocator();

    private final Host host;
    private final ChannelConfig config = new Config();
    private boolean open = true;
    private boolean readWanted;
    private boolean readQueued;

    BaseChannel(Channel parent, Host host) {
        super(parent, new Id(host.network().nextChannel()));
        this.host = host;
        config.setAllocator(HEAP);
    }

    final Host host() {
        return host;
    }

    /** Whether {@link #readOne} has something to read. */
    abstract boolean readable();

    abstract void readOne();

    abstract void connectTo(SocketAddress remote, ChannelPromise promise);

    final void readSoon() {
        if (readWanted && !readQueued && readable() && !eventLoop().isShutdown()) {
            readQueued = true;
            eventLoop().execute(this::readAll);
        }
    }

    private void readAll() {
        readQueued = false;
        if (open && readWanted) {
            readWanted = false;
            do {
                readOne();
            } while (open && readable() && config.isAutoRead());
            pipeline().fireChannelReadComplete();
        }
    }

    @Override
    protected final void doBeginRead() {
        readWanted = true;
        readSoon();
    }

    @Override
    protected void doClose() {
        open = false;
    }

    @Override
    protected final void doDisconnect() {
        doClose();
    }

    @Override
    public final boolean isOpen() {
        return open;
    }

    @Override
    public final ChannelConfig config() {
        return config;
    }

    @Override
    public final ChannelMetadata metadata() {
        return METADATA;
    }

    @Override
    protected final boolean isCompatible(EventLoop loop) {
        return loop instanceof SimEventLoop;
    }

    @Override
    protected final AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                connectTo(remote, promise);
            }
        };
    }

    private final class Config extends DefaultChannelConfig {
        Config() {
            super(BaseChannel.this);
        }

        /** Accepts and ignores the options of TCP. */
        @Override
        public <T> boolean setOption(ChannelOption<T> option, T value) {
            super.setOption(option, value);
            return true;
        }

        @Override
        protected void autoReadCleared() {
            readWanted = false;
        }
    }

    private record Id(int number) implements ChannelId {
        @Override
        public String asShortText() {
            return Integer.toString(number);
        }

        @Override
        public String asLongText() {
            return asShortText();
        }

        @Override
        public int compareTo(ChannelId other) {
            return Integer.compare(number, ((Id) other).number);
        }
    }

    private static final class HeapAllocator extends AbstractByteBufAllocator {
        @Override
        protected ByteBuf newHeapBuffer(int capacity, int capacityMax) {
            return new UnpooledHeapByteBuf(this, capacity, capacityMax);
        }

        @Override
        protected ByteBuf newDirectBuffer(int capacity, int capacityMax) {
            return newHeapBuffer(capacity, capacityMax);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }
}
