package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReferencesTest {
    private final MemoryStore store = new MemoryStore();
    private final StoredHistory history = new StoredHistory(store, "cluster");

    private boolean needs(String path) throws BucketException {
        References.Use use = new References.Use(StoredHistory.PARTITION, 0, history.head.endOffset());
        BucketException missing = new BucketException(BucketException.Kind.MISSING, path, "no such object");
        return References.needs(
                store,
                history.head,
                new References.Fault(use, ObjectKey.parse(path).orElseThrow(), missing));
    }

    /** Appends chunks until they fill a new last page, and returns the keys of its copies. */
    private List<String> nextPage() throws BucketException {
        do {
            history.chunk(history.head.endOffset(), history.head.endOffset() + 1);
        } while (!history.head.chunks().recent().isEmpty());
        return history.head.chunks().pages().getLast().copies().stream()
                .map(ObjectKey::path)
                .toList();
    }

    @Test
    void aHeadNeedsItsChunksPagesAndPacksButNoReplacedOnes() throws BucketException {
        String replacedPack = history.pack();
        String chunk = history.chunk(0, 1);
        List<String> replacedPage = nextPage();
        List<String> page = nextPage();
        String pack = history.pack();

        assertThat(needs(chunk)).isTrue();
        assertThat(needs(page.getFirst())).isTrue();
        assertThat(needs(pack)).isTrue();
        assertThat(needs(replacedPage.getFirst())).isFalse();
        assertThat(needs(replacedPack)).isFalse();
    }

    @Test
    void aLostPageMayHideAnyObject() throws BucketException {
        String chunk = history.chunk(0, 1);
        store.delete(nextPage());

        assertThat(needs(chunk)).isTrue();
    }
}
