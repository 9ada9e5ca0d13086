package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InheritedPinTest {
    @ParameterizedTest
    @CsvSource({"last, false", "earlier, true", "none, true"})
    void thePinMustKeepEveryInheritedChunk(String pinned, boolean missing) throws BucketException {
        MemoryStore store = new MemoryStore();
        Points points = new Points(store);
        StoredHistory original = new StoredHistory(store, "a.1");
        original.chunk(0, 2);
        PointKey earlier = original.point(true);
        original.chunk(2, 4);
        StoredHistory heir = original.recover(original.point(true), "b.1");
        heir.chunk(4, 6);
        heir.offload();
        BucketState bucket = BucketState.inheriting(
                new BucketState.Target("", "b.1", 0, List.of()), Map.of(StoredHistory.PARTITION, heir.head), 1);
        InheritedPin check = new InheritedPin(store);
        assertThat(check.check(bucket)).isEmpty();

        if (!pinned.equals("last")) {
            points.unpin(Points.inheritedPinName("b.1"));
        }
        if (pinned.equals("earlier")) {
            points.pin(Points.inheritedPinName("b.1"), points.read(earlier));
        }

        assertThat(check.check(bucket).isPresent()).isEqualTo(missing);
    }
}
