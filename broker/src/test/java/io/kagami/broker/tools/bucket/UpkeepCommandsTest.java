package io.kagami.broker.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.Heartbeats;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.RecoveredState;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.protocol.JsonText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The subcommands list, verify, pin and delete. */
class UpkeepCommandsTest {
    private final Map<String, Long> writtenMs = new HashMap<>();
    private final AtomicLong readBytes = new AtomicLong();
    private long storeMs;
    private Consumer<String> onList = directory -> {};
    private final MemoryStore store = new MemoryStore() {
        @Override
        public void put(String key, List<ByteBuffer> parts) throws BucketException {
            writtenMs.put(key, storeMs);
            super.put(key, parts);
        }

        @Override
        public void read(String key, long position, ByteBuffer target) throws BucketException {
            readBytes.addAndGet(target.remaining());
            super.read(key, position, target);
        }

        @Override
        public void list(String directory, String afterKey, Predicate<ObjectStore.Entry> visitor)
                throws BucketException {
            onList.accept(directory);
            super.list(
                    directory,
                    afterKey,
                    entry -> visitor.test(new ObjectStore.Entry(
                            entry.key(), entry.sizeInBytes(), writtenMs.getOrDefault(entry.key(), storeMs))));
        }
    };
    private final StoredHistory history = new StoredHistory(store, "a.1");

    private String run(int exitCode, String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int actual = BucketCommand.run(
                (command + " --url file:/bucket").split(" "),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                (config, oldest) -> store);
        assertThat(actual).as("%s%s", out, err).isEqualTo(exitCode);

        return out.toString(StandardCharsets.UTF_8);
    }

    private List<Object> column(int exitCode, String command, String list, String key) {
        Map<?, ?> json = (Map<?, ?>) JsonText.read(run(exitCode, command + " --json"));
        return ((List<?>) json.get(list))
                .stream().<Object>map(row -> ((Map<?, ?>) row).get(key)).toList();
    }

    @Test
    void threeDaysOfPointsFitOnAScreen() throws IOException {
        assertThat(column(0, "list", "clusters", "cluster")).isEmpty();
        new StoredHistory(store, "b.1").run(3, false);
        for (int i = 0; i < 8_640; i++) {
            history.point(i % 100 >= 5);
        }
        run(0, "pin drill --cluster a");

        assertThat(run(0, "list").lines()).hasSizeLessThan(25);
        assertThat(column(0, "list", "clusters", "points"))
                .map(points -> ((List<?>) points).size())
                .containsExactly(8_640, 3);
        assertThat(run(0, "list --all --cluster b")).contains("b.1/points/").doesNotContain("a.1");
        run(1, "list --cluster c");
    }

    @Test
    void verifyDoesNotReadAnObjectForEachPoint() throws IOException {
        history.run(100, true);
        long bytes = store.objects.subMap("a.1/data/", "a.1/points/").values().stream()
                .mapToLong(object -> object.length)
                .sum();

        assertThat(column(0, "verify", "points", "state")).hasSize(100).containsOnly("INTACT");
        assertThat(readBytes.get()).isLessThan(2 * bytes);
    }

    @Test
    void verifyNamesAnyDamagedObject() throws IOException {
        history.run(30, true);
        store.objects.forEach((key, bytes) -> {
            for (int position : new int[] {7, bytes.length - 1}) {
                bytes[position] ^= 1;
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                PrintStream both = new PrintStream(out, true, StandardCharsets.UTF_8);
                BucketCommand.run("verify --url file:/bucket".split(" "), both, both, (config, oldest) -> store);
                assertThat(out.toString(StandardCharsets.UTF_8)).contains(key);
                bytes[position] ^= 1;
            }
        });
    }

    @Test
    void anUploadMakesTheOlderPointsRecoverableAgain() throws IOException {
        history.chunk(0, 5);
        PointKey first = history.point(true);
        String chunk = history.chunk(5, 9);
        history.run(2, true);
        store.objects.remove(chunk);

        assertThat(column(1, "verify", "points", "recoverable")).containsExactly(true, false, false);
        assertThat(run(1, "verify")).contains(chunk);
        assertThat(column(0, "verify --at " + first.path(), "points", "state")).containsExactly("INTACT");
        run(1, "pin damaged");

        history.chunk(5, 9);
        history.point(true);
        assertThat(column(0, "verify", "points", "state"))
                .containsExactly("INTACT", "SUBSTITUTED", "SUBSTITUTED", "INTACT");
        assertThat(column(0, "verify", "lostObjects", "key")).containsExactly(chunk);
    }

