package io.kagami.broker.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.peer.Peers;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.codec.PrivateMessages;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Two brokers on one thread, connected in memory. */
class NodeCallsTest {
    private static final long MINUTE_MS = 60_000;

    record Value(
            Errors kind,
            Severity severity,
            String text,
            Optional<Uuid> id,
            Map<String, List<Long>> numbers,
            Set<String> names,
            double share) {}

    interface Echo {
        CompletionStage<Value> echo(Value value, boolean hold);
    }

    /** Has the name of {@link Echo}, as another release would. */
    static final class OtherRelease {
        record Extended(
                String text,
                String kind,
                String severity,
                long count,
                List<Long> list,
                Set<Long> set,
                Map<Uuid, Long> map,
                Optional<Long> optional) {}

        interface Echo {
            CompletionStage<Extended> echo(Extended value, boolean hold, List<String> added);

            CompletionStage<Value> echo(Value value);

            CompletionStage<Void> added();
        }

        private OtherRelease() {}
    }

    private static final Value FULL = new Value(
            Errors.NONE,
            Severity.WARNING,
            "ü\n",
            Optional.of(new Uuid(1, 2)),
            Map.of("a", List.of(-1L, Long.MAX_VALUE)),
            Set.of("x", "y"),
            0.25);
    private static final Value EMPTY = new Value(null, null, null, Optional.empty(), Map.of(), null, -1);

    private final Map<Integer, Node> nodes = new HashMap<>();
    private final List<Runnable> held = new ArrayList<>();
    private final Node caller = new Node(1);
    private final Node callee = new Node(2);
    private int handled;
    private int requests;
    private int lostRequest = -1;
    private PrivateMessage lastSent;

    private final class Node implements Peers {
        final NodeCalls calls;
        private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new ArrayList<>();
        private final Map<Long, CompletableFuture<Void>> waiting = new HashMap<>();
        private ClusterState image = ClusterState.EMPTY;

        Node(int id) {
            for (int node = 1; node <= 2; node++) {
                apply(new BrokerRegistered(
                        new Registration(node, new Uuid(1, node), true, Map.of(), null, 1, false, Registration.VERSION),
                        -1));
                apply(new BrokerUnfenced(node, image.brokers().epoch(node)));
            }
            calls = new NodeCalls(cluster(id), this);
            calls.serve(Echo.class, this::echo);
            nodes.put(id, this);
        }

        private Echo echo(String key) {
            if (!key.equals("known")) {
                throw new Refused(Errors.UNKNOWN_TOPIC_ID.code(), "no " + key);
            }
            return (value, hold) -> {
                handled++;
                CompletableFuture<Value> result = new CompletableFuture<>();
                held.add(() -> result.complete(value));
                return hold ? result : CompletableFuture.completedFuture(value);
            };
        }

        @SuppressWarnings("unchecked")
        private Cluster cluster(int id) {
            return (Cluster) Proxy.newProxyInstance(
                    Cluster.class.getClassLoader(),
                    new Class<?>[] {Cluster.class},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "nodeId" -> id;
                        case "image" -> image;
                        case "listen" -> listeners.add((BiConsumer<ClusterImage, ClusterImage>) arguments[0]);
                        case "published" ->
                            (Long) arguments[0] <= image.index()
                                    ? CompletableFuture.completedFuture(null)
                                    : waiting.computeIfAbsent((Long) arguments[0], index -> new CompletableFuture<>());
                        default -> throw new AssertionError(method);
                    });
        }

        void apply(ClusterRecord record) {
            ClusterState before = image;
            image = image.apply(image.index() + 1, record).state();
            listeners.forEach(listener -> listener.accept(before, image));
            Optional.ofNullable(waiting.remove(image.index())).ifPresent(due -> due.complete(null));
        }

        @Override
        public CompletionStage<Connection> connect(int broker) {
            throw new AssertionError("calls use shared connections");
        }

        @Override
        public CompletionStage<ApiMessage> request(int broker, ApiMessage request) {
            lastSent = (PrivateMessage) request;
            return ++requests != lostRequest && nodes.containsKey(broker)
                    ? nodes.get(broker).receive(request, true)
                    : CompletableFuture.failedFuture(new ConnectionClosed("connection refused", null));
        }

