package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DeletionsTest {
    private final Set<String> denied = new HashSet<>();
    private final MemoryStore store = new MemoryStore() {
        @Override
        public void delete(List<String> keys) throws BucketException {
            if (keys.stream().anyMatch(denied::contains)) {
                throw new BucketException(BucketException.Kind.DENIED, "", "locked");
            }
            super.delete(keys);
        }
    };
    private final Deletions deletions = new Deletions(store);

    private String put(String path) {
        store.objects.put(path, new byte[0]);
        return path;
    }

    @Test
    void onlyTheClustersOwnSelectedObjectsBelowTheRoundGo() throws BucketException {
        LongStream.range(0, 2_001).forEach(nonce -> put(new ObjectKey("p", 4, nonce).path()));
        ObjectKey needed = new ObjectKey("p", 3, 1);
        List<String> others = List.of(
                put(needed.path()),
                put(new ObjectKey("p", 5, 0).path()),
                put(new ObjectKey("pp", 1, 0).path()),
                put(new ObjectKey("p", 1, 0).path() + ".txt"));

        deletions.deleteData("p", 5, key -> !key.equals(needed));

        assertThat(deletions.requireAll()).isEqualTo(2_001);
        assertThat(store.objects).containsOnlyKeys(others);
    }

    @Test
    void anObjectThatRemainsIsReportedAndKeepsNoOther() throws BucketException {
        denied.add("b");
        deletions.delete(List.of(put("a"), put("b"), put("c")));
        assertThat(store.objects).containsOnlyKeys("b");
        assertThatThrownBy(deletions::requireAll).isInstanceOf(BucketException.class);
    }
}
