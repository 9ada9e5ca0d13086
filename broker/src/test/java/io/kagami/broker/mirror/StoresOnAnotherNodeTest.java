package io.kagami.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.Registration;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.peer.Peers;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.Request;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.Unpooled;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 2 has joined node 1, which keeps the state and the ledger of its deleted mirrors. */
class StoresOnAnotherNodeTest {
    private ClusterState image = ClusterState.EMPTY;

    @SuppressWarnings("unchecked")
    private final Cluster cluster = fake(Cluster.class, (self, method, arguments) -> switch (method.getName()) {
        case "image" -> image;
        case "nodeId" -> 2;
        case "listen" -> {
            ((BiConsumer<ClusterImage, ClusterImage>) arguments[0]).accept(ClusterState.EMPTY, image);
            yield null;
        }
        default -> throw new UnsupportedOperationException(method.getName());
    });

    private final Partitions none = fake(Partitions.class, (self, method, arguments) -> Optional.empty());

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private void apply(ClusterRecord record) {
        ClusterState.Applied applied = image.apply(image.index() + 1, record);
        assertThat(applied.refusal()).isEmpty();
        image = applied.state();
    }

    private void register(int id) {
        apply(new ReplicationChange.BrokerRegistered(
                new Registration(id, new Uuid(1, id), true, Map.of(), null, 1, false, Registration.VERSION), -1));
        apply(new ReplicationChange.BrokerUnfenced(id, image.index()));
    }

    @BeforeEach
    void grow() {
        register(1);
        for (String name : List.of(InternalTopic.STATE, InternalTopic.LEDGER)) {
            apply(new ClusterRecord.TopicCreated(
                    name, Uuid.randomUuid(), List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(1))));
        }
        register(2);
    }

    @Test
    void theStateStoreStartsWithoutItsPartitions() {
        try (StateStore states = new StateStore(
                cluster, none, InternalTopic.states(cluster, 1, 1), InstantSource.system(), Runnable::run)) {
            states.start();

            assertThat(states.isLoaded()).isTrue();
            assertThat(states.readableHere()).isFalse();
        }
    }

    @Test
    void theLedgerNamesItsNodeEvenWhileThatIsFenced() {
        apply(new ReplicationChange.BrokerFenced(1, image.brokers().epoch(1)));
        try (LedgerStore ledger = new LedgerStore(
                cluster,
                none,
                InternalTopic.ledger(cluster, 1),
                InstantSource.system(),
                new SimpleMeterRegistry(),
                Runnable::run)) {
            ledger.start();

            assertThatThrownBy(() -> ledger.read(0, true, named -> true)).hasMessageContaining("are on node 1");
        }
    }

    @Test
    void aMissingTopicIsNotCreated() {
        apply(new ClusterRecord.TopicDeleted(
                image.topics().get(InternalTopic.LEDGER).id()));

        assertThatThrownBy(InternalTopic.ledger(cluster, 1).ensure().toCompletableFuture()::join)
                .hasMessageContaining("mirrors need a cluster of one node");
    }

    @Test
    void positionsAreFetchedFromTheirNodeOrRefused() {
        List<Object> askedNodes = new ArrayList<>();
        ApiMessage positions = PrivateMessages.response(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS, new DescribeClusterMirrorsResponse((short) 0, null, List.of()));
        Peers peers = fake(Peers.class, (self, method, arguments) -> {
            askedNodes.add(arguments[0]);
            return CompletableFuture.completedFuture(positions);
        });
        PositionsHandler handler = new PositionsHandler(cluster, () -> false, peers, (request, session) -> {
            throw new AssertionError("A local response would have no positions.");
        });
        ApiMessage body = PrivateMessages.request(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(List.of(), false, "source", List.of(new Uuid(7, 8))));
        Request request =
                new Request(ApiTable.find(body.apiKey()), new RequestHeaderData(), body, Unpooled.EMPTY_BUFFER, 0);

        assertThat(handler.handle(request, null).toCompletableFuture().join()).isSameAs(positions);
        apply(new ReplicationChange.BrokerFenced(1, image.brokers().epoch(1)));
        PrivateMessage refusal = (PrivateMessage)
                handler.handle(request, null).toCompletableFuture().join();

        assertThat(askedNodes).containsExactly(1);
        assertThat(((DescribeClusterMirrorsResponse) refusal.body()).errorCode())
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    }
}
