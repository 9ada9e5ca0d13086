package io.kagami.broker.bucket.upload;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A lost page has listed the offsets below 4. The only point, of round 1, has a chunk of that round with the offsets below 6. */
class LostPageTest {
    private final MemoryStore store = new MemoryStore();
    private final StoredHistory history = new StoredHistory(store, "p");

    private BucketHead head(long generation, long removedEnd) {
        return new BucketHead(
                1,
                generation,
                0,
                6,
                history.head.chunks(),
                Optional.empty(),
                0,
                new BucketHead.Facts(-1, 0, removedEnd));
    }

    @ParameterizedTest
    @CsvSource({
        "2, 2, 2, 0, false, true",
        "2, 2, 2, 0, true,  false",
        "2, 2, 2, 1, false, false",
        "2, 1, 2, 0, false, false",
        "2, 3, 3, 0, false, false",
        "1, 5, 9, 0, false, true",
        "0, 5, 9, 0, false, false",
        "0, 0, 9, 0, false, true"
    })
    void aPointStandsInOnlyIfNoTruncationOrCompactionLiesBetweenThem(
            long pageRound, long pointGeneration, long generation, long removedEnd, boolean pointDamaged, boolean found)
            throws BucketException {
        String chunk = history.chunk(0, 6);
        history.head = head(pointGeneration, removedEnd);
        String point = history.point(true).path();
        if (pointDamaged) {
            store.objects.put(point, new byte[1]);
        }
        ObjectKey key = new ObjectKey("p", pageRound, 1);
        ChunkList.Page page = new ChunkList.Page(List.of(key), 0, 4, 1, 1, ChunkRef.NO_ABORTS, OffsetRanges.NONE);

        assertThat(new LostPage(
                                new Points(store),
                                new BucketReader(store),
                                StoredHistory.PARTITION,
                                head(generation, 0),
                                page)
                        .chunkAt(1))
                .returns(found ? chunk : key.path(), each -> each.object().key().path())
                .returns(0L, ChunkRef::startOffset)
                .returns(4L, ChunkRef::endOffset);
    }
}
