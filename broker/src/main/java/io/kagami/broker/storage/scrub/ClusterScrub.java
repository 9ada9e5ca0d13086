package io.kagami.broker.storage.scrub;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.NodeScrub.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiMessage;

/** Reaches the scrub of any node. A node that does not respond is a finding, never a failure. Thread-safe; nothing blocks. */
public final class ClusterScrub {
    private static final long REPORT_TIMEOUT_MS = 2_000;
    private static final long INTERNAL_TIMEOUT_MS = 60_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers;

    /** @param controllers sends a request to the address of a controller listener */
    public ClusterScrub(
            Cluster cluster,
            NodeCalls calls,
            BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers,
            ScrubCalls local) {
        this.cluster = cluster;
        this.calls = calls;
        this.controllers = controllers;
        calls.serve(ScrubCalls.class, key -> local);
    }

    /** @param api StartScrub or DescribeScrub */
    public CompletionStage<List<NodeScrub>> send(
            PrivateApi api, List<BrokerImage> nodes, long bytesPerSecond, long timeoutMs) {
        return Tasks.all(nodes.stream()
                .map(node -> sendTo(api, node, bytesPerSecond, timeoutMs)
                        .exceptionally(failure -> absent(node.id(), State.UNREACHABLE, unverified(failure)))
                        .toCompletableFuture())
                .toList());
    }

    private CompletionStage<NodeScrub> sendTo(PrivateApi api, BrokerImage node, long bytesPerSecond, long timeoutMs) {
        if (!node.registration().broker() && node.id() != cluster.nodeId()) {
            return sendToController(api, node.id(), bytesPerSecond, timeoutMs);
        }
        ScrubCalls scrub = calls.on(node.id(), ScrubCalls.class, "", timeoutMs);
        return api == PrivateApi.START_SCRUB ? scrub.start(bytesPerSecond) : scrub.describe();
    }

    /** Such a node has no inter-broker listener. */
    private CompletionStage<NodeScrub> sendToController(PrivateApi api, int node, long bytesPerSecond, long timeoutMs) {
        Optional<String> address = cluster.quorum().addressOf(node);
        if (address.isEmpty()) {
            return CompletableFuture.completedFuture(absent(
                    node,
                    State.UNREACHABLE,
                    StatusCode.SCRUB_UNREACHABLE.of("reason", "it is neither a broker nor a voter")));
        }
        ApiMessage request = PrivateMessages.request(api, new ScrubRequest(List.of(node), bytesPerSecond, true));
        return Tasks.orTimeout(controllers.apply(address.get(), request).toCompletableFuture(), timeoutMs)
                .thenApply(message -> (ScrubResponse) ((PrivateMessage) message).body())
                .thenApply(response -> response.errorCode() == 0
                        ? response.nodes().get(0)
                        : absent(
                                node,
                                State.UNREACHABLE,
                                StatusCode.SCRUB_UNREACHABLE.of("reason", response.errorMessage())));
    }

    /** Describes the nodes that this one can reach: all, or only itself if it is not a broker. */
    public CompletionStage<List<NodeScrub>> describeAll() {
        Brokers brokers = cluster.image().brokers();
        List<BrokerImage> nodes = brokers.nodes().stream()
                .filter(node -> node.id() == cluster.nodeId() || brokers.isBroker(cluster.nodeId()))
                .toList();
        return send(PrivateApi.DESCRIBE_SCRUB, nodes, 0, REPORT_TIMEOUT_MS);
    }

    /** The findings of the controller-only nodes that respond. The check of the quorum names the others. */
    public CompletionStage<List<MirrorFinding>> controllerFindings() {
        List<BrokerImage> nodes = cluster.image().brokers().nodes().stream()
                .filter(node -> !node.registration().broker())
                .toList();
        return send(PrivateApi.DESCRIBE_SCRUB, nodes, 0, REPORT_TIMEOUT_MS)
                .thenApply(all -> all.stream()
                        .filter(node -> node.running() || node.state() == State.IDLE)
                        .flatMap(node -> node.findings().stream())
                        .toList());
    }

    /** Verifies the internal topics on all active brokers. */
    public CompletionStage<List<MirrorFinding>> scrubInternalTopics() {
        return Tasks.all(cluster.image().brokers().active().stream()
                        .map(broker -> calls.on(broker.id(), ScrubCalls.class, "", INTERNAL_TIMEOUT_MS)
                                .scrubInternalTopics()
                                .exceptionally(failure -> warning(unverified(failure)))
                                .thenApply(found -> NodeCheck.listed(broker.id(), found))
                                .toCompletableFuture())
                        .toList())
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }

    private static Notice unverified(Throwable failure) {
        Throwable cause = Causes.of(failure);
        return StatusCode.SCRUB_UNREACHABLE.of(
                "reason", cause instanceof TimeoutException ? "it does not respond" : Texts.reason(cause));
    }

    private static List<NodeFinding> warning(Notice notice) {
        return List.of(NodeFinding.ofNode(Severity.WARNING, FindingKind.SCRUB, notice));
    }

    private static NodeScrub absent(int node, State state, Notice why) {
        return new NodeScrub(
                node,
                state,
                0,
                0,
                -1,
                NodeScrub.Progress.NONE,
                NodeScrub.Results.NONE,
                NodeCheck.listed(node, warning(why)));
    }
}
