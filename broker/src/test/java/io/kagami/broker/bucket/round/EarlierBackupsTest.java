package io.kagami.broker.bucket.round;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.BucketState.Claim;
import io.kagami.broker.metadata.core.BucketState.Outcome;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a cluster concludes from points that it did not just store. */
class EarlierBackupsTest {
    private final MemoryStore store = new MemoryStore();

    private static TestCluster cluster(int nodes) {
        TestCluster cluster = TestCluster.of(nodes);
        cluster.apply(new ClusterRecord.ClusterIdSet("c"));
        return cluster;
    }

    /** The cluster has stored the points up to round 200, and remembers its claims from 137 on, or only the last one. */
    @ParameterizedTest
    @CsvSource({
        "64, 200, 7, false",
        "64, 200, 8, true",
        "64, 137, 8, true",
        "64, 136, 8, false",
        "64, 201, 7, true",
        " 1, 136, 8, true"
    })
    void aPrefixWithAnUnclaimedPointIsShared(int claims, long round, long nonce, boolean shared)
            throws BucketException {
        BucketState bucket = new BucketState(
                new BucketState.Target("file:/b", "p", 0, List.of()),
                new BucketState.Progress(210, 1, Outcome.RUNNING, 0, List.of(), 200, 0),
                0,
                Map.of(),
                LongStream.rangeClosed(201 - claims, 200)
                        .mapToObj(each -> new Claim(each, 7))
                        .toList(),
                Optional.empty(),
                false);
        store.put(new PointKey("p", 199, 1, 7, true).path(), List.of());
        assertThat(Ownership.of(store, bucket, 0).lost())
                .as("without the last point")
                .isPresent();

        store.objects.clear();
        store.put(new PointKey("p", 200, 1, 7, true).path(), List.of());
        store.put(new PointKey("p", round, 1, nonce, true).path(), List.of());

        assertThat(Ownership.of(store, bucket, 0).lost().isPresent()).isEqualTo(shared);
    }

    @ParameterizedTest
    @CsvSource({
        "c.1, t, nothing, true",
        "c.1, t, node, false",
        "c.1, t, topic, false",
        "c.1, __consumer_offsets, nothing, false",
        "cc.1, t, nothing, false"
    })
    void anEmptyClusterUnderTheOldIdHasLostTheOldOnesTopics(String prefix, String topic, String shared, boolean lost)
            throws BucketException {
        StoredHistory old = new StoredHistory(store, prefix);
        old.state = cluster(1).withTopic(topic, 1, 1).state();
        PointKey last = old.run(2, true);
        TestCluster now = cluster(shared.equals("node") ? 1 : 0);
        if (shared.equals("topic")) {
            now.apply(new TopicRecord.TopicCreated(
                    topic, TestCluster.PARTITION.topicId(), List.of(0), Map.of(), null, Uuid.ZERO_UUID));
        }

        assertThat(LostCluster.of(new Points(store), now.state()))
                .isEqualTo(Optional.of(last).filter(any -> lost));
    }

    @ParameterizedTest
    @CsvSource({"c.2, 0, true", "c.2, -1, false", "c.1, 0, false"})
    void anUnreadablePointCountsAsLostIfItPrecedesTheOwnPrefix(String ownPrefix, long laterMs, boolean lost)
            throws BucketException {
        PointKey key = new PointKey("c.1", 1, 1_000, 7, true);
        store.put(key.path(), List.of(ByteBuffer.allocate(100)));
        TestCluster now = cluster(1);
        now.apply(new BucketRecord.TargetSet(
                0, new BucketState.Target("file:/b", ownPrefix, key.timeMs() + laterMs, List.of())));

        assertThat(LostCluster.of(new Points(store), now.state()).isPresent()).isEqualTo(lost);
    }
}
