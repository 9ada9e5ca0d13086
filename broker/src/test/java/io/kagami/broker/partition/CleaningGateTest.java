package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.cut.CutHold;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The holds of the consistent cut, and of records that no comparison has covered. */
class CleaningGateTest {
    private static final Uuid ID = new Uuid(7, 8);
    private static final CutHold HOLD = new CutHold(5, 6, 2);

    @TempDir
    Path directory;

    private final CleaningGate gate = new CleaningGate();
    private RaftCluster cluster;

    private void mirror(int version, boolean keepsCut) {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        propose(new MirrorCreated("m", Map.of("failover.consistent", String.valueOf(keepsCut))));
        cluster.createTopic("t", ID, List.of(10, 10), Map.of(), "m", ID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        propose(new BrokerRegistered(new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, version), -1));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void propose(ClusterRecord record) {
        cluster.propose(record).toCompletableFuture().join();
    }

    private CutHold hold(int partition) {
        return gate.hold(cluster.image(), ID, partition);
    }

    @Test
    void everythingIsHeldUntilTheCoordinatorSaysHowFar() {
        mirror(Registration.VERSION, true);
        assertThat(hold(0)).isEqualTo(CutHold.ALL);

        gate.hold("m", Map.of(ID, List.of(HOLD)));
        assertThat(hold(0)).isEqualTo(HOLD);
        assertThat(hold(1)).as("a partition that was added after the cut").isEqualTo(CutHold.ALL);

        gate.hold("m", Map.of());
        assertThat(hold(0)).isEqualTo(CutHold.NONE);
    }

    @Test
    void aHoldLastsWhileThePartitionIsStopping() {
        mirror(Registration.VERSION, true);
        gate.hold("m", Map.of(ID, List.of(HOLD)));
        propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));

        assertThat(hold(0)).isEqualTo(HOLD);
    }

    @Test
    void aMirrorWithoutACutHoldsNothing() {
        mirror(Registration.VERSION, false);
        gate.hold("m", Map.of(ID, List.of(HOLD)));

        assertThat(hold(0)).isEqualTo(CutHold.NONE);
    }

    @Test
    void aRecordStaysUntilAComparisonHasBegunAfterItsAppend() {
        mirror(Registration.VERSION, false);
        gate.onCompared(ID, List.of(5L));
        assertThat(gate.comparedEnd(ID, 0)).isZero();

        gate.onCompared(ID, List.of(9L, 4L));
        assertThat(gate.comparedEnd(ID, 0)).isEqualTo(5);
        assertThat(gate.comparedEnd(ID, 1))
                .as("a partition that was added since")
                .isZero();
    }
}
