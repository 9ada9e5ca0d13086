package io.kagami.broker.bucket.collect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CollectorTest {
    private static final int HISTORY = 10;
    private static final long YEAR_MS = TimeUnit.DAYS.toMillis(365);

    private interface Hook {
        void before(String operation, String key) throws BucketException;
    }

    private static final Hook NO_HOOK = (operation, key) -> {};

    private Hook hook = NO_HOOK;
    private final MemoryStore store = new MemoryStore() {
        @Override
        public ByteBuffer get(String key) throws BucketException {
            hook.before("get", key);
            return super.get(key);
        }

        @Override
        public void list(String directory, String afterKey, Predicate<ObjectStore.Entry> visitor)
                throws BucketException {
            hook.before("list", directory);
            super.list(directory, afterKey, visitor);
        }

        @Override
        public void delete(List<String> keys) throws BucketException {
            for (String key : keys) {
                hook.before("delete", key);
                objects.remove(key);
            }
        }
    };
    private final Points points = new Points(store);
    private final StoredHistory history = new StoredHistory(store, "a");

    private long collect() throws BucketException {
        return collect(KeyWindow.CAPACITY);
    }

    private long collect(int windowKeys) throws BucketException {
        return new Collector(store, "a", StoredHistory.INTERVAL_MS, HISTORY * StoredHistory.INTERVAL_MS, windowKeys)
                .run();
    }

    private void assertReadable(List<PointKey> keys) throws IOException {
        assertThat(keys).isNotEmpty();
        for (PointKey key : keys) {
            BucketHead head = points.read(key).head(StoredHistory.PARTITION);
            AtomicLong count = new AtomicLong(head.startOffset());
            new BucketReader(store)
                    .read(
                            StoredHistory.PARTITION,
                            head,
                            head.startOffset(),
                            head.endOffset(),
                            (piece, batches) -> count.incrementAndGet());
            assertThat(count).hasValue(head.endOffset());
        }
    }

    private void reset(Map<String, byte[]> objects) {
        store.objects.clear();
        store.objects.putAll(objects);
    }

    @Test
    void keepsTheHistoryAndPinsAndTouchesNothingForeign() throws IOException {
        new StoredHistory(store, "ab").run(30, true);
        List.of("a/data/0.txt", "a/points/0", "a/notes", "pins/x", "readme")
                .forEach(key -> store.objects.put(key, new byte[1]));
        Set<String> foreign = Set.copyOf(store.objects.keySet());
        points.pin("p", points.read(history.run(30, true)));
        history.run(96, true);
        collect();
        int size = store.objects.size();
        history.run(1_200, true);
        collect();

        assertThat(store.objects.keySet()).containsAll(foreign).hasSize(size);
        assertThat(points.available("a")).hasSize(HISTORY + 2);
        assertReadable(points.available("a"));
        assertThat(collect()).isZero();
        points.unpin("p");
        assertThat(collect()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPinKeepsTheReplacementsOfItsLostObjects(boolean missing) throws IOException {
        String chunk = history.chunk(0, 5);
        Point pinned = points.read(history.point(true));
        points.pin("p", pinned);
        for (int loss = 0; loss < 2; loss++) {
            if (missing) {
                store.objects.remove(chunk);
            } else {
                store.objects.get(chunk)[30] ^= 1;
            }
            assertThat(Companions.firstLoss(store, points.userPins("a").get(0)).isPresent())
                    .isEqualTo(missing);
            chunk = history.chunk(0, 5);
            for (int round = 0; round < HISTORY + 5; round++) {
                history.run(1, true);
                collect();
            }
        }
        points.pin("moved", pinned);
        points.unpin("p");
        history.run(200, true);
        collect();

        try (Verification verification = new Verification(store, bytes -> {})) {
            assertThat(verification.check(points.pinned("moved")))
                    .isNotEmpty()
                    .allMatch(Verification.Damage::substituted);
        }
        assertThat(points.pins()).hasSize(3);
        assertThat(points.userPins("a")).map(Points.Pin::point).containsExactly(pinned.key());
        assertThat(Companions.firstLoss(store, points.userPins("a").get(0))).isEmpty();
        points.unpin("moved");
        collect();
        assertThat(points.pins()).isEmpty();
        assertThat(store.objects).doesNotContainKey(chunk);
    }

    /** The second cluster has an index page of its own, which lists inherited chunks. */
    private PointKey pointOfSecondCluster() throws BucketException {
        StoredHistory second = history.recover(history.run(30, true), "b");
        PointKey point = second.run(24, true);
        points.unpin(Points.inheritedPinName("b"));
        history.run(100, true);
        return point;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPointKeepsThePinOfWhatItMayHaveInherited(boolean unreadable) throws IOException {
        history.recover(history.run(30, true), "b").run(2, true);
        if (unreadable) {
            store.objects.put(points.list("b").get(0).path(), new byte[] {1});
        }

        new Collector(store, "b", StoredHistory.INTERVAL_MS, HISTORY * StoredHistory.INTERVAL_MS, KeyWindow.CAPACITY)
                .run();

        assertThat(points.inheritedPinKeys("b")).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"point", "used-by-c", "incident", "_for-1", "kept-salvage"})
    void aPointOrPinOfALaterClusterKeepsWhatItHasInherited(String holder) throws IOException {
        Point point = points.read(pointOfSecondCluster());
        if (Points.isKept(holder)) {
            points.pinHeads(
                    holder,
                    BucketState.inheriting(new BucketState.Target("", "b", 0, List.of()), Map.of(), 20_000),
                    point.heads());
            store.objects.remove(points.pinsNamed(holder).get(0).path());
        } else if (!holder.equals("point")) {
            points.pin(holder, point);
        }
        if (!holder.equals("point")) {
            store.objects.keySet().removeIf(key -> key.startsWith("b/points/"));
        }
        assertThat(collect(4)).isPositive();

        assertReadable(
                holder.equals("point")
                        ? points.list("b")
                        : List.of(points.pinsNamed(holder).get(0).point()));
        store.objects.keySet().removeIf(key -> key.contains("b/points/"));
        assertThat(collect()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPinOfALaterClusterIsSeenWheneverItReplacesItsPointOrAnotherPin(boolean moved) throws IOException {
        Point point = points.read(pointOfSecondCluster());
        if (moved) {
            points.pin("z", point);
            store.objects.keySet().removeIf(key -> key.startsWith("b/points/"));
        }
        Map<String, byte[]> before = Map.copyOf(store.objects);
        AtomicInteger left = new AtomicInteger();
        for (int step = 1; left.get() <= 0; step++) {
            reset(before);
            left.set(step);
            hook = (operation, key) -> {
                if (!operation.equals("delete") && left.decrementAndGet() == 0) {
                    points.pin("p", point);
                    points.unpin("z");
                    store.objects.keySet().removeIf(path -> path.startsWith("b/points/"));
                }
            };
            collect();
            hook = NO_HOOK;
            assertReadable(List.of(point.key()));
        }
    }

    @Test
    void aDamagedPinOfALaterClusterProtectsItsObjectsAndIsReported() throws IOException {
        PointKey key = pointOfSecondCluster();
        points.pin("p", points.read(key));
        store.objects.keySet().removeIf(path -> path.startsWith("b/points/"));
        String path = points.pins().get(0).path();
        store.objects.get(path)[9] ^= 1;

        assertThatThrownBy(this::collect).isInstanceOfSatisfying(BucketException.class, e -> assertThat(e.key())
                .isEqualTo(path));
        store.objects.get(path)[9] ^= 1;
        assertReadable(List.of(key));
    }

    @Test
    void anUnrelatedClusterThatHasLostObjectsHoldsUpNothing() throws IOException {
        StoredHistory unrelated = new StoredHistory(store, "b");
        unrelated.round = 10_000;
        points.pin("p", points.read(unrelated.run(30, true)));
        store.objects.keySet().removeIf(key -> key.startsWith("b/data/"));
        history.run(200, true);
        collect();

        assertThat(store.objects.keySet())
                .filteredOn(key -> key.startsWith("a/"))
                .hasSizeLessThan(70);
    }

    @Test
    void deletesTheSameWithLittleMemory() throws IOException {
        history.run(100, true);
        Map<String, byte[]> before = Map.copyOf(store.objects);
        collect();
        Set<String> expected = Set.copyOf(store.objects.keySet());
        reset(before);
        collect(4);

        assertThat(store.objects.keySet()).isEqualTo(expected).hasSizeLessThan(before.size() / 2);
    }

    @ParameterizedTest
    @ValueSource(ints = {-20, 20})
    void aWrongClockNeitherShortensNorProlongsTheHistory(int years) throws IOException {
        history.run(20, true);
        for (int round = 0; round < 40; round++) {
            history.timeMs += years * YEAR_MS * (round == 0 ? 1 : round == 15 ? -1 : 0);
            history.run(1, true);
            collect();
            assertThat(points.list("a")).hasSizeBetween(HISTORY + 1, HISTORY + 2);
        }
    }

    @Test
    void quickRetriesDoNotShortenTheHistory() throws IOException {
        history.run(5, true);
        for (int retry = 0; retry < 100; retry++) {
            history.timeMs -= StoredHistory.INTERVAL_MS - 1_000;
            history.point(false);
        }
        assertThat(collect()).isZero();
    }

    @Test
    void theNewestCompletePointStaysAlsoIfALaterOneArrivesTooLate() throws IOException {
        PointKey complete = history.run(30, true);
        PointKey late = history.run(1, true);
        byte[] delayed = store.objects.remove(late.path());
        history.run(200, false);
        collect();
        store.objects.put(late.path(), delayed);
        collect();

        assertReadable(List.of(complete));
        assertThat(store.objects).hasSizeLessThan(80);
        history.run(1, true);
        collect();
        assertThat(points.list("a")).doesNotContain(complete, late);
    }

    @Test
    void aPointThatCannotBeDeletedIsRetainedAndHoldsUpNothingElse() throws IOException {
        PointKey stuck = history.run(5, true);
        history.run(200, true);
        hook = (operation, key) -> {
            if (operation.equals("delete") && key.equals(stuck.path())) {
                throw new BucketException(BucketException.Kind.DENIED, key, "denied");
            }
        };

        assertThatThrownBy(this::collect).isInstanceOf(BucketException.class);
        assertThat(points.list("a")).hasSize(HISTORY + 2).contains(stuck);
        assertReadable(points.list("a"));
        assertThat(store.objects).hasSizeLessThan(70);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pin", "point", "pack", "page"})
    void whatIsUnreadableProtectsItsObjectsAndNoLaterOnes(String kind) throws IOException {
        PointKey old = history.run(30, !kind.equals("pin"));
        points.pin("p", points.read(old));
        List<String> damaged =
                switch (kind) {
                    case "pin" -> List.of(points.pins().get(0).path());
                    case "point" -> List.of(old.path());
                    case "pack" ->
                        List.of(history.head.tail().orElseThrow().key().path());
                    default ->
                        history.head.chunks().pages().get(0).copies().stream()
                                .map(ObjectKey::path)
                                .toList();
                };
        history.run(300, false);
        damaged.forEach(key -> store.objects.get(key)[store.objects.get(key).length - 1] ^= 1);
        collect();

        assertThat(store.objects).hasSizeLessThan(110);
        damaged.forEach(key -> store.objects.get(key)[store.objects.get(key).length - 1] ^= 1);
        assertReadable(points.available("a"));
    }

    @Test
    void keepsAPackThatOnlyLinksToTheRestOfATruncatedTail() throws IOException {
        history.run(3, true);
        BucketHead head = history.head;
        history.head = new BucketHead(4, 4, 0, 1, head.chunks(), head.tail(), 0, head.facts());
        for (int i = 0; i < 2 * HISTORY; i++) {
            history.point(true);
        }
        collect();
        assertReadable(points.list("a"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"outage", "pin", "moved pin", "successor"})
    void isSafeWhateverHappensBeforeAnyRequest(String event) throws IOException {
        Point old = points.read(history.run(26, true));
        history.run(15, true);
        if (event.equals("moved pin")) {
            points.pin("first", old);
        }
        Map<String, byte[]> before = Map.copyOf(store.objects);
        history.run(60, true);
        Map<String, byte[]> later = new HashMap<>(store.objects);
        later.keySet().removeAll(before.keySet());
        AtomicInteger left = new AtomicInteger();
        for (int step = 1; left.get() <= 0; step++) {
            reset(before);
            left.set(step);
            hook = (operation, key) -> {
                if (left.decrementAndGet() == 0) {
                    interfere(event, old, later);
                }
            };
            try {
                collect();
            } catch (BucketException e) {
                assertThat(event).isEqualTo("outage");
            }
            hook = NO_HOOK;
            assertReadable(points.available("a"));
        }
    }

    private void interfere(String event, Point old, Map<String, byte[]> later) throws BucketException {
        switch (event) {
            case "outage" -> throw new BucketException(BucketException.Kind.UNAVAILABLE, "", "down");
            case "successor" -> {
                store.objects.putAll(later);
                collect();
            }
            default -> {
                if (points.available("a").contains(old.key())) {
                    points.pin("second", old);
                    points.unpin("first");
                } else {
                    assertThatThrownBy(() -> points.pin("second", old)).isInstanceOf(BucketException.class);
                }
            }
        }
    }

    @Test
    void onlyAnUnreferencedObjectBelowTheOldestPointsFloorMayHaveBeenCollected() throws IOException {
        Collector collector =
                new Collector(store, "a", StoredHistory.INTERVAL_MS, StoredHistory.INTERVAL_MS, KeyWindow.CAPACITY);
        ObjectKey replaced = ObjectKey.parse(history.chunk(0, 5)).orElseThrow();
        assertThat(collector.isGarbage(StoredHistory.PARTITION, replaced))
                .as("without a point")
                .isFalse();
        ObjectKey referenced = ObjectKey.parse(history.chunk(0, 5)).orElseThrow();
        history.round++;
        history.point(true);
        assertThat(collector.isGarbage(StoredHistory.PARTITION, replaced)).isTrue();
        assertThat(collector.isGarbage(StoredHistory.PARTITION, referenced)).isFalse();
        assertThat(collector.isGarbage(StoredHistory.PARTITION, new ObjectKey("a", history.round, 1)))
                .isFalse();
    }

    @Test
    void aPinKeepsItsObjectsWithLittleMemory() throws IOException {
        PointKey pinned = history.run(30, true);
        points.pin("p", points.read(pinned));
        history.run(30, true);
        assertThat(collect(4)).isPositive();
        assertReadable(List.of(pinned));
    }

    @Test
    void aPointOfALaterReleaseEndsTheWalkOfItsClusterAndProtectsItsOwnObjects() throws IOException {
        PointKey foreign = history.recover(history.run(30, true), "b").point(true);
        history.run(30, true);
        hook = (operation, key) -> {
            if (operation.equals("get") && key.contains("/points/")) {
                throw new BucketException(BucketException.Kind.UNSUPPORTED, key, "a later release has stored it");
            }
        };
        Set<String> data =
                Set.copyOf(store.objects.subMap("a/data/", "a/points/").keySet());
        collect();
        assertThat(store.objects.keySet()).containsAll(data).contains(foreign.path());
    }

    @Test
    void theDependentsOfAPrefixAreEachNamedOnce() throws IOException {
        Point inheriting = points.read(pointOfSecondCluster());
        Point own = points.read(history.point(true));
        points.pin("p", inheriting);
        points.pin("q", inheriting);
        points.pin("p", own);
        points.pin("_for-1", own);
        points.pin("_for-2", inheriting);
        Dependents.Found found = new Dependents(store, "a").find();
        assertThat(found.clusters()).containsExactly("b");
        assertThat(found.pins())
                .map(pin -> pin.name() + " " + pin.point().prefix())
                .containsExactlyInAnyOrder("p b", "q b", "p a");
    }
}
