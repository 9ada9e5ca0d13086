package io.kagami.broker.mirror.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.Texts;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.NodeVersion;
import io.kagami.protocol.status.NodeVersion.State;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** DescribeNodeVersions, version 0. A node that does not respond is a row, never a failure. Thread-safe; nothing blocks. */
public final class VersionHandler {
    private static final long TIMEOUT_MS = 5_000;

    /** Served to the other brokers. */
    public interface VersionCalls {
        CompletionStage<NodeVersion> describe();
    }

    private final Cluster cluster;
    private final NodeCalls calls;
    private final BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers;
    private final NodeVersion own;
    private final Supplier<List<NodeFinding>> certificates;

    /** @param controllers sends a request to the address of a controller listener */
    public VersionHandler(
            Cluster cluster,
            NodeCalls calls,
            BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers,
            Supplier<List<NodeFinding>> certificates) {
        this.certificates = certificates;
        this.cluster = cluster;
        this.calls = calls;
        this.controllers = controllers;
        this.own = NodeVersion.of(cluster.nodeId(), BuildInfo.CURRENT);
        calls.serve(VersionCalls.class, key -> () -> completedFuture(own));
    }

    CompletionStage<NodeVersionsResponse> handle(NodeVersionsRequest request) {
        Brokers brokers = cluster.image().brokers();
        if (request.forwarded() || !brokers.isBroker(cluster.nodeId())) {
            return completedFuture(new NodeVersionsResponse(
                    (short) 0,
                    null,
                    List.of(own),
                    NodeCheck.listed(cluster.nodeId(), request.forwarded() ? certificates.get() : List.of())));
        }
        return Tasks.all(brokers.nodes().stream()
                        .map(node -> describe(node)
                                .exceptionally(failure -> unreachable(node, reason(Causes.of(failure))))
                                .toCompletableFuture())
                        .toList())
                .thenApply(nodes -> new NodeVersionsResponse((short) 0, null, nodes, List.of()));
    }

    private CompletionStage<NodeVersion> describe(BrokerImage node) {
        if (node.id() == cluster.nodeId()) {
            return completedFuture(own);
        }
        return node.registration().broker()
                ? calls.on(node.id(), VersionCalls.class, "", TIMEOUT_MS).describe()
                : describeController(node);
    }

    /** Such a node has no inter-broker listener. */
    private CompletionStage<NodeVersion> describeController(BrokerImage node) {
        Optional<String> address = cluster.quorum().addressOf(node.id());
        if (address.isEmpty()) {
            return completedFuture(unreachable(node, "it is neither a broker nor a voter"));
        }
        ApiMessage request = PrivateMessages.request(PrivateApi.DESCRIBE_NODE_VERSIONS, new NodeVersionsRequest(true));
        return Tasks.orTimeout(controllers.apply(address.get(), request).toCompletableFuture(), TIMEOUT_MS)
                .thenApply(message -> (NodeVersionsResponse) ((PrivateMessage) message).body())
                .thenApply(response -> response.errorCode() == 0
                        ? response.nodes().get(0)
                        : unreachable(node, response.errorMessage()));
    }

    private static String reason(Throwable cause) {
        return cause instanceof TimeoutException ? "it does not respond" : Texts.reason(cause);
    }

    private static NodeVersion unreachable(BrokerImage node, String reason) {
        return new NodeVersion(
                node.id(), State.UNREACHABLE, null, null, node.registration().formatVersion(), reason);
    }
}
