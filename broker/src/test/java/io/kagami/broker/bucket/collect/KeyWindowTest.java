package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyWindowTest {
    private static final int OBJECTS = 2_000;

    private int listed;
    private final MemoryStore store = new MemoryStore() {
        @Override
        public void list(String directory, String afterKey, Predicate<ObjectStore.Entry> visitor)
                throws BucketException {
            super.list(directory, afterKey, entry -> {
                listed++;
                return visitor.test(entry);
            });
        }
    };

    private List<ObjectKey> fill(long firstRound) {
        Random random = new Random(1);
        List<ObjectKey> keys = new ArrayList<>();
        for (int i = 0; i < OBJECTS; i++) {
            keys.add(new ObjectKey("a", firstRound + i / 4 * 50L, random.nextLong()));
            store.objects.put(keys.getLast().path(), new byte[0]);
        }
        return keys;
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1L << 31})
    void aCollectionInManyWindowsListsEachObjectAboutOnce(long firstRound) throws BucketException {
        List<ObjectKey> needed = new ArrayList<>(fill(firstRound));
        needed.removeIf(key -> key.nonce() % 3 == 0);
        KeyWindow window = new KeyWindow(256);
        int windows = 0;
        do {
            windows++;
            needed.forEach(window::add);
            new Deletions(store).deleteData("a", window, Long.MAX_VALUE, window::lacks);
        } while (window.advance());
        assertThat(windows).isGreaterThan(5);
        assertThat(listed).isLessThan(OBJECTS * 5 / 4);
        assertThat(store.objects.keySet())
                .isEqualTo(needed.stream().map(ObjectKey::path).collect(Collectors.toSet()));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1L << 31})
    void aSearchInManyWindowsListsEachObjectAboutOnce(long firstRound) throws BucketException {
        List<ObjectKey> keys = fill(firstRound);
        List<ObjectKey> lost = keys.stream().filter(key -> key.nonce() % 7 == 0).toList();
        lost.forEach(key -> store.objects.remove(key.path()));
        List<ObjectKey> missing = new ArrayList<>();
        KeyWindow window = new KeyWindow(256);
        do {
            window.addListed(store, "a");
            keys.stream().filter(window::lacks).forEach(missing::add);
        } while (window.advance());
        assertThat(listed).isLessThan(OBJECTS * 3 / 2);
        assertThat(missing).containsExactlyInAnyOrderElementsOf(lost);
    }
}
