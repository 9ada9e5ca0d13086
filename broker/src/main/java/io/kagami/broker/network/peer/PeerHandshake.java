package io.kagami.broker.network.peer;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.network.Session;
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
 * there, and its software name asks for exemption from the limits and quotas of clients. A recovered cluster keeps its id, so the software
 * version also names the recovery, and brokers from before and after it refuse each other.
 */
final class PeerHandshake {
    private static final String SOFTWARE = "kagami-broker";
    private static final short VERSION = 5;

    private static final String RECOVERY = "-recovery-";

    private PeerHandshake() {}

    /** Closes the connection and fails unless the peer is the expected node of this cluster. */
    static CompletableFuture<Connection> verify(Connection connection, String clusterId, long recoveryIndex) {
        ApiVersionsRequestData request = new ApiVersionsRequestData()
                .setClientSoftwareName(SOFTWARE)
                .setClientSoftwareVersion(Registration.VERSION + (recoveryIndex == 0 ? "" : RECOVERY + recoveryIndex))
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
                                + ", or only one of the two nodes belongs to the recovered cluster; check advertised.listeners and the log of that node",
                        null));
            }
            return connection;
        }
    }

    /** Whether the request comes from a broker whose cluster has another recovery as its latest. */
    static boolean crossesRecovery(Request request, long recoveryIndex) {
        return request.body() instanceof ApiVersionsRequestData body
                && SOFTWARE.equals(body.clientSoftwareName())
                && (recoveryIndex == 0
                        ? body.clientSoftwareVersion().contains(RECOVERY)
                        : !body.clientSoftwareVersion().endsWith(RECOVERY + recoveryIndex));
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
