package io.kagami.protocol;

import io.kagami.protocol.platform.Platform;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollSocketChannel;

/** The sockets of the current {@link Platform}. */
public final class Transports {
    private Transports() {}

    /** Daemon threads called {@code name-N}; the caller shuts the group down. */
    public static EventLoopGroup newGroup(int threads, String name) {
        return Platform.current().newEventLoops(name, threads, () -> threads);
    }

    public static Class<? extends ServerChannel> serverChannel() {
        return Platform.current().serverChannel();
    }

    public static Class<? extends Channel> clientChannel() {
        return Platform.current().clientChannel();
    }

    /**
     * Holds back packets that are not full until they are let go, so that small parts between files do not leave alone and wake the reader
     * for a few bytes; the kernel lets go by itself after 200 ms. Nothing where the transport cannot. Event loop only.
     */
    public static void cork(Channel channel, boolean held) {
        if (channel instanceof EpollSocketChannel socket && socket.isActive()) {
            socket.config().setTcpCork(held);
        }
    }

    /**
     * Keeps Netty from searching for a hardware address, which logs a warning on a host that has none. The value is only part of channel IDs, which
     * never leave the process. Call it before the first channel is created.
     */
    public static void setMachineId() {
        System.getProperties().putIfAbsent("io.netty.machineId", "02:00:00:00:00:00");
    }
}
