package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RepairReaderTest {
    private final MemoryStore store = new MemoryStore();
    private final StoredHistory history = new StoredHistory(store, "a");

    private Donor.Chunk read(long offset) {
        try (RepairReader reader = new RepairReader(store, () -> "a")) {
            return reader.read(StoredHistory.PARTITION, history.head, offset).join();
        }
    }

    @Test
    void findsEachOffsetInPagesChunksAndPacks() throws IOException {
        history.run(60, true);
        assertThat(read(0).startOffset()).isEqualTo(20);
        for (long offset = 20; offset < 60; offset++) {
            assertThat(read(offset).batches().getLong(0)).isEqualTo(offset);
        }
    }

    @Test
    void aLostObjectIsNoGapAndAnEmptyDirectoryIsNoLoss() throws IOException {
        store.objects.remove(history.chunk(0, 5));
        store.objects.get(history.chunk(5, 9))[0] ^= 1;
        history.point(true);
        assertThat(read(2).startOffset()).isEqualTo(5);
        assertThat(read(5).startOffset()).isEqualTo(6);

        store.objects.clear();
        assertThatThrownBy(() -> read(6)).hasCauseInstanceOf(BucketException.class);
    }
}
