package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorMeters;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.MirrorPartition;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** One process of the simulated cluster: a real {@link Mirror}, on the metadata that has reached it. A restart makes a new one. */
final class SimNode implements Leadership {
    final int id;
    final ClusterWorld world;
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    final Sim.SimExecutor executor;
    final SimClient client;
    final Mirror mirror;
    final NodeJournal journal;
    boolean crashed;
    /** No metadata arrives before this time. */
    long isolatedUntilMs;

    private final List<Waiting> waiting = new ArrayList<>();
    private final List<Consumer<SimImage>> listeners = new ArrayList<>();
    private SimImage image;

    private record Waiting(long index, Runnable action) {}

    SimNode(int id, ClusterWorld world) {
        this.id = id;
        this.world = world;
        image = world.controller.image();
        executor = world.sim.new SimExecutor();
        client = new SimClient(world.sim, world.source);
        journal = new NodeJournal(this);
        MirrorContext context = new MirrorContext(
                "m",
                MirrorConfig.parse(world.configs),
                SimWorld.OPTIONS,
                executor,
                NodePartitions.of(this),
                new NodeMetadata(this),
                journal,
                new NodeLedger(this),
                new NodeGroups(this),
                journal,
                new MirrorMeters(registry, "m", executor));
        mirror = new Mirror(
                context,
                new FlightBudget(SimWorld.OPTIONS.inFlightBytesMax()),
                client,
                image.pinned(),
                world.network.directory(this),
                UnaryOperator.identity());
        executor.post(mirror::begin);
    }

    SimImage image() {
        return image;
    }

    /** The listener runs whenever this node's metadata has changed. */
    void listen(Consumer<SimImage> listener) {
        listeners.add(listener);
    }

    /** As on a broker, the ports show the new metadata before the mirror's loop is told of it. */
    void receive(SimImage next, long delayMs) {
        executor.after(delayMs, () -> {
            if (world.sim.nowMs() < isolatedUntilMs) {
                receive(next, isolatedUntilMs - world.sim.nowMs() + world.sim.latency(5));
            } else if (next.index() > image.index()) {
                apply(next);
            }
        });
    }

    private void apply(SimImage next) {
        world.auditor.observeLeaders();
        image = next;
        listeners.forEach(listener -> listener.accept(next));
        if (next.pinned() != null) {
            executor.post(() -> mirror.source().onPinned(next.pinned()));
        }
        executor.post(mirror::reconcile);
        List<Waiting> due =
                waiting.stream().filter(each -> each.index() <= next.index()).toList();
        waiting.removeIf(each -> each.index() <= next.index());
        due.forEach(each -> each.action().run());
    }

    /** Runs the action when this node is running and has applied the index. */
    void whenApplied(long index, Runnable action) {
        executor.post(() -> {
            if (image.index() >= index) {
                action.run();
            } else {
                waiting.add(new Waiting(index, action));
            }
        });
    }

    /** Makes a call to the leader of an internal topic, or to the controller. The work runs there and may throw. */
    <T> CompletionStage<T> callStore(Supplier<T> work) {
        return callStoreAsync(() -> CompletableFuture.completedFuture(work.get()));
    }

    <T> CompletionStage<T> callStoreAsync(Supplier<CompletionStage<T>> work) {
        return world.network.callStore(this, work);
    }

    void crash() {
        crashed = true;
        executor.crash();
        client.close();
    }

    @Override
    public int self() {
        return id;
    }

    @Override
    public boolean singleNode() {
        return false;
    }

    @Override
    public int leader(MirrorPartition partition) {
        return image.leader(partition).node();
    }

    @Override
    public int tenure(MirrorPartition partition) {
        return image.leader(partition).tenureOf(id);
    }

    @Override
    public boolean settled(MirrorPartition partition) {
        return image.partition(partition).settled();
    }

    @Override
    public boolean released(MirrorPartition partition) {
        return image.partition(partition).released();
    }

    @Override
    public int coordinator(String name) {
        return image.coordinator().node();
    }

    @Override
    public int coordinatorTerm(String name) {
        return image.coordinator().tenureOf(id);
    }
}
