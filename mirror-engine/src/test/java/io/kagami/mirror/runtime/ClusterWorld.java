package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.runtime.Auditor.Promise;
import io.kagami.mirror.status.MirrorPeer.Command;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** A source and three nodes that mirror it. The {@link SimBroker} holds what the cluster has committed, and each node has its own view of that. */
final class ClusterWorld extends SimWorld {
    /** Stands for a response that was lost with its node. */
    static final MirrorResponse LOST = new MirrorResponse((short) -1, "the response was lost", List.of(), List.of());

    private static final long FORWARD_TIMEOUT_MS = 90_000;
    private static final int SESSION_MAX_MS = 3_000;

    final SimController controller;
    final SimNetwork network;
    final ClusterAuditor auditor;
    final Map<SyncedOffsets.Key, Long> storedOffsets = new LinkedHashMap<>();
    /** Runs when a partition has stored one step of a sequence that a leader change must not break. */
    Consumer<MirrorPartition> onCriticalStep = id -> {};
    /** Runs when a drain has been requested. */
    Runnable onDrain = () -> {};

    private final Map<Integer, SimNode> nodes = new TreeMap<>();
    private final Map<Integer, Long> silentUntilMs = new HashMap<>();
    /** Whether each command has ended. */
    private final List<BooleanSupplier> commands = new ArrayList<>();

    private final List<CompletableFuture<?>> starts = new ArrayList<>();

    ClusterWorld(long seed) {
        super(seed);
        controller = new SimController(sim, broker, this::onPublished);
        network = new SimNetwork(this);
        auditor = new ClusterAuditor(this);
        broker.onChange = controller::publish;
        broker.replicated = true;
    }

    private void onPublished(SimImage image) {
        network.onPublished(image);
        nodes.values().forEach(node -> node.receive(image, network.delayMs()));
    }

    SimNode node(int id) {
        return nodes.get(id);
    }

    Collection<SimNode> nodes() {
        return nodes.values();
    }

    @Override
    void startMirror() {
        SimController.NODES.forEach(id -> nodes.put(id, new SimNode(id, this)));
    }

    /** Applies {@link #configs}. */
    @Override
    void beginAnew() {
        MirrorConfig config = MirrorConfig.parse(configs);
        nodes().forEach(node -> node.executor.post(() -> node.mirror.configure(config, () -> node.client)));
    }

    @Override
    void disconnect(int sourceNode) {
        nodes().forEach(node -> node.client.disconnect(sourceNode));
    }

    boolean isSilent(int id) {
        return silentUntilMs.containsKey(id);
    }

    /** The time until all nodes are back. */
    long silenceMs() {
        return silentUntilMs.values().stream()
                .mapToLong(until -> until - sim.nowMs())
                .max()
                .orElse(0);
    }

    void crashNode(int id, long durationMs) {
        silence(id, "crashes", durationMs, () -> {
            controller.fence(id);
            controller.register(id);
            nodes.put(id, new SimNode(id, this));
        });
        node(id).crash();
    }

    /** The process stands still. Afterwards it runs on its old metadata for a moment. */
    void pauseNode(int id, long durationMs) {
        long staleMs = sim.latency(1_000);
        isolateNode(id, durationMs + staleMs);
        sim.tell(() -> "node " + id + " pauses for " + durationMs + " ms");
        node(id).executor.pause(durationMs);
    }

    /** The node neither reaches the controller nor replicates, but it runs and makes calls. */
    void isolateNode(int id, long durationMs) {
        silence(id, "is isolated", durationMs, () -> controller.register(id));
        node(id).isolatedUntilMs = sim.nowMs() + durationMs;
    }

    private void silence(int id, String how, long durationMs, Runnable comeBack) {
        sim.tell(() -> "node " + id + " " + how + " for " + durationMs + " ms");
        auditor.observeLeaders();
        silentUntilMs.put(id, sim.nowMs() + durationMs);
        broker.follower(id, false);
        long sessionMs = sim.latency(SESSION_MAX_MS);
        if (sessionMs < durationMs) {
            sim.after(sessionMs, () -> controller.fence(id));
        }
        sim.after(durationMs, () -> {
            silentUntilMs.remove(id);
            comeBack.run();
        });
    }