    @Test
    void verifyFailsWithoutACompletePoint() throws IOException {
        run(1, "verify");
        history.run(2, false);
        assertThat(column(1, "verify", "points", "recoverable")).containsOnly(false);
    }

    @Test
    void aPinIsNeverMovedByAccident() throws IOException {
        PointKey first = history.run(2, true);
        run(0, "pin drill");
        run(0, "pin drill");
        history.run(1, true);
        run(1, "pin drill");
        run(2, "pin ../a.1");
        run(2, "pin");
        run(1, "pin drill --off --cluster b");
        store.objects.remove(first.path());

        assertThat(column(0, "verify --at drill", "points", "key")).containsExactly(first.path());
        assertThat(((Map<?, ?>) JsonText.read(run(0, "pin drill --off --json"))).get("pinned"))
                .isEqualTo(false);
        run(1, "pin drill --off");
    }

    @Test
    void aPinIsRemovedOnlyFromTheClusterThatIsMeant(@TempDir Path dir) throws IOException {
        history.run(2, true);
        run(0, "pin drill");
        Path staging = Files.writeString(dir.resolve("staging"), "cluster.id=b");
        assertRefused("pin drill --off --config " + staging);

        new StoredHistory(store, "b.1").run(2, true);
        assertRefused("pin drill --off");
        assertRefused("pin drill --off --config " + Files.writeString(dir.resolve("anonymous"), "node.id=1"));
        run(0, "pin drill --off --config " + staging + " --override cluster.id=a");

        run(0, "pin drill --cluster a");
        run(0, "pin drill --off --cluster a --config " + staging);
        assertThat(new Points(store).pins()).isEmpty();
    }

    @Test
    void deleteTakesOnlyAQuietUnpinnedClusterAfterAConfirmation() throws IOException {
        new StoredHistory(store, "a.12").run(3, true);
        store.objects.put("a.1/data/notes", new byte[1]);
        Set<String> foreign = Set.copyOf(store.objects.keySet());
        history.run(30, true);
        Set<String> all = Set.copyOf(store.objects.keySet());

        storeMs = 100_000;
        run(1, "delete a.1 --yes");
        storeMs = 200_000;
        run(0, "pin drill --cluster a.1");
        run(1, "delete a.1 --yes");
        run(0, "pin drill --off");
        run(1, "delete a.1");
        run(1, "delete a --yes");
        run(2, "delete a.1 --yes --versions");
        assertThat(store.objects.keySet()).isEqualTo(all);

        assertThat(((Map<?, ?>) JsonText.read(run(0, "delete a.1 --yes --json"))).get("points"))
                .isEqualTo(30L);
        assertThat(store.objects.keySet()).isEqualTo(foreign);
    }

    /** All clusters fall silent. */
    private void passTime() {
        storeMs += 200_000;
    }

    private void assertRefused(String command) {
        Set<String> before = Set.copyOf(store.objects.keySet());
        run(1, command);
        assertThat(store.objects.keySet()).isEqualTo(before);
    }

    private PointKey offloadedPoint(long endOffset) throws IOException {
        history.chunk(history.head.endOffset(), endOffset);
        history.offload();
        return history.point(true);
    }

