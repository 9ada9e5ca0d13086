package io.kagami.sim.source;

import io.kagami.protocol.Transports;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.codec.ServerCodec;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.Set;

/** One broker of the source: a process that listens on its own machine. Its logs survive a stop, and no other broker takes them over by itself. */
public final class SourceBroker {
    /** All simulated addresses are loopback addresses, on which a node takes its own port for itself. */
    static final int PORT = 19092;

    private final Source source;
    private final int id;
    private final Machine machine;
    private final Set<Channel> connections = new LinkedHashSet<>();
    private MachineProcess process;

    SourceBroker(Source source, int id, Machine machine) {
        this.source = source;
        this.id = id;
        this.machine = machine;
    }

    public Machine machine() {
        return machine;
    }

    String host() {
        return machine.address().getHostAddress();
    }

    public boolean running() {
        return process != null && process.alive();
    }

    public void start() {
        if (!running()) {
            source.env.note("broker " + id + " starts");
            connections.clear();
            process = machine.newProcess("source " + id);
            process.spawn("main", this::listen);
        }
    }

    private void listen() {
        new ServerBootstrap()
                .group(Transports.newGroup(1, "io"))
                .channel(Transports.serverChannel())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel);
                    }
                })
                .bind(new InetSocketAddress(machine.address(), PORT));
    }

    private void accept(Channel channel) {
        if (source.dropsConnections) {
            source.refusedAtMs.add(source.env.nowMs());
            channel.close();
            return;
        }
        connections.add(channel);
        channel.closeFuture().addListener(closed -> connections.remove(channel));
        channel.pipeline()
                .addLast(
                        new FrameDecoder(100 << 20),
                        new ServerCodec(),
                        new SourceConnection(source, id, process, channel));
    }

    /** Closes its connections and refuses new ones. */
    public void stop() {
        if (running()) {
            source.env.note("broker " + id + " stops");
            process.kill();
        }
    }

    /** Resets its connections at once. The bytes in flight are lost. */
    public void disconnect() {
        process.network().reset(machine.address(), remote -> true);
    }

    int openFetchConnections() {
        return running()
                ? (int) connections.stream()
                        .filter(channel -> channel.hasAttr(SourceConnection.FETCHED))
                        .count()
                : 0;
    }

    int openConnections() {
        return running() ? connections.size() : 0;
    }
}
