package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrsChanged;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.monitoring.metrics.PartitionCounts;
import io.kagami.broker.node.PartitionHeap;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** Applies records to a state, and checks on the way that each record and each state survives its codec. */
public final class TestCluster {
    public static final PartitionId PARTITION = new PartitionId(new Uuid(1, 1), 0);

    private ClusterState state = ClusterState.EMPTY;

    /** Active brokers with the ids 1, 2, ... on the given racks. */
    public static TestCluster onRacks(String... racks) {
        TestCluster cluster = new TestCluster();
        for (int id = 1; id <= racks.length; id++) {
            cluster.apply(new BrokerRegistered(node(id, id, racks[id - 1]), -1));
            cluster.unfence(id);
        }
        return cluster;
    }

    public static TestCluster of(int brokers) {
        return onRacks(new String[brokers]);
    }

    static Registration node(int id, long directory, String rack) {
        Map<String, Registration.Endpoint> endpoints =
                Map.of("PLAINTEXT", new Registration.Endpoint("host" + id, 9092));
        return new Registration(id, new Uuid(9, directory), true, endpoints, rack, 1, false, Registration.VERSION);
    }

    public ClusterState state() {
        return state;
    }

    /** For code that only reads the current image. */
    public Cluster asImageSource() {
        return (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(), new Class<?>[] {Cluster.class}, (self, method, arguments) -> {
                    assertThat(method.getName()).isEqualTo("image");
                    return state;
                });
    }

    /** For code that also proposes records, which go to the function instead of the state. */
    public Cluster asNode(int id, Function<ClusterRecord, CompletionStage<ClusterImage>> proposals) {
        return (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (self, method, arguments) -> switch (method.getName()) {
                    case "image" -> state;
                    case "nodeId" -> id;
                    case "propose" -> proposals.apply((ClusterRecord) arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    /** A broker of the release that lies this many releases back. */
    public static Registration olderNode(int id, int releases) {
        Registration node = node(id, id, null);
        return new Registration(
                id, node.directoryId(), true, node.endpoints(), null, 1, false, Registration.VERSION - releases);
    }

    public PartitionImage partition() {
        return state.partition(PARTITION).orElseThrow();
    }

    public Optional<Refusal> apply(ClusterRecord record) {
        assertThat(ClusterRecordCodec.decode(ByteBuffer.wrap(ClusterRecordCodec.encode(record))))
                .isEqualTo(record);
        ClusterState.Applied applied = state.apply(state.index() + 1, record);
        state = ClusterSnapshot.decode(ClusterSnapshot.encode(applied.state()));
        assertThat(state.topics()).isEqualTo(applied.state().topics());
        assertThat(state.brokers()).isEqualTo(applied.state().brokers());
        requireIndexMatchesTopics(applied.state());
        return applied.refusal();
    }

    private static void requireIndexMatchesTopics(ClusterState state) {
        List<PartitionImage> all = state.topics().values().stream()
                .flatMap(topic -> topic.partitionImages().stream())
                .toList();
        List<PartitionImage> mirrored = state.topics().values().stream()
                .filter(topic -> topic.mirror() != null)
                .flatMap(topic -> topic.partitionImages().stream())
                .toList();
        assertThat(state.partitions()).isEqualTo(all.size());
        for (BrokerImage node : state.brokers().nodes()) {
            PartitionCounts counts = PartitionCounts.of(state, node.id());
            assertThat(all.stream().filter(each -> each.hostedBy(node.id()))).hasSize(counts.replicas());
            assertThat(all.stream().filter(each -> each.ledBy(node.id()))).hasSize(counts.leaders());
            long hosted =
                    mirrored.stream().filter(each -> each.hostedBy(node.id())).count();
            assertThat(state.topicIndex().heapOn(node.id()))
                    .isEqualTo(PartitionHeap.of(all.size(), counts.replicas())
                            .plus(PartitionHeap.mirroringBytes(mirrored.size(), hosted)));
        }
        for (String mirror : state.mirrors().keySet()) {
            assertThat(state.topics().values().stream().filter(topic -> mirror.equals(topic.mirror())))
                    .containsExactlyInAnyOrderElementsOf(state.topicsOf(mirror).values());
        }
    }

    public TestCluster withTopic(String name, int minIsr, Integer... replicas) {
        Map<String, String> configs = Map.of("min.insync.replicas", Integer.toString(minIsr));
        assertThat(apply(new TopicCreated(
                        name,
                        PARTITION.topicId(),
                        List.of(0),
                        configs,
                        null,
                        Uuid.ZERO_UUID,
                        List.of(List.of(replicas)))))
                .isEmpty();
        return this;
    }

    public long epoch(int broker) {
        return state.brokers().epoch(broker);
    }

    public void fence(int... brokers) {
        Arrays.stream(brokers).forEach(id -> apply(new BrokerFenced(id, epoch(id))));
    }

    public void unfence(int broker) {
        apply(new BrokerUnfenced(broker, epoch(broker)));
    }

    public void restart(int broker, boolean clean) {
        apply(new BrokerRegistered(node(broker, broker, null), clean ? epoch(broker) : -1));
        unfence(broker);
    }

    public void changeIsr(Integer... members) {
        Map<Integer, Long> epochs = Arrays.stream(members).collect(Collectors.toMap(id -> id, this::epoch));
        apply(byLeader(new IsrChange(PARTITION, partition().partitionEpoch(), epochs)));
    }

    public IsrsChanged byLeader(IsrChange change) {
        return new IsrsChanged(partition().leader(), epoch(partition().leader()), List.of(change));
    }
}
