package io.kagami.broker.network.peer;

import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.SecurityFault;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds out whether nodes of a cluster run at some controller addresses. It logs in as this node and sends an empty list of messages, to which
 * a node of any release responds with its cluster id, also while it has no quorum.
 */
public final class NodeProbe {
    private static final long TIMEOUT_SECONDS = 10;

    /** What is at an address. */
    public enum Outcome {
        /** A node of this cluster. */
        MEMBER,
        /** A process that rejects this node's credentials, or whose own are not trusted. It may be a node of this cluster. */
        REJECTED,
        /** A node of another cluster, or an empty one. */
        FOREIGN,
        SILENT
    }

    /** @param detail for the operator */
    public record Result(String address, Outcome outcome, String detail) {}

    private NodeProbe() {}

    /**
     * Probes all addresses at once, and blocks until each has responded or timed out.
     *
     * @throws io.kagami.broker.config.ConfigFault if this node's credentials are unusable
     */
    public static List<Result> run(PeerSettings settings, String clusterId, Collection<String> addresses) {
        ClusterNetwork.checkLogin(
                settings.controllerListener() == null
                        ? "of the controller"
                        : settings.controllerListener().name(),
                settings.controllerLogin());
        try (NettyControllerChannel channel = new NettyControllerChannel(settings, () -> clusterId)) {
            List<CompletableFuture<Result>> results = addresses.stream()
                    .map(address -> probe(channel, clusterId, address))
                    .toList();
            return results.stream().map(CompletableFuture::join).toList();
        }
    }

    /** Never fails. The cluster ID may be null. */
    static CompletableFuture<Result> probe(NettyControllerChannel channel, String clusterId, String address) {
        ApiMessage request = PrivateMessages.request(
                PrivateApi.NODE_MESSAGES, new NodeMessagesRequest(clusterId, Kind.RAFT.code(), List.of()));
        return Tasks.orTimeout(
                        channel.request(address, request).toCompletableFuture(),
                        TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS))
                .handle((response, failure) ->
                        failure == null ? responded(address, response) : failed(address, failure));
    }

    private static Result responded(String address, ApiMessage message) {
        NodeMessagesResponse response = (NodeMessagesResponse) ((PrivateMessage) message).body();
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.INCONSISTENT_CLUSTER_ID) {
            return new Result(address, Outcome.FOREIGN, "a node of another cluster");
        }
        if (error != Errors.NONE) {
            return new Result(
                    address,
                    Outcome.REJECTED,
                    response.errorMessage() == null ? error.name() : Printable.text(response.errorMessage()));
        }
        return response.clusterId() == null
                ? new Result(address, Outcome.FOREIGN, "a node without metadata")
                : new Result(address, Outcome.MEMBER, "a node of this cluster");
    }

    private static Result failed(String address, Throwable failure) {
        Throwable cause = Causes.of(failure);
        boolean rejected = Causes.find(cause, SecurityFault.class).isPresent()
                || Causes.find(cause, SSLException.class).isPresent();
        return new Result(
                address,
                rejected ? Outcome.REJECTED : Outcome.SILENT,
                cause instanceof TimeoutException
                        ? "no response within " + TIMEOUT_SECONDS + " s"
                        : rejected ? String.valueOf(cause.getMessage()) : Causes.rootMessage(cause));
    }
}
