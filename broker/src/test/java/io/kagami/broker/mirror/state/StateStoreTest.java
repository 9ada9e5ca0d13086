package io.kagami.broker.mirror.state;

import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.MirrorPartition;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateStoreTest {
    private static final MirrorPartition ID = new MirrorPartition("m", "t", PARTITION.topicId(), 0);

    private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new ArrayList<>();

    /** The test decides which changes the listeners see at once. */
    @SuppressWarnings("unchecked")
    private Cluster withoutEvents(Cluster real) {
        return (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Cluster.class},
                (self, method, arguments) -> method.getName().equals("listen")
                        ? listeners.add((BiConsumer<ClusterImage, ClusterImage>) arguments[0])
                        : method.invoke(real, arguments));
    }

    @Test
    void aLeaderForgetsItsCopyIfOneChangeHidesTheLossOfItsLeadership(@TempDir Path directory) {
        try (StorageNode node = new StorageNode(directory);
                StateStore states = new StateStore(
                        new ShardContext(
                                withoutEvents(node.cluster),
                                node.partitions,
                                node.context.calls(),
                                InstantSource.system(),
                                node.context.later()),
                        InternalTopic.states(node.cluster, 1, 1),
                        new CoordinatorMemory(1 << 30, () -> 0))) {
            states.start();
            get(node.cluster.propose(new MirrorRecord.MirrorCreated("m", Map.of())));
            node.createTopic("t", ID.topicId(), "m");
            get(states.load(ID));
            get(states.propose(ID, new PartitionState(Phase.MIRRORING, 0, null, 0, null), 0));
            // A single node would lead even while it is fenced.
            ClusterImage before =
                    get(node.cluster.propose(new ReplicationChange.BrokerRegistered(TestCluster.olderNode(2, 0), -1)));
            get(node.cluster.propose(
                    new ReplicationChange.BrokerFenced(1, before.brokers().epoch(1))));
            ClusterImage after = get(node.cluster.propose(
                    new ReplicationChange.BrokerUnfenced(1, before.brokers().epoch(1))));
            assertThat(states.state(ID)).isPresent();

            listeners.forEach(listener -> listener.accept(before, after));

            assertThat(states.state(ID)).isEmpty();
        }
    }
}
