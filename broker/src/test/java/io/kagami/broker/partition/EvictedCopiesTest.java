package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.log.PartitionLog;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The head always reaches offset 100, as if the leader had uploaded other batches after each truncation. */
class EvictedCopiesTest {
    private static final PartitionId ID = new PartitionId(new Uuid(1, 1), 0);
    private static final ChunkRef CHUNK = new ChunkRef(new ObjectRef(new ObjectKey("c", 1, 1), 1, 1), 0, 100, 0);
    private static final BucketHead HEAD = new BucketHead(
            1, 1, 0, 100, new ChunkList(List.of(), List.of(CHUNK)), Optional.empty(), 0, BucketHead.Facts.NONE);
    private static final BucketState BUCKET = new BucketState(
            BucketState.Target.NONE,
            BucketState.NONE.progress(),
            0,
            Map.of(ID, HEAD),
            List.of(),
            Optional.empty(),
            false);

    private final List<Supplier<BucketHead>> attached = new ArrayList<>();
    private PartitionImage partition = pending(Map.of());
    private final ClusterImage image =
            fake(ClusterImage.class, method -> method.equals("bucket") ? BUCKET : Optional.of(partition));
    private final PartitionLog log = fake(PartitionLog.class, method -> true);
    private final EvictedCopies copies = new EvictedCopies(1, () -> image, (id, head) -> {
        attached.add(head);
        return null;
    });

    private static <T> T fake(Class<T> type, Function<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> results.apply(method.getName())));
    }

    private static PartitionImage pending(Map<Integer, Mirroring.Pending> truncations) {
        List<Integer> none = List.of();
        return new PartitionImage(
                List.of(1, 2),
                none,
                none,
                2,
                0,
                0,
                0,
                List.of(2),
                none,
                none,
                none,
                none,
                none,
                Map.of(),
                new Mirroring(true, false, -1, truncations, null));
    }

    private void follow(Map<Integer, Mirroring.Pending> truncations) {
        partition = pending(truncations);
        copies.follow(ID, log, partition);
    }

    private List<Long> visibleEnds() {
        return attached.stream().map(head -> head.get().chunkedEnd()).toList();
    }

    @Test
    void onlyViewsFromAfterATruncationSeeWhatHasReplacedItsBatches() {
        follow(Map.of());
        Map<Integer, Mirroring.Pending> truncation = Map.of(1, new Mirroring.Pending(new Truncation(40, 0), 5));
        partition = pending(truncation);
        assertThat(visibleEnds()).as("before the loop has the image").containsExactly(40L);

        follow(truncation);
        follow(Map.of(2, truncation.get(1)));
        assertThat(visibleEnds()).containsExactly(40L, 100L);

        follow(Map.of(1, new Mirroring.Pending(Truncation.restartAt(70), 6)));
        follow(Map.of());
        assertThat(visibleEnds()).containsExactly(0L, 0L, 100L);
    }

    @Test
    void aDeletedLogSeesNothingOfItsSuccessor() {
        follow(Map.of());
        copies.onRemoved(ID);
        follow(Map.of());
        assertThat(visibleEnds()).containsExactly(0L, 100L);
    }
}
