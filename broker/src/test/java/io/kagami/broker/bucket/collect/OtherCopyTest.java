package io.kagami.broker.bucket.collect;

import static io.kagami.broker.bucket.collect.StoredHistory.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command deletes a backup only if another one covers it. The first has the offsets 2 to 5. */
class OtherCopyTest {
    private final MemoryStore store = new MemoryStore();
    private final StoredHistory own = history("a.1", "a");

    private StoredHistory history(String prefix, String clusterId, ClusterRecord... before) {
        TestCluster cluster = new TestCluster();
        cluster.apply(new ClusterRecord.ClusterIdSet(clusterId));
        Stream.of(before).forEach(cluster::apply);
        cluster.apply(
                new TopicRecord.TopicCreated("t", PARTITION.topicId(), List.of(0), Map.of(), null, Uuid.ZERO_UUID));
        StoredHistory history = new StoredHistory(store, prefix);
        history.state = cluster.state();
        return history;
    }

    private static void describe(StoredHistory history, long start, long compactedTo, OffsetRanges lost) {
        BucketHead head = history.head;
        history.head = new BucketHead(
                1,
                1,
                start,
                head.endOffset(),
                head.chunks(),
                head.tail(),
                0,
                new BucketHead.Facts(
                        -1,
                        compactedTo,
                        0,
                        LastBatch.UNKNOWN,
                        lost,
                        head.facts().surplus()));
    }

    private boolean covers(StoredHistory other) throws BucketException {
        Points points = new Points(store);
        Point point = points.read(own.point(true));
        return new OtherCopy(store, point, points.read(other.point(true)))
                .covered(point.heads(), BucketHead::endOffset)
                .contains(PARTITION);
    }

    @BeforeEach
    void storeOwn() throws BucketException {
        own.chunk(0, 6);
        describe(own, 2, 0, OffsetRanges.NONE);
    }

    @ParameterizedTest
    @CsvSource({
        "related,   true,  2, 6, 0, 0, true",
        "related,   true,  2, 5, 0, 0, false",
        "related,   false, 2, 8, 0, 0, false",
        "related,   true,  0, 8, 0, 2, true",
        "related,   true,  0, 8, 0, 3, false",
        "related,   true,  0, 8, 0, 6, false",
        "related,   true,  0, 8, 0, 7, true",
        "related,   true,  3, 8, 0, 0, true",
        "related,   false, 5, 8, 0, 0, false",
        "related,   false, 6, 8, 0, 0, true",
        "related,   false, 2, 8, 5, 0, false",
        "related,   false, 2, 8, 6, 0, true",
        "unrelated, true,  2, 8, 0, 0, true",
        "unrelated, true,  3, 8, 0, 0, false",
        "unrelated, true,  2, 8, 1, 0, false",
        "recreated, true,  3, 8, 0, 0, false"
    })
    void aCopyMayLackOnlyWhatTheSameLogHasRemovedSince(
            String history, boolean sameBatches, long start, long end, long compactedTo, long lostEnd, boolean expected)
            throws BucketException {
        StoredHistory other = switch (history) {
            case "related" -> history("a.2", "a");
            case "unrelated" -> history("b.1", "b");
            default -> history("a.2", "a", new ClusterRecord.ProducerIdsAllocated(1));
        };
        other.timestampMs += sameBatches ? 0 : 1;
        other.chunk(0, end);
        describe(
                other, start, compactedTo, OffsetRanges.of(lostEnd - 1, lostEnd).within(0, end));

        assertThat(covers(other)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aCopyThatHasLostAnObjectCoversNothing(int lost) throws BucketException {
        StoredHistory other = history("a.2", "a");
        store.objects.remove(List.of(other.chunk(0, 4), other.chunk(4, 6)).get(lost));

        assertThat(covers(other)).isFalse();
    }
}
