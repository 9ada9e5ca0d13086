package io.kagami.mirror.cut.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.Ports;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.ManualLoop;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredCutTest {
    private static final Uuid ID = new Uuid(1, 2);
    private static final MirrorPartition PARTITION = new MirrorPartition("m", "t", ID, 0);
    private static final CutScope SCOPE =
            new CutScope(List.of(new CutScope.Topic("t", ID, 1, 0)), NewTopics.NONE, List.of(), List.of());

    private final ManualLoop loop = new ManualLoop();
    private final MemoryStore store = new MemoryStore();
    private final Map<String, LocalTopic> locals = new HashMap<>();
    private Bookmark bookmark;
    private final LocalCluster cluster =
            Ports.port(LocalCluster.class, Map.of("topic", name -> Optional.ofNullable(locals.get((String) name[0]))));
    private final StoredCut stored = loaded();

    private <T> T await(CompletableFuture<T> future) {
        loop.run(0);
        assertThat(future).isDone();
        return future.join();
    }

    private StoredCut loaded() {
        StoredCut next = new StoredCut(Ports.context(loop, cluster, null, store));
        await(next.settle());
        return next;
    }

    private static GroupOffsets group(String name, long offset) {
        return new GroupOffsets(name, "t", true, Map.of(0, GroupPosition.consumer(offset, -1, "")));
    }

    private ProvenCut cut(long endOffset, GroupOffsets... groups) {
        PartitionCut partition = new PartitionCut(0, endOffset, endOffset, List.of(), List.of(), null);
        return new ProvenCut(
                loop.elapsedMs(),
                0,
                false,
                Map.of("t", List.of(partition)),
                List.of(groups),
                Map.of(),
                Set.of(),
                bookmark);
    }

    private boolean replace(boolean whole, long endOffset, GroupOffsets... groups) {
        return await(stored.replace(cut(endOffset, groups), SCOPE, "", whole, () -> true));
    }

    private static long endOf(StoredCut cut) {
        return cut.partition(PARTITION).orElseThrow().endOffset();
    }

    @Test
    void aSuccessorFindsTheCutAlthoughOnlyChangesAreWritten() {
        replace(true, 10, group("a", 1), group("b", 2));
        replace(false, 10, group("b", 3));
        assertThat(store.lastWritten).containsExactlyInAnyOrder("h", "g/t/b");
        loop.run(700);

        StoredCut successor = loaded();
        assertThat(endOf(successor)).isEqualTo(10);
        assertThat(successor.groups()).containsExactly(group("a", 1), group("b", 3));
        assertThat(successor.ageMs()).isEqualTo(700);
        assertThat(successor.partition(new MirrorPartition("m", "t", new Uuid(9, 9), 0)))
                .isEmpty();
    }

    @Test
    void theBookmarkCausesNoWrite() {
        Bookmark first = new Bookmark(
                new Bookmark.Positions(ID, List.of(1L, 2L)), new Bookmark.Positions(new Uuid(3, 4), List.of(5L)));
        bookmark = first;
        replace(true, 11);
        bookmark = new Bookmark(new Bookmark.Positions(ID, List.of(1L, 9L)), first.states());
        replace(false, 11);
        assertThat(loaded().bookmark()).contains(first);
        replace(false, 12);
        assertThat(loaded().bookmark()).contains(bookmark);
    }

    private LocalTopic local(String name, int partitions, Uuid sourceId) {
        TopicRole role = new TopicRole.Mirrored("m", false, TopicRole.Refill.NONE, TopicRole.Trigger.NONE, Set.of());
        locals.put(name, new LocalTopic(name, ID, partitions, role, sourceId, 1, -1, 0));
        return locals.get(name);
    }

    /** The topic "u" has this standing, beside "t". */
    private boolean replace(boolean whole, Place place, boolean transactional) {
        List<PartitionCut> part = List.of(PartitionCut.EMPTY);
        ProvenCut cut = new ProvenCut(
                0,
                0,
                false,
                place == Place.OUTSIDE ? Map.of("t", part) : Map.of("t", part, "u", part),
                List.of(),
                Map.of("u", new TopicStanding(place, transactional)),
                Set.of(7L),
                null);
        CutScope scope = new CutScope(
                List.of(SCOPE.topics().get(0), new CutScope.Topic("u", ID, 1, 0)),
                new NewTopics(List.of(".*"), List.of("excluded"), Set.of("old")),
                List.of("missed"),
                List.of("new"));
        return await(stored.replace(cut, scope, "", whole, () -> true));
    }

    @Test
    void aSuccessorFindsWhatTheCutGuaranteesForEachTopic() {
        replace(true, Place.BEHIND, false);
        assertThat(loaded().standing(local("u", 1, ID))).isEqualTo(new TopicStanding(Place.BEHIND, false));
        replace(false, Place.OUTSIDE, true);
        assertThat(store.lastWritten).containsExactlyInAnyOrder("h", "t/u", "s/u");

        for (StoredCut cut : List.of(stored, loaded())) {
            assertThat(cut.standing(local("t", 1, ID))).isEqualTo(TopicStanding.PLAIN);
            assertThat(cut.standing(local("u", 1, ID))).isEqualTo(new TopicStanding(Place.OUTSIDE, true));
            assertThat(List.of(local("t", 2, ID), local("new", 1, ID)))
                    .allMatch(topic -> cut.standing(topic).place() == Place.BEHIND);
            assertThat(cut.partition(new MirrorPartition("m", "new", ID, 0))).contains(PartitionCut.EMPTY);
            assertThat(List.of(
                            local("u", 1, ID),
                            local("old", 1, ID),
                            local("excluded", 1, ID),
                            local("pushed", 1, new Uuid(3, 4))))
                    .allMatch(topic -> cut.partition(new MirrorPartition("m", topic.name(), ID, 0))
                            .isEmpty());
            assertThat(cut.missedTopics()).containsExactly("missed");
            assertThat(cut.undiscoveredTopics()).containsExactly("new");
            assertThat(cut.producersWithOffsets()).containsExactly(7L);
        }
    }

    @Test
    void aWholeCutDeletesTheOtherRows() {
        replace(true, 10, group("a", 1));
        replace(true, 20, group("b", 2));

        assertThat(loaded().groups()).containsExactly(group("b", 2));
    }

    @Test
    void changesAreNotStoredWithoutTheirCut() {
        assertThat(replace(false, 10)).isFalse();
        assertThat(store.rows).isEmpty();
    }

    @Test
    void aCutInUseIsNeitherReplacedNorDeleted() {
        replace(true, 10);

        assertThat(await(stored.replace(cut(20), SCOPE, "", true, () -> false))).isFalse();
        assertThat(await(stored.delete(() -> false))).isFalse();
        assertThat(endOf(loaded())).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedWriteIsFollowedByALoad(boolean applied) {
        replace(true, 10, group("a", 1));
        store.applies = applied;
        store.confirms = false;
        assertThatThrownBy(() -> replace(false, 20, group("a", 2))).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(stored.isLoaded()).isFalse();

        await(stored.settle());
        assertThat(endOf(stored)).isEqualTo(applied ? 20 : 10);
        assertThat(stored.groups()).containsExactly(group("a", applied ? 2 : 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"h", "t/t", "g/t/a"})
    void aCutWithALostOrOutdatedRowIsNotUsed(String row) {
        replace(true, 10, group("a", 1));
        ByteBuffer earlier = store.rows.get(row);
        replace(false, 20, group("a", 2));

        store.rows.put(row, earlier);
        assertThat(loaded().header()).isEmpty();

        store.rows.remove(row);
        StoredCut successor = loaded();
        assertThat(successor.header()).isEmpty();
        assertThat(successor.partition(PARTITION)).isEmpty();
        assertThat(await(successor.delete(() -> true))).isTrue();
        assertThat(store.rows).isEmpty();
    }

    /** About 12 MiB of rows. */
    private static GroupOffsets[] manyGroups(long offset) {
        return Stream.concat(
                        IntStream.range(0, 3_000)
                                .mapToObj(number -> new GroupOffsets(
                                        "plain-" + number,
                                        "t",
                                        false,
                                        Map.of(0, GroupPosition.consumer(offset, -1, "x".repeat(4_000))))),
                        Stream.of(group("streams", offset)))
                .toArray(GroupOffsets[]::new);
    }

    private static Set<Long> offsetsOf(StoredCut cut, boolean transactional) {
        return cut.groups().stream()
                .filter(group -> group.transactional() == transactional)
                .map(group -> group.offsets().get(0).offset())
                .collect(Collectors.toSet());
    }

    @Test
    void aLargeFirstCutExistsOnlyOnceAllOfItIsWritten() {
        store.writesLeft = 2;
        assertThatThrownBy(() -> replace(true, 10, manyGroups(1))).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(loaded().header()).isEmpty();

        store.writesLeft = Integer.MAX_VALUE;
        assertThat(replace(true, 10, manyGroups(1))).isTrue();
        assertThat(loaded().groups()).hasSize(3_001);
        assertThat(await(stored.delete(() -> true))).isTrue();
        assertThat(store.rows).isEmpty();
    }

    @Test
    void aCrashInALargeChangeLeavesOnlyPlainGroupsBehindTheCut() {
        replace(true, 10, manyGroups(1));
        loop.run(3_000);
        store.writesLeft = 1;
        assertThatThrownBy(() -> replace(false, 20, manyGroups(2))).hasCauseInstanceOf(IllegalStateException.class);

        StoredCut successor = loaded();
        assertThat(endOf(successor)).isEqualTo(20);
        assertThat(offsetsOf(successor, true)).containsExactly(2L);
        assertThat(offsetsOf(successor, false)).containsExactlyInAnyOrder(1L, 2L);
        assertThat(successor.header().orElseThrow().plainLagMs()).isEqualTo(3_000);

        store.writesLeft = Integer.MAX_VALUE;
        replace(true, 20, manyGroups(2));
        assertThat(offsetsOf(loaded(), false)).containsExactly(2L);
        assertThat(loaded().header().orElseThrow().plainLagMs()).isZero();
    }

    @Test
    void manySmallRowsTakeSeveralWrites() {
        GroupOffsets[] groups = IntStream.range(0, 10_500)
                .mapToObj(number ->
                        new GroupOffsets("g" + number, "t", false, Map.of(0, GroupPosition.consumer(1, -1, ""))))
                .toArray(GroupOffsets[]::new);

        assertThat(replace(true, 10, groups)).isTrue();
        assertThat(store.lastWritten).hasSizeLessThan(1_000);
        assertThat(loaded().groups()).hasSize(groups.length);
    }

    @Test
    void aCutThatIsTooLargeLeavesTheStoredOne() {
        replace(true, 10);

        assertThatThrownBy(() -> replace(false, 20, group("x".repeat(5 << 20), 1)))
                .cause()
                .isInstanceOfSatisfying(
                        Halt.class,
                        halt -> assertThat(halt.notice().is(StatusCode.CUT_TOO_LARGE))
                                .isTrue());
        assertThat(endOf(loaded())).isEqualTo(10);
    }
}
