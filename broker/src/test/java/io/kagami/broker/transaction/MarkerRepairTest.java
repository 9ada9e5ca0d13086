package io.kagami.broker.transaction;

import static io.kagami.broker.Fakes.fake;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.LogView;
import io.kagami.log.core.ProducerEntry;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** One partition has an open transaction when the node starts. */
class MarkerRepairTest {
    private final TestCluster cluster = TestCluster.of(1);

    private MarkerRepair find(Partition.Mode mode) {
        Partition log = fake(
                Partition.class,
                Map.of(
                        "topic",
                        "t",
                        "partition",
                        0,
                        "mode",
                        mode,
                        "view",
                        fake(LogView.class, Map.of("lastStableOffset", 0L, "endOffset", 1L)),
                        "producers",
                        completedFuture(List.of(new ProducerEntry(7, (short) 0, -1, 0, 0, List.of())))));
        return MarkerRepair.find(cluster.asImageSource(), fake(Partitions.class, Map.of("all", List.of(log))), null);
    }

    private void addNode() {
        assertThat(cluster.apply(new ReplicationChange.BrokerRegistered(TestCluster.olderNode(2, 0), -1)))
                .isEmpty();
    }

    @Test
    void aShardRepairsOnceAndNeverAMirroredTransaction() {
        MarkerRepair repair = find(Partition.Mode.WRITABLE);

        assertThat(repair.begin(0)).isNotNull();
        assertThat(List.of(repair.claim(0), repair.claim(0), repair.claim(1))).containsExactly(true, false, true);
        assertThat(repair.begin(0)).isNull();
        assertThat(find(Partition.Mode.MIRRORED).begin(0)).isNull();
    }

    @Test
    void aSecondNodeEndsAllRepairs() {
        MarkerRepair repair = find(Partition.Mode.WRITABLE);

        addNode();

        assertThat(repair.claim(0)).isFalse();
        assertThat(find(Partition.Mode.WRITABLE).begin(0)).isNull();
    }
}
