package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.Permit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ForwardingSetTest {
    private static final Uuid ID = TestCluster.PARTITION.topicId();
    private static final int TERM = -1;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);

    @BeforeEach
    void forward() {
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new MirrorRecord.TopicAdopted(ID, "m", ID, Set.of()));
        assertThat(set(TERM, Stage.OFF, Stage.OPEN).stage()).isEqualTo(Stage.OPEN);
    }

    private Forwarding set(int term, Stage from, Stage to) {
        cluster.apply(new ForwardingSet("m", term, List.of(ID), from, to));
        Forwarding now = cluster.state().topics().get("t").forwarding();
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                        .topics()
                        .get("t")
                        .forwarding())
                .isEqualTo(now);
        assertThat(cluster.state().topicIndex().hasForwardedTopic("m"))
                .isEqualTo(cluster.state().topics().get("t").role().isForwarded());
        assertThat(cluster.state().topicIndex().hasForwardedTopic("other")).isFalse();
        return now;
    }

    @Test
    void onlyOneOfADrainsStopAndItsReopeningWins() {
        ClusterRecord stop = new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of(Permit.DRAIN));
        assertThat(cluster.apply(stop)).isPresent();
        set(TERM, Stage.OPEN, Stage.CLOSED);
        assertThat(set(TERM + 1, Stage.CLOSED, Stage.OPEN).stage()).isEqualTo(Stage.CLOSED);
        assertThat(cluster.apply(stop)).isEmpty();
        assertThat(set(TERM, Stage.CLOSED, Stage.OPEN).stage()).isEqualTo(Stage.CLOSED);
    }

    @Test
    void aLateReopeningDoesNotUndoOffWhichKeepsTheNamespace() {
        Forwarding off = set(TERM, Stage.OPEN, Stage.OFF);
        assertThat(set(TERM, Stage.CLOSED, Stage.OPEN)).isEqualTo(off);
        assertThat(set(TERM, Stage.OFF, Stage.OPEN).namespace()).isPositive().isEqualTo(off.namespace());
    }
}
