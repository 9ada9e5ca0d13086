package io.kagami.broker.mirror.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.LastPosition;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A record that is not current is deleted. */
class StoredKeysTest {
    private static final Uuid ID = PARTITION.topicId();

    private final TestCluster cluster = TestCluster.of(1);
    private long incarnation;

    @BeforeEach
    void mirror() {
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new TopicRecord.TopicCreated("t", ID, List.of(0), Map.of(), "m", ID));
        incarnation = cluster.state().index();
    }

    private boolean isCurrent(StoreKey key) {
        return StoredKeys.isCurrent(cluster.state(), key);
    }

    @ParameterizedTest
    @CsvSource({"m, 0, 0, true, true", "other, 0, 0, false, true", "m, 1, 0, false, false", "m, 0, 1, false, false"})
    void aRecordBelongsToOneIncarnationOfAPartition(
            String mirror, long earlier, int partition, boolean ofMirror, boolean ofLog) {
        long created = incarnation - earlier;

        assertThat(isCurrent(new StoreKey.OfState(mirror, ID, created, partition)))
                .isEqualTo(ofMirror);
        assertThat(isCurrent(new StoreKey.OfSynced(mirror, "g", ID, created, partition)))
                .isEqualTo(ofMirror);
        assertThat(isCurrent(new StoreKey.OfLag(mirror, ID, created, partition)))
                .isEqualTo(ofMirror);
        assertThat(isCurrent(new StoreKey.OfCuts(ID, created, partition))).isEqualTo(ofLog);
        assertThat(StoredKeys.isCurrent(
                        cluster.state(),
                        new StoreKey.OfPosition("source", ID, partition),
                        new LastPosition(created, mirror, 0, 0, 0)))
                .isEqualTo(ofLog);
    }

    @ParameterizedTest
    @CsvSource({"m, true", "deleted, false"})
    void theRowsOfAFailoverLastAsLongAsTheirMirror(String mirror, boolean current) {
        assertThat(isCurrent(new StoreKey.OfFailover(mirror, 0, "cut"))).isEqualTo(current);
    }
}