    /** The cluster copies its inherited chunks, and its earlier points and its pin end. Returns the key of the copy. */
    private String copyInherited(StoredHistory heir, String prefix) throws IOException {
        store.objects.keySet().removeIf(key -> key.startsWith(PointKey.directory(prefix)));
        new Points(store).unpin(Points.inheritedPinName(prefix));
        String chunk = heir.chunk(0, heir.head.endOffset());
        heir.point(true);
        return chunk;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBackupStaysWhileALaterClusterReferencesIt(boolean pinned) throws IOException {
        StoredHistory second = history.recover(offloadedPoint(10), "b.1");
        PointKey early = second.point(true);
        if (pinned) {
            second.recover(early, "c.1");
            store.objects.remove(early.path());
        }
        passTime();
        assertRefused("pin used-by-b.1 --off");
        run(0, "pin used-by-b.1 --off --accept-loss");

        assertRefused("delete a.1 --yes --accept-loss");
        run(0, "verify --at " + early.path());
    }

    @Test
    void aChainOfLostClustersIsDeletedWithoutAcceptingALoss() throws IOException {
        StoredHistory second = history.recover(offloadedPoint(10), "b.1");
        PointKey early = second.point(true);
        second.recover(early, "frozen.1");
        new Heartbeats(store).send("frozen.1");
        StoredHistory third = second.recover(early, "c.1");
        passTime();
        third.point(true);
        List.of("b.1", "a.1", "c.1").forEach(prefix -> assertRefused("delete " + prefix + " --yes"));
        copyInherited(third, "c.1");
        passTime();
        assertRefused("delete frozen.1 --yes");
        third.point(true);

        List.of("frozen.1", "b.1", "a.1").forEach(prefix -> run(0, "delete " + prefix + " --yes"));
        assertThat(store.objects.keySet()).allMatch(key -> key.startsWith("c.1/"));
        run(0, "verify");
    }

    @ParameterizedTest
    @ValueSource(strings = {"shorter", "diverged", "missing", "silent"})
    void onlyAWholeCopyOfARunningClusterReplacesOffloadedRecords(String fault) throws IOException {
        StoredHistory heir = history.recover(offloadedPoint(5), "b.1");
        offloadedPoint(10);
        passTime();
        String chunk = copyInherited(heir, "b.1");
        heir.timestampMs += fault.equals("diverged") ? 1 : 0;
        heir.chunk(5, fault.equals("shorter") ? 9 : 12);
        heir.point(true);
        if (fault.equals("missing")) {
            store.objects.remove(chunk);
        } else if (fault.equals("silent")) {
            passTime();
        }
        assertRefused("delete a.1 --yes");

        heir.timestampMs = history.timestampMs;
        heir.chunk(0, 12);
        heir.point(true);
        run(0, "delete a.1 --yes");
    }

    @Test
    void aRecoveryOfSomeTopicsDoesNotReplaceTheBackupOfTheOthers() throws IOException {
        history.chunk(0, 5);
        history.others.put(new PartitionId(new Uuid(3, 4), 0), history.head);
        StoredHistory heir = history.recover(history.point(true), "b.1");
        passTime();
        copyInherited(heir, "b.1");

        assertRefused("delete a.1 --yes");
        run(0, "delete a.1 --yes --accept-loss");
    }

    @Test
    void aRecoveredCopyWithRecordsOfItsOwnIsNotDiscarded() throws IOException {
        history.chunk(0, 5);
        StoredHistory copy = history.recover(history.point(true), "b.1");
        copy.state = RecoveredState.at(9);
        copy.pack();
        copy.point(true);
        passTime();
        history.point(true);
        assertRefused("delete b.1 --yes");

        history.pack();
        history.point(true);
        run(0, "delete b.1 --yes");
    }

    private static ClusterState stateOf(String clusterId) {
        return ClusterState.EMPTY
                .apply(1, new ClusterRecord.ClusterIdSet(clusterId))
                .state()
                .apply(
                        2,
                        new TopicRecord.TopicCreated(
                                "orders",
                                StoredHistory.PARTITION.topicId(),
                                List.of(0),
                                Map.of(),
                                null,
                                Uuid.ZERO_UUID))
                .state();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 20})
    void theRetentionOfAnIndependentMirrorProvesNothing(int startOffset) throws IOException {
        history.state = stateOf("a");
        offloadedPoint(10);
        passTime();
        StoredHistory other = new StoredHistory(store, "b.1");
        other.state = stateOf("b");
        other.chunk(0, 30);
        other.head = other.head.from(startOffset);
        other.point(true);
        assertRefused("delete a.1 --yes");

        other.state = history.state;
        other.point(true);
        run(0, "delete a.1 --yes");
    }

