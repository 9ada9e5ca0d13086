package io.kagami.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.protocol.records.RecordHeader;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitStampTest {
    private static final GroupRecord.Offset COMMIT =
            new GroupRecord.Offset("g", "t", 0, new GroupRecord.Commit(5, -1, "", 0, -1));

    private static void create(TestCluster cluster, String topic, long id) {
        assertThat(cluster.apply(new TopicRecord.TopicCreated(
                        topic, new Uuid(id, id), List.of(0), Map.of(), null, Uuid.ZERO_UUID)))
                .isEmpty();
    }

    /** @param id of the topic that is created again; 1 is its former one */
    @ParameterizedTest
    @CsvSource({"1, , true", "2, , true", "1, 2, false", "2, 2, false", "2, 1, false", "1, 1, true"})
    void aCommitCountsOnlyForTheTopicThatItWasMadeFor(int brokers, Long id, boolean counts) {
        TestCluster cluster = TestCluster.of(brokers);
        create(cluster, OffsetsTopic.NAME, 9);
        create(cluster, "t", 1);
        List<RecordHeader> stamp = CommitStamp.headers(COMMIT, cluster.state());
        if (id != null) {
            assertThat(cluster.apply(new TopicRecord.TopicDeleted(new Uuid(1, 1))))
                    .isEmpty();
            create(cluster, "t", id);
        }

        assertThat(CommitStamp.unlessStale(COMMIT, stamp, cluster.state()))
                .isEqualTo(counts ? COMMIT : new GroupRecord.Offset("g", "t", 0, null));
    }

    @Test
    void theIndexOfAnAdoptedCommitProvesNothing() {
        TestCluster cluster = TestCluster.of(2);
        List<RecordHeader> stamp = CommitStamp.headers(COMMIT, cluster.state());
        create(cluster, "t", 1);
        create(cluster, OffsetsTopic.NAME, 9);

        assertThat(CommitStamp.unlessStale(COMMIT, stamp, cluster.state())).isEqualTo(COMMIT);
    }
}
