package io.kagami.broker.mirror.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.status.NodeVersion;
import io.kagami.protocol.status.NodeVersion.State;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class VersionHandlerTest {
    private ClusterState image = ClusterState.EMPTY;

    private void register(int node, boolean broker, int metadataVersion) {
        apply(new BrokerRegistered(
                new Registration(node, new Uuid(1, node), broker, Map.of(), null, 1, false, metadataVersion), -1));
    }

    private void apply(ClusterRecord record) {
        image = image.apply(image.index() + 1, record).state();
    }

    /** The handler has no connections, so any request to another node would fail. */
    @Test
    void nodesOfAnEarlierReleaseAreDescribedFromTheirRegistrations() {
        register(4, false, 4);
        register(3, true, 5);
        register(2, true, 5);
        register(1, true, Registration.VERSION);
        apply(new BrokerUnfenced(2, image.brokers().epoch(2)));
        Cluster cluster = (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "nodeId" -> 1;
                    case "image" -> image;
                    case "listen" -> null;
                    default -> throw new AssertionError(method);
                });
        VersionHandler handler = new VersionHandler(cluster, new NodeCalls(cluster, null), null, List::of);

        assertThat(handler.handle(new NodeVersionsRequest(false))
                        .toCompletableFuture()
                        .join()
                        .nodes())
                .containsExactly(
                        NodeVersion.of(1, BuildInfo.CURRENT),
                        new NodeVersion(2, State.EARLIER_RELEASE, null, null, 7, null),
                        new NodeVersion(3, State.UNREACHABLE, null, null, 7, "it is fenced"),
                        new NodeVersion(4, State.EARLIER_RELEASE, null, null, -1, null));
    }
}
