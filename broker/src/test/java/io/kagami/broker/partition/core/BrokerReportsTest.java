package io.kagami.broker.partition.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.core.BrokerReports.LocalReplica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What node 2 reports. */
class BrokerReportsTest {
    private static final LogEnd END = new LogEnd(0, 9);

    private final TestCluster cluster = TestCluster.of(3);

    private Optional<ReplicationChange> next(LogEnd end, Failure unreported, long truncatedIndex) {
        return BrokerReports.next(
                cluster.state(),
                cluster.state().brokers().node(2).orElseThrow(),
                List.of(new LocalReplica(PARTITION, end, unreported, truncatedIndex, null)));
    }

    private ReplicationChange.ReplicasFailed failed(Failure failure) {
        return new ReplicationChange.ReplicasFailed(2, cluster.epoch(2), failure, List.of(PARTITION));
    }

    /** Returns the index of the truncation that empties each new replica. */
    private long createMirrorTopic() {
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new TopicRecord.TopicCreated(
                "t", PARTITION.topicId(), List.of(0), Map.of(), "m", PARTITION.topicId(), List.of(List.of(1, 2))));
        return cluster.state().index();
    }

    @Test
    void onlyThePendingTruncationIsReportedAndItPrecedesTheUnfencing() {
        long index = createMirrorTopic();
        assertThat(next(END, null, index - 1)).isEmpty();
        cluster.fence(2);

        assertThat(next(END, null, index))
                .contains(new ReplicationChange.TruncationsApplied(
                        2, cluster.epoch(2), List.of(new ReplicationChange.AppliedTruncation(PARTITION, index))));
        assertThat(next(END, Failure.RECOVERED, index)).contains(failed(Failure.RECOVERED));
    }

    @Test
    void aLogEndIsNotReportedBeforeThePendingTruncation() {
        createMirrorTopic();
        cluster.fence(2, 1);
        cluster.unfence(2);

        assertThat(cluster.partition().leader()).isEqualTo(PartitionImage.NO_LEADER);
        assertThat(next(END, null, -1)).isEmpty();
    }

    @Test
    void aFailedLogAndItsReturnAreEachReportedOnceAndBeforeTheUnfencing() {
        cluster.withTopic("t", 1, 1, 2).fence(2);

        assertThat(next(null, null, -1)).contains(failed(Failure.OFFLINE));
        cluster.apply(failed(Failure.OFFLINE));
        assertThat(next(null, null, -1)).contains(new ReplicationChange.BrokerUnfenced(2, cluster.epoch(2)));
        assertThat(next(END, null, -1)).contains(failed(Failure.RECOVERED));
        assertThat(next(END, Failure.LOST, -1)).contains(failed(Failure.LOST));
    }

    @ParameterizedTest
    @CsvSource({"hosted, true", "elsewhere, false", "known, false", "emptied, false"})
    void aMissingLogIsALossUnlessNobodyReliesOnIt(String state, boolean reported) {
        switch (state) {
            case "emptied" -> createMirrorTopic();
            case "elsewhere" -> cluster.withTopic("t", 1, 1, 3);
            case "known" -> cluster.withTopic("t", 1, 1, 2).apply(failed(Failure.LOST));
            default -> cluster.withTopic("t", 1, 1, 2);
        }

        assertThat(BrokerReports.losses(cluster.state(), 2, cluster.epoch(2), List.of(PARTITION)))
                .isEqualTo(reported ? List.of(failed(Failure.LOST)) : List.of());
    }
}