    @Test
    void thePinOfAFrozenClusterEndsWhenItIsSilentAndARunningOneHasItsRecords() throws IOException {
        history.chunk(0, 10);
        history.recover(history.point(true), "b.1");
        String unpin = "pin used-by-b.1 --off";
        assertRefused(unpin);
        new Heartbeats(store).send("b.1");
        assertRefused(unpin);
        assertRefused("delete b.1 --yes --accept-loss");
        passTime();
        assertRefused(unpin);
        history.point(true);

        assertThat(((Map<?, ?>) JsonText.read(run(0, unpin + " --json"))).get("cluster"))
                .isEqualTo("b.1");
        assertThat(store.objects.keySet()).allMatch(key -> key.startsWith("a.1/"));
    }

    @Test
    void aPinBelongsToOneCluster() throws IOException {
        Points points = new Points(store);
        history.run(2, true);
        PointKey other = new StoredHistory(store, "a.12").run(2, true);
        run(0, "pin nightly --cluster a.1");
        assertRefused("pin nightly --cluster a.12");
        points.pin("nightly", points.read(other));

        assertRefused("verify --at nightly");
        assertRefused("pin nightly --off");
        assertRefused("pin nightly --off --cluster a");
        run(0, "pin nightly --off --cluster a.1");
        assertThat(points.pins()).map(Points.Pin::point).containsExactly(other);
    }

    @Test
    void aCloneStoresItsOwnPinOfHandedOverRecords() throws IOException {
        Points points = new Points(store);
        Map<PartitionId, BucketHead> heads = points.read(offloadedPoint(5)).heads();
        String name = Points.keptPinName("handover");
        for (String prefix : List.of("a.1", "a.2")) {
            points.pinHeads(
                    name, BucketState.inheriting(new BucketState.Target("", prefix, 0, List.of()), Map.of(), 9), heads);
        }
        assertRefused("pin " + name + " --off --accept-loss");
        run(0, "pin " + name + " --off --accept-loss --cluster a.1");

        assertThat(points.pinned(name).heads()).isEqualTo(heads);
        passTime();
        assertRefused("delete a.1 --yes --accept-loss");
    }

    @Test
    void verifyReadsThePinsOfSalvagedRecords() throws IOException {
        history.run(3, true);
        StoredHistory salvaged = new StoredHistory(store, "b.1");
        salvaged.run(3, false);
        Points points = new Points(store);
        Map<PartitionId, BucketHead> heads =
                new HashMap<>(points.read(points.list("b.1").get(2)).heads());
        heads.replaceAll((id, head) -> head.truncated(new Truncation(head.endOffset(), 0), 99));
        points.pinHeads(
                Points.keptPinName("salvage"),
                BucketState.inheriting(new BucketState.Target("", "a.1", 0, List.of()), Map.of(), 1_000),
                heads);
        assertThat(column(0, "verify --cluster a", "pins", "state")).containsExactly("INTACT");
        store.objects.keySet().removeIf(key -> key.startsWith("b.1/"));
        assertThat(column(1, "verify --cluster a", "pins", "state")).containsExactly("DAMAGED");
    }

    @Test
    void verifyNamesALostCopyOfAKeptPinButNotAReleasedPin() throws IOException {
        history.run(3, true);
        Points points = new Points(store);
        String name = Points.keptPinName("salvage");
        BucketState bucket = BucketState.inheriting(new BucketState.Target("", "a.1", 0, List.of()), Map.of(), 1_000);
        points.pinHeads(name, bucket, points.read(points.list("a.1").get(2)).heads());
        assertThat(points.pinsNamed(name)).hasSize(2).noneMatch(Points.Pin::hasMetadata);
        assertThat(points.clusters()).containsExactly("a.1");
        for (Points.Pin copy : points.pinsNamed(name)) {
            store.objects.remove(copy.path());
            assertThat(column(0, "verify", "pins", "state")).containsExactly("SUBSTITUTED");
            assertThat(column(0, "verify", "lostObjects", "key")).containsExactly(copy.path());
            points.pinHeads(name, bucket, Map.of());
            assertThat(column(0, "verify", "pins", "state")).containsExactly("INTACT");
        }
        assertThat(points.pinned(name).heads()).hasSize(1);
        run(0, "pin " + name + " --off --accept-loss");
        assertThat(column(0, "verify", "pins", "state")).isEmpty();
    }

