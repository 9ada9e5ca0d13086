package io.kagami.broker.network.rpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.peer.Peers;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Connects the calls of nodes that all see the metadata of one {@link TestCluster} at once. */
public final class InMemoryNodes implements Peers {
    public final Set<Integer> unreachable = ConcurrentHashMap.newKeySet();

    private final TestCluster metadata;
    private final Map<Integer, NodeCalls> calls = new ConcurrentHashMap<>();

    public InMemoryNodes(TestCluster metadata) {
        this.metadata = metadata;
    }

    public NodeCalls calls(int node) {
        return calls.computeIfAbsent(node, id -> new NodeCalls(cluster(id), this));
    }

    public Cluster cluster(int node) {
        return (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "nodeId" -> node;
                    case "image" -> metadata.state();
                    case "listen" -> null;
                    case "published" -> completedFuture(null);
                    case "barrier" -> completedFuture(metadata.state());
                    case "propose" -> propose((ClusterRecord) arguments[0]);
                    default -> throw new AssertionError(method);
                });
    }

    private CompletionStage<ClusterImage> propose(ClusterRecord record) {
        Optional<Refusal> refusal = metadata.apply(record);
        return refusal.isEmpty()
                ? completedFuture(metadata.state())
                : CompletableFuture.failedFuture(
                        new Refused(refusal.get().errorCode(), refusal.get().message()));
    }

    @Override
    public CompletionStage<Connection> connect(int broker) {
        throw new AssertionError("calls use shared connections");
    }

    @Override
    public CompletionStage<ApiMessage> request(int broker, ApiMessage request) {
        if (unreachable.contains(broker)) {
            return CompletableFuture.failedFuture(new ConnectionClosed("connection refused", null));
        }
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
        session.recognizeAsBroker();
        return calls(broker)
                .handle(
                        new Request(
                                ApiTable.find(request.apiKey()),
                                new RequestHeaderData(),
                                request,
                                Unpooled.EMPTY_BUFFER,
                                0),
                        session);
    }
}
