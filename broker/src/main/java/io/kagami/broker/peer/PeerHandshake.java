package io.kagami.broker.peer;

import io.kagami.broker.core.cluster.Registration;
import io.kagami.broker.net.Session;
import io.kagami.protocol.Request;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * The ApiVersions request that a broker sends after it has logged in to a peer. It names the cluster and the node that the broker expects
 * there, and its software name asks for exemption from the limits and quotas of clients.
 */
final class PeerHandshake {
    private static final String SOFTWARE = "kagami-broker";
    private static final short VERSION = 5;

    private PeerHandshake() {}

    /** Closes the connection and fails unless the peer is the expected node of this cluster. */
    static CompletableFuture<Connection> verify(Connection connection, String clusterId) {
        ApiVersionsRequestData request = new ApiVersionsRequestData()
                .setClientSoftwareName(SOFTWARE)
                .setClientSoftwareVersion(Integer.toString(Registration.VERSION))
                .setClusterId(clusterId)
                .setNodeId(connection.node().id());
        return connection
                .send(request, VERSION)
                .thenApply(reply -> check(reply, connection, clusterId))
                .whenComplete((same, failure) -> {
                    if (failure != null) {
                        connection.close();
                    }
                });
    }

    private static Connection check(Reply reply, Connection connection, String clusterId) {
        try (reply) {
            if (reply.version() != VERSION || !succeeded(reply.body())) {
                throw new CompletionException(new ConnectionClosed(
                        "no connection to " + connection.node() + ": the process at that address is not node "
                                + connection.node().id() + " of cluster " + clusterId
                                + "; check advertised.listeners of that node",
                        null));
            }
            return connection;
        }
    }

    /** Whether an ApiVersions exchange shows that the client is a broker of this cluster. */
    static boolean proves(Request request, ApiMessage response, Session session) {
        return request.body() instanceof ApiVersionsRequestData body
                && SOFTWARE.equals(body.clientSoftwareName())
                && body.clusterId() != null
                && succeeded(response)
                && !session.loginPending()
                && session.access().allowsOnCluster(AclOperation.CLUSTER_ACTION);
    }

    private static boolean succeeded(ApiMessage response) {
        return ((ApiVersionsResponseData) response).errorCode() == Errors.NONE.code();
    }
}
