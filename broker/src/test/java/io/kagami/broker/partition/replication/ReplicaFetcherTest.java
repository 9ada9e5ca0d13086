package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.replication.ReplicaFetcher.Assignment;
import io.kagami.log.LogView;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.Test;

class ReplicaFetcherTest {
    private static final Uuid TOPIC = new Uuid(1, 1);

    private static final ClusterConfig CONFIG = ClusterConfig.singleNode(
            List.of(new BrokerConfig.Listener("PLAINTEXT", new BrokerConfig.HostPort("localhost", 0))));

    private record Request(FetchRequestData data, CompletableFuture<Reply> reply) {
        List<Integer> partitions() {
            return data.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .map(FetchPartition::partition)
                    .toList();
        }

        void respond(PartitionData... partitions) {
            FetchResponseData body = new FetchResponseData()
                    .setResponses(List.of(
                            new FetchableTopicResponse().setTopicId(TOPIC).setPartitions(List.of(partitions))));
            reply.complete(stub(Reply.class, Map.of("body", any -> body)));
        }
    }

    private final Deque<Request> requests = new ArrayDeque<>();
    private final List<Runnable> timers = new ArrayList<>();

    /** Methods that are not named return null. */
    private static <T> T stub(Class<T> type, Map<String, Function<Object[], Object>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> method.getName().equals("equals")
                        ? System.identityHashCode(self) == System.identityHashCode(arguments[0])
                        : methods.getOrDefault(method.getName(), any -> null).apply(arguments)));
    }

    private static Assignment follower(CompletableFuture<Void> applied) {
        LogView view = stub(
                LogView.class,
                Map.of(
                        "startOffset",
                        any -> 0L,
                        "endOffset",
                        any -> 5L,
                        "intactEndOffset",
                        any -> 5L,
                        "lastEpoch",
                        any -> 0));
        return new Assignment(
                stub(
                        Replica.class,
                        Map.of(
                                "view",
                                any -> view,
                                "leaderEpoch",
                                any -> 1,
                                "lease",
                                any -> new ReadLease(),
                                "dropsDamagedTail",
                                any -> false,
                                "replicate",
                                any -> applied)),
                1);
    }

    private ReplicaFetcher fetcher() {
        Connection connection = stub(Connection.class, Map.of("send", arguments -> {
            requests.add(new Request((FetchRequestData) arguments[0], new CompletableFuture<>()));
            return requests.getLast().reply();
        }));
        Peers peers = stub(Peers.class, Map.of("connectFetcher", any -> CompletableFuture.completedFuture(connection)));
        return new ReplicaFetcher(
                1,
                new FetcherContext(
                        2,
                        1,
                        CONFIG,
                        false,
                        peers,
                        ReplicationThrottle.NONE,
                        () -> 0,
                        (task, delayMs) -> timers.add(task)));
    }

    @Test
    void aTruncationThatWaitsForTheQuorumDelaysOnlyItsOwnPartition() {
        CompletableFuture<Void> stamped = new CompletableFuture<>();
        ReplicaFetcher fetcher = fetcher();
        fetcher.assign(new PartitionId(TOPIC, 0), follower(stamped));
        fetcher.assign(new PartitionId(TOPIC, 1), follower(CompletableFuture.completedFuture(null)));
        fetcher.pump();

        requests.remove()
                .respond(
                        new PartitionData()
                                .setPartitionIndex(0)
                                .setDivergingEpoch(
                                        new EpochEndOffset().setEpoch(0).setEndOffset(3)),
                        new PartitionData().setPartitionIndex(1));
        List.copyOf(timers).forEach(Runnable::run);

        Request meanwhile = requests.remove();
        assertThat(meanwhile.partitions()).containsExactly(1);
        stamped.complete(null);
        meanwhile.respond();
        assertThat(requests.remove().partitions()).containsExactlyInAnyOrder(0, 1);
    }
}
