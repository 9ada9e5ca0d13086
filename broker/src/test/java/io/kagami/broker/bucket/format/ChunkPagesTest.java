package io.kagami.broker.bucket.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ChunkPagesTest {
    private final MemoryStore store = new MemoryStore();
    private long objects;

    @Test
    void eachOffsetStaysInTheChunkThatWasLastPutThere() throws BucketException {
        Random random = new Random(1);
        ChunkList list = ChunkList.EMPTY;
        NavigableMap<Long, ObjectRef> expected = new TreeMap<>();
        long start = 0;
        long end = 0;
        for (int step = 0; step < 200; step++) {
            long from = random.nextInt(4) == 0 ? random.nextLong(start, end + 1) : end;
            List<ChunkRef> added = chunks(from, step == 100 ? 1_100 : 1 + random.nextInt(3));
            list = ChunkPages.with(store, list, added, "a", step);
            expected.putAll(byOffset(added));
            end = expected.lastKey() + 1 - random.nextInt(2);
            start += random.nextInt(2);
            list = list.within(start, end);
            expected = new TreeMap<>(expected.subMap(start, end));

            assertThat(byOffset(all(list))).isEqualTo(expected);
            assertThat(list.endOffset()).isEqualTo(end);
        }
        assertThat(list.pages()).hasSizeGreaterThan(1);
    }

    @Test
    void onlyEveryEighthChunkCostsAPage() throws BucketException {
        ChunkList list = ChunkList.EMPTY;
        for (int i = 0; i < 23; i++) {
            list = ChunkPages.with(store, list, chunks(list.endOffset(), 1), "a", i);
        }
        assertThat(store.objects).hasSize(2 * 2);
        assertThat(list.pages()).hasSize(1);
    }

    @Test
    void aPageOutlastsOneCopyAndNoObjectPassesForAnother() throws BucketException {
        List<ChunkRef> chunks = chunks(0, 10);
        ChunkList list = ChunkPages.with(store, ChunkList.EMPTY, chunks, "a", 1);
        List<ObjectKey> copies = list.pages().get(0).copies();

        byte[] first = store.objects.remove(copies.get(0).path());
        assertThat(all(list)).isEqualTo(chunks);

        store.objects.put(copies.get(1).path(), first);
        assertThatExceptionOfType(BucketException.class)
                .isThrownBy(() -> all(list))
                .extracting(BucketException::kind)
                .isEqualTo(BucketException.Kind.DAMAGED);
    }

    private List<ChunkRef> chunks(long from, int count) {
        return LongStream.range(0, count)
                .mapToObj(i -> new ChunkRef(
                        new ObjectRef(new ObjectKey("a", 0, objects++), 100, 10), from + 3 * i, from + 3 * i + 3, i))
                .toList();
    }

    private List<ChunkRef> all(ChunkList list) throws BucketException {
        List<ChunkRef> chunks = new ArrayList<>();
        for (ChunkList.Page page : list.pages()) {
            chunks.addAll(ChunkPages.read(store, page));
        }
        chunks.addAll(list.recent());
        return chunks;
    }

    private static Map<Long, ObjectRef> byOffset(List<ChunkRef> chunks) {
        Map<Long, ObjectRef> objects = new TreeMap<>();
        long next = chunks.get(0).startOffset();
        for (ChunkRef chunk : chunks) {
            assertThat(chunk.startOffset()).isEqualTo(next);
            while (next < chunk.endOffset()) {
                objects.put(next++, chunk.object());
            }
        }
        return objects;
    }
}