        CompletionStage<ApiMessage> receive(ApiMessage body, boolean fromBroker) {
            Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
            if (fromBroker) {
                session.recognizeAsBroker();
            }
            return calls.handle(
                    new Request(ApiTable.find(body.apiKey()), new RequestHeaderData(), body, Unpooled.EMPTY_BUFFER, 0),
                    session);
        }
    }

    private CompletableFuture<Value> echo(Value value, boolean hold) {
        return caller.calls
                .on(2, Echo.class, "known", MINUTE_MS)
                .echo(value, hold)
                .toCompletableFuture();
    }

    @Test
    void anEncoderTakesOverFromTheThreadThatCompletesAResult() {
        List<Runnable> encodings = new ArrayList<>();
        callee.calls.serve(Echo.class, callee::echo, encodings::add);
        CompletableFuture<Value> result = echo(FULL, true);
        held.forEach(Runnable::run);
        assertThat(result).isNotDone();

        encodings.forEach(Runnable::run);
        assertThat(result).isCompletedWithValue(FULL);
    }

    private static void assertRefused(CompletionStage<?> call, Errors error, String text) {
        assertThat(call)
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .havingCause()
                .withMessageContaining(text)
                .isInstanceOfSatisfying(
                        Refused.class,
                        refused ->
                                assertThat(Errors.forCode(refused.errorCode())).isEqualTo(error));
    }

    @Test
    void valuesArriveUnchangedAndASlowCallDelaysNoOther() {
        CompletableFuture<Value> slow = echo(FULL, true);
        assertThat(echo(EMPTY, false)).isCompletedWithValue(EMPTY);
        assertThat(slow).isNotDone();
        held.get(0).run();
        assertThat(slow).isCompletedWithValue(FULL);
    }

    @Test
    void aLargeValueTravelsInPartsAndALostPartLosesOnlyItsCall() {
        Value large =
                new Value(null, null, "0123456".repeat(FrameParts.PART_BYTES / 3), Optional.empty(), Map.of(), null, 0);
        assertThat(echo(large, false)).isCompletedWithValue(large);
        assertThat(requests).isEqualTo(6);

        lostRequest = requests + 2;
        assertRefused(echo(large, false), Errors.BROKER_NOT_AVAILABLE, "node 2");
        assertThat(handled).isOne();

        lostRequest = requests + 5;
        CompletableFuture<Value> withoutResult = echo(large, false);
        assertThat(echo(large, false)).isCompletedWithValue(large);
        assertThat(withoutResult).isNotDone();
    }

    @Test
    void aCallAndItsResultWaitForTheSendersMetadata() {
        ClusterRecord change = new ClusterRecord.ProducerIdsAllocated(1);
        caller.apply(change);
        CompletableFuture<Value> call = echo(FULL, true);
        assertThat(handled).isZero();
        callee.apply(change);
        assertThat(handled).isOne();

        callee.apply(change);
        held.get(0).run();
        assertThat(call).isNotDone();
        caller.apply(change);
        assertThat(call).isCompletedWithValue(FULL);
    }

    @Test
    void aFailureSaysWhetherTheCallMayHaveRun() {
        assertRefused(
                caller.calls.on(2, Echo.class, "other", MINUTE_MS).echo(FULL, false),
                Errors.UNKNOWN_TOPIC_ID,
                "no other");
        assertRefused(
                caller.calls.on(2, Echo.class, "known", 1).echo(FULL, true),
                Errors.COORDINATOR_NOT_AVAILABLE,
                "node 2 does not respond");

        CompletableFuture<Value> open = echo(FULL, true);
        caller.apply(new BrokerFenced(2, caller.image.brokers().epoch(2)));
        assertRefused(open, Errors.COORDINATOR_NOT_AVAILABLE, "node 2 was fenced");

        nodes.remove(2);
        assertRefused(echo(FULL, false), Errors.BROKER_NOT_AVAILABLE, "node 2 is unreachable");
    }

    private static OtherRelease.Extended extended(String kind) {
        return new OtherRelease.Extended(
                "t", kind, "ADDED", 1, List.of(2L), Set.of(3L), Map.of(Uuid.ONE_UUID, 4L), Optional.of(5L));
    }

    @Test
    void addedFieldsArgumentsAndConstantsBreakNeitherSide() {
        OtherRelease.Echo other = caller.calls.on(2, OtherRelease.Echo.class, "known", MINUTE_MS);
        assertThat(other.echo(extended("NONE"), false, List.of("x")))
                .isCompletedWithValue(new OtherRelease.Extended(
                        "t", "NONE", "UNKNOWN", 0, List.of(), Set.of(), Map.of(), Optional.empty()));
        assertThat(other.echo(FULL)).isCompletedWithValue(FULL);
    }

    @Test
    void aCallThatCannotBeUnderstoodIsRefused() {
        OtherRelease.Echo other = caller.calls.on(2, OtherRelease.Echo.class, "known", MINUTE_MS);
        assertRefused(other.added(), Errors.UNSUPPORTED_VERSION, "finish the upgrade");
        assertRefused(
                other.echo(extended("ADDED"), false, List.of()), Errors.UNSUPPORTED_VERSION, "finish the upgrade");
        assertThat(handled).isZero();
    }

    @Test
    void aPositionalCallIsRefusedInTheFrameThatItsReleaseReads() {
        long index = caller.image.index();
        ByteWriter call = new ByteWriter()
                .int8(0)
                .int32(1)
                .int64(77)
                .int64(index)
                .string("Echo.echo.1f2e3d")
                .string("known")
                .int16(0);
        assertThat(errorFor(call.toBytes(), true)).isEqualTo(Errors.NONE);

        byte[] failure = new ByteWriter()
                .int8(2)
                .int32(2)
                .int64(77)
                .int64(index)
                .int16(Errors.UNSUPPORTED_VERSION.code())
                .toBytes();
        assertThat(((NodeMessagesRequest) lastSent.body()).messages().get(0).array())
                .startsWith(failure);
        assertThat(handled).isZero();
    }

    private Errors errorFor(byte[] frame, boolean fromBroker) {
        ApiMessage request = PrivateMessages.request(
                PrivateApi.NODE_CALLS, new NodeMessagesRequest(null, (short) 0, List.of(ByteBuffer.wrap(frame))));
        PrivateMessage response = (PrivateMessage)
                callee.receive(request, fromBroker).toCompletableFuture().join();
        return Errors.forCode(((NodeMessagesResponse) response.body()).errorCode());
    }

    @Test
    void clientsAndTruncatedFramesAreRefused() {
        assertThat(errorFor(new byte[64], false)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(errorFor(new byte[7], true)).isEqualTo(Errors.INVALID_REQUEST);
    }
}
