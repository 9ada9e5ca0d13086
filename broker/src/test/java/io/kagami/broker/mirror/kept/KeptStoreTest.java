package io.kagami.broker.mirror.kept;

import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptItem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeptStoreTest {
    private final TestCluster cluster = TestCluster.of(1);
    private final MemoryStore bucket = new MemoryStore();

    private KeptRange pinnedRange(int number, String pin) {
        Uuid id = new Uuid(2, number);
        KeptRange range = new KeptRange(
                KeptLogs.nameOf(id),
                new MirrorPartition("m", "t", PARTITION.topicId(), 0),
                KeptRange.Purpose.of(KeptItem.Cause.TAIL),
                0,
                0,
                6,
                false,
                Optional.of(new PinnedRange(pin, 0, 6, 1)),
                new KeptRange.Tally(0, 0, 0));
        assertThat(cluster.apply(new TopicRecord.TopicCreated(
                        KeptLogs.topicOf(range.name()),
                        id,
                        List.of(0),
                        KeptLogs.configs(range, Map.of(), Optional.empty()),
                        null,
                        Uuid.ZERO_UUID)))
                .isEmpty();
        return range;
    }

    @ParameterizedTest
    @CsvSource({
        "kept-a, own,      kept-b, 6, false",
        "kept-a, own,      kept-b, 5, true",
        "kept-a, own,      kept-a, 6, true",
        "kept-a, original, kept-b, 6, true",
        "audit,  own,      kept-b, 6, true"
    })
    void aPinEndsOnlyWithTheLastRangeOfTheClusterThatMadeIt(
            String pin, String prefix, String otherPin, long endedOffset, boolean stays) throws BucketException {
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "own", 0, List.of())));
        bucket.put(new Points.Pin(pin, new PointKey(prefix, 1, 1, 1, true), 0).path(), List.of());
        KeptRange range = pinnedRange(1, pin);
        pinnedRange(2, otherPin);
        Cluster node = cluster.asNode(1, record -> {
            assertThat(cluster.apply(record)).isEmpty();
            return completedFuture(cluster.state());
        });

        try (OffloadedRanges pins = new OffloadedRanges(bucket, cluster::state, null)) {
            get(new KeptStore(node, null, Optional.of(pins)).change(range.name(), now -> now.from(endedOffset)));
        }

        assertThat(KeptLogs.find(cluster.state(), range.name())).isEqualTo(range.from(endedOffset));
        assertThat(bucket.objects).hasSize(stays ? 1 : 0);
    }
}
