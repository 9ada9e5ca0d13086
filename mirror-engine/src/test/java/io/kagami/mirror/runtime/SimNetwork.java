package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.protocol.Causes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Carries calls between nodes, with delays, losses and unknown outcomes. A message is handled on metadata at least as new as its sender's. */
final class SimNetwork {
    private static final int SLOW_MS = 2_000;

    private final ClusterWorld world;
    private final Sim sim;
    /** The share of messages that are lost, and of store calls that fail or run twice. */
    double faults;
    /** The share of messages and metadata updates that take up to {@link #SLOW_MS}. */
    double slow;
    /** The metadata of the nodes that lead the internal topics. They fence writes with it. */
    private SimImage storeImage;

    private record Call(int node, Integer brokerEpoch, CompletableFuture<?> outcome) {}

    SimNetwork(ClusterWorld world) {
        this.world = world;
        this.sim = world.sim;
        this.storeImage = world.controller.image();
    }

    long delayMs() {
        return sim.latency(sim.chance(slow) ? SLOW_MS : 10);
    }

    SimImage storeImage() {
        return storeImage;
    }

    void onPublished(SimImage image) {
        sim.after(delayMs(), () -> storeImage = storeImage.newer(image));
    }

    MirrorPeer.Directory directory(SimNode from) {
        List<Call> open = new ArrayList<>();
        from.listen(image -> {
            open.removeIf(call -> call.outcome().isDone());
            List.copyOf(open).stream()
                    .filter(call -> call.brokerEpoch() != null
                            && !call.brokerEpoch().equals(image.brokerEpochs().get(call.node())))
                    .forEach(call -> call.outcome().completeExceptionally(unknownOutcome(call.node(), "was fenced")));
        });
        return (node, mirror, timeoutMs) -> Proxies.of(MirrorPeer.class, (proxy, method, arguments) -> {
            CompletableFuture<Object> outcome = new CompletableFuture<>();
            open.add(new Call(node, from.image().brokerEpochs().get(node), outcome));
            from.executor.after(
                    timeoutMs, () -> outcome.completeExceptionally(unknownOutcome(node, "does not respond")));
            send(from, node, peer -> (CompletionStage<?>) Proxies.invoke(method, peer, arguments), outcome);
            return outcome;
        });
    }

    private static Refused unknownOutcome(int node, String why) {
        return new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), "node " + node + " " + why);
    }

    private void send(
            SimNode from, int node, Function<MirrorPeer, CompletionStage<?>> call, CompletableFuture<Object> outcome) {
        long index = from.image().index();
        sim.after(delayMs(), () -> {
            SimNode to = world.node(node);
            if (to.crashed || sim.chance(faults)) {
                Refused refused = new Refused(Errors.BROKER_NOT_AVAILABLE.code(), "node " + node + " is unreachable");
                reply(from, 0, outcome, null, refused);
            } else if (!sim.chance(faults)) {
                to.whenApplied(index, () -> call.apply(to.mirror.peer()).whenComplete((value, failure) -> {
                    if (!sim.chance(faults)) {
                        reply(from, to.image().index(), outcome, value, failure);
                    }
                }));
            }
        });
    }

    private <T> void reply(SimNode caller, long index, CompletableFuture<T> outcome, T value, Throwable failure) {
        sim.after(
                delayMs(),
                () -> caller.whenApplied(index, () -> {
                    if (failure == null) {
                        outcome.complete(value);
                    } else {
                        outcome.completeExceptionally(Causes.of(failure));
                    }
                }));
    }

    /** The broker repeats such a call after an unknown outcome, and gives up after some time. */
    <T> CompletionStage<T> callStore(SimNode from, Supplier<CompletionStage<T>> work) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        from.executor.post(() -> attempt(from, work, outcome));
        return outcome;
    }

    private <T> void attempt(SimNode from, Supplier<CompletionStage<T>> work, CompletableFuture<T> outcome) {
        SimImage sent = from.image();
        Runnable giveUp = () -> reply(
                from, 0, outcome, null, new Refused(Errors.LEADER_NOT_AVAILABLE.code(), "the store is not available"));
        sim.after(delayMs(), () -> {
            if (sim.chance(faults)) {
                giveUp.run();
                return;
            }
            storeImage = storeImage.newer(sent);
            CompletableFuture.completedFuture(work).thenCompose(Supplier::get).whenComplete((value, failure) -> {
                if (sim.chance(faults)) {
                    giveUp.run();
                } else if (sim.chance(faults)) {
                    from.executor.after(100, () -> attempt(from, work, outcome));
                } else {
                    reply(from, storeImage.index(), outcome, value, failure);
                }
            });
        });
    }
}