    @Test
    void aBackupWhoseNewestPointIsUnreadableIsDeletedOnlyIfTheLossIsAccepted() throws IOException {
        store.objects.get(history.run(2, true).path())[20] ^= 1;
        passTime();
        assertRefused("delete a.1 --yes");
        assertRefused("delete a.1 --accept-loss");
        run(0, "delete a.1 --yes --accept-loss");
        assertThat(store.objects).isEmpty();
    }

    @Test
    void aClusterWithoutPointsOrRecordsIsDeletedOnlyAfterAConfirmation() throws IOException {
        history.chunk(0, 5);
        new StoredHistory(store, "b.1").point(true);
        assertRefused("delete a.1 --yes");
        passTime();
        for (String prefix : List.of("a.1", "b.1")) {
            assertRefused("delete " + prefix);
            run(0, "delete " + prefix + " --yes");
        }
        assertThat(store.objects).isEmpty();
    }

    @Test
    void aRunningClusterWithOtherTopicsIsNoSuccessor(@TempDir Path keys) throws IOException {
        history.others.put(new PartitionId(new Uuid(3, 4), 0), BucketHead.NONE);
        history.chunk(0, 5);
        history.point(true);
        passTime();
        HandmadeBackup other = new HandmadeBackup(store, "b", keys.resolve("key"));
        other.topic("other");
        other.point();
        run(0, "delete a.1 --yes");
        assertThat(store.objects.keySet()).isNotEmpty().allMatch(key -> key.startsWith("b."));
    }

    @Test
    void aPinOfSalvagedRecordsIsNeitherMadeByHandNorRemovedWithoutConsent() throws IOException {
        history.run(3, true);
        String name = Points.keptPinName("salvage");
        Points points = new Points(store);
        run(2, "pin " + name);
        run(2, "pin latest");
        points.pinHeads(
                name,
                BucketState.inheriting(new BucketState.Target("", "a.1", 0, List.of()), Map.of(), 1_000),
                Map.of(StoredHistory.PARTITION, history.head));

        run(1, "pin " + name + " --off");
        assertThat(points.pinsNamed(name)).hasSize(2);

        run(0, "pin " + name + " --off --accept-loss");
        assertThat(points.pinsNamed(name)).isEmpty();
    }

    @Test
    void aPointThatArrivesDuringTheChecksEndsADeletion() throws IOException {
        String late = history.run(3, true).path();
        byte[] point = store.objects.remove(late);
        Set<String> before = Set.copyOf(store.objects.keySet());
        storeMs = 200_000;
        run(2, "delete a.1 --yes --cluster a.1");
        onList = directory -> {
            if (directory.equals("a.1/")) {
                store.objects.put(late, point);
            }
        };

        run(1, "delete a.1 --yes");

        assertThat(store.objects.keySet()).contains(late).containsAll(before);
    }

    @Test
    void aClusterIsQuietAfterFourOfItsIntervals() throws IOException {
        history.run(5, true);
        storeMs = 4 * StoredHistory.INTERVAL_MS - 1;
        assertRefused("delete a.1 --yes --accept-loss");
        storeMs++;
        run(0, "delete a.1 --yes");
    }

    @Test
    void aPinThatArrivesWhileThePointsAreDeletedKeepsItsRecords() throws IOException {
        history.run(3, true);
        Map<String, byte[]> unpinned = Map.copyOf(store.objects);
        run(0, "pin drill");
        Map<String, byte[]> pin = new HashMap<>(store.objects);
        pin.keySet().removeAll(unpinned.keySet());
        store.objects.keySet().removeAll(pin.keySet());
        passTime();
        onList = directory -> {
            if (store.objects.keySet().stream().noneMatch(key -> key.startsWith(PointKey.directory("a.1")))) {
                store.objects.putAll(pin);
            }
        };

        run(1, "delete a.1 --yes");

        assertThat(column(0, "verify --at drill", "points", "state")).containsExactly("INTACT");
    }
}