    private SimNode anyNode() {
        return node(SimController.NODES.get(sim.random.nextInt(nodes.size())));
    }

    /** Sends a command to a random node, as the broker does for a client. */
    void send(Command command, StopRequest arguments) {
        send(anyNode(), command, arguments);
    }

    /** The stage never completes if the node crashes. */
    private CompletionStage<MirrorResponse> send(SimNode node, Command command, StopRequest arguments) {
        sim.tell(() -> "node " + node.id + " gets " + command + " " + arguments);
        boolean repeatable = !arguments.permits().contains(Permit.RECOPY);
        CompletableFuture<MirrorResponse> result = node.mirror
                .link()
                .call(FORWARD_TIMEOUT_MS + arguments.timeoutMs(), repeatable, peer -> peer.command(command, arguments))
                .whenComplete(
                        (response, failure) -> sim.tell(() -> command + ": " + (failure == null ? response : failure)))
                .toCompletableFuture();
        commands.add(() -> result.isDone() || node.crashed);
        if (command == Command.START) {
            starts.add(result);
        }
        return result;
    }

    /** Runs until every command has its response, or has lost its node. */
    void awaitCommands() {
        long deadlineMs = sim.nowMs() + 10 * FORWARD_TIMEOUT_MS;
        while (!commands.stream().allMatch(BooleanSupplier::getAsBoolean)) {
            broker.auditor.require(Promise.PROGRESS, sim.nowMs() < deadlineMs, "a command gets no response");
            run(200);
        }
    }

    @Override
    MirrorResponse stop(StopRequest request, Runnable meanwhile) {
        SimNode node = anyNode();
        long requestedAtMs = sim.nowMs();
        Set<String> stoppedBefore = broker.topics.values().stream()
                .filter(topic -> topic.desired() == Desired.STOPPED)
                .map(LocalTopic::name)
                .collect(Collectors.toSet());
        boolean mayRestart = starts.stream().anyMatch(start -> !start.isDone());
        CompletableFuture<MirrorResponse> stop =
                send(node, Command.STOP, request).toCompletableFuture();
        onDrain.run();
        meanwhile.run();
        awaitCommands();
        if (!stop.isDone() || stop.isCompletedExceptionally()) {
            return LOST;
        }
        // A start that a paused node has held back may have undone the drain since.
        List<TopicResult> results = stop.join().topics().stream()
                .filter(result -> !mayRestart
                        || broker.topic(result.topic()).map(LocalTopic::desired).orElse(null) == Desired.STOPPED)
                .toList();
        results.stream()
                .filter(result -> result.errorCode() == 0 && !stoppedBefore.contains(result.topic()))
                .forEach(result -> auditor.drained(result.topic(), requestedAtMs));
        return new MirrorResponse(
                stop.join().errorCode(),
                stop.join().errorMessage(),
                results,
                stop.join().warnings());
    }

    /** The response is checked when it arrives. */
    @Override
    void checkDescription() {
        if (!sim.chance(0.3)) {
            return;
        }
        SimNode node = anyNode();
        SimImage known = node.image();
        long requestedAtMs = sim.nowMs();
        node.mirror
                .link()
                .call(FORWARD_TIMEOUT_MS, true, peer -> peer.describe(true))
                .thenAccept(description -> sim.after(0, () -> {
                    auditor.described(description, known, requestedAtMs);
                    claims.checkLags(description, requestedAtMs);
                }));
    }

    @Override
    String diagnose(MirrorPartition id) {
        int leader = controller.image().leader(id).node();
        return leader == Leadership.NONE
                ? "it has no leader"
                : "node " + leader + ": " + diagnose(node(leader).mirror, id);
    }
}
