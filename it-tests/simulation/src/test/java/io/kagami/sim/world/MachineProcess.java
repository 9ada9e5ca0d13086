package io.kagami.sim.world;

import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.net.Host;
import io.kagami.sim.net.Network;
import io.kagami.sim.net.SimChannel;
import io.kagami.sim.net.SimEventLoop;
import io.kagami.sim.net.SimServerChannel;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.runtime.SimProcess;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntSupplier;

/** A process with the files, sockets and wall clock of its machine. */
public final class MachineProcess extends SimProcess implements Host {
    private final Machine machine;
    private final Network network;
    private final SimFileSystem files;
    private final long heapBytes;
    private final CompletableFuture<Void> exited = new CompletableFuture<>();

    MachineProcess(Scheduler scheduler, String name, Machine machine, Network network) {
        super(scheduler, name);
        this.machine = machine;
        this.network = network;
        this.files = machine.mount(this);
        this.heapBytes = machine.heapBytes();
    }

    public Machine machine() {
        return machine;
    }

    public SimFileSystem files() {
        return files;
    }

    public CompletableFuture<Void> exited() {
        return exited;
    }

    /** Runs the body in this process and waits for it, from any thread of the simulation. */
    public <T> T call(Callable<T> body) {
        try {
            return scheduler().process() == this
                    ? body.call()
                    : start("call", body).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : e;
        } catch (Exception e) {
            throw e instanceof RuntimeException unchecked ? unchecked : new CompletionException(e);
        }
    }

    @Override
    protected void onExit() {
        files.close();
        network.closeAll(this);
        exited.complete(null);
    }

    @Override
    public InstantSource wallClock() {
        return () -> Instant.ofEpochMilli(machine.wallMs());
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public Path path(String path) {
        return files.getPath(path);
    }

    @Override
    public EventLoopGroup newEventLoops(String name, int loops, IntSupplier inUse) {
        return SimEventLoop.group(this, name, loops, inUse);
    }

    @Override
    public Class<? extends ServerChannel> serverChannel() {
        return SimServerChannel.class;
    }

    @Override
    public Class<? extends Channel> clientChannel() {
        return SimChannel.class;
    }

    @Override
    public Network network() {
        return network;
    }

    @Override
    public InetAddress address() {
        return machine.address();
    }
}
