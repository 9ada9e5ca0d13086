package io.kagami.broker.bucket.round;

import static io.kagami.broker.bucket.collect.StoredHistory.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OnlyCopyTest {
    @Test
    void forgottenChunksComeFromTheNewestReadablePoint() throws BucketException {
        TestCluster cluster = TestCluster.of(1);
        cluster.apply(new TopicRecord.TopicCreated(
                "t", PARTITION.topicId(), List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(1))));
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
        MemoryStore store = new MemoryStore();
        StoredHistory history = new StoredHistory(store, "p");
        history.chunk(0, 3);
        history.point(true);
        history.chunk(3, 6);
        history.point(true);
        BucketHead readable = history.head;
        history.chunk(6, 9);
        String damaged = history.point(true).path();
        store.delete(List.of(damaged));
        store.put(damaged, List.of(ByteBuffer.allocate(100)));
        Map<PartitionId, Long> evictedEnds = Map.of(PARTITION, 5L);

        List<HeadUpdate> updates = OnlyCopy.forgotten(store, cluster.state(), evictedEnds);
        cluster.apply(new BucketRecord.HeadsCommitted(cluster.state().index(), updates));

        assertThat(cluster.state().bucket().head(PARTITION))
                .returns(readable.chunks(), BucketHead::chunks)
                .returns(5L, BucketHead::offloadedEnd);
        assertThat(OnlyCopy.forgotten(store, cluster.state(), evictedEnds)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"nothing, false", "marker, true", "own pin, true", "foreign pin, false", "inherited pin, true"})
    void aBucketWithoutPointsIsTheRightOneOnlyWithAMarkerOrAPinOfTheCluster(String content, boolean right)
            throws BucketException {
        TestCluster cluster = TestCluster.of(1);
        cluster.apply(new ClusterRecord.ClusterIdSet("c"));
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "c.1", 1, List.of())));
        MemoryStore store = new MemoryStore();
        BucketState foreign = BucketState.inheriting(new BucketState.Target("", "d.1", 0, List.of()), Map.of(), 9);
        switch (content) {
            case "marker" -> store.put(OnlyCopy.emptiedMarker(cluster.state()), List.of());
            case "own pin" ->
                new Points(store)
                        .pinHeads(Points.keptPinName("salvage"), cluster.state().bucket(), Map.of());
            case "foreign pin" -> new Points(store).pinHeads(Points.keptPinName("salvage"), foreign, Map.of());
            case "inherited pin" -> new Points(store).pinHeads(Points.inheritedPinName("c.1"), foreign, Map.of());
            default -> {}
        }
        assertThat(OnlyCopy.isIn(store, cluster.state())).isEqualTo(right);
        assertThat(OnlyCopy.forgotten(store, cluster.state(), Map.of(PARTITION, 5L)))
                .isEmpty();
    }
}
