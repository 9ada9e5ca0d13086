package io.kagami.mirror.sync.offsets;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffsetExpiryTest {
    private static final PartitionName AT = PARTITION.at();
    private static final long NOW_MS = 10_000;
    private static final long CUTOFF_MS = 1_000;

    private final MirrorFixture fixture = new MirrorFixture();
    private final Map<SyncedOffsets.Key, Long> rows = new HashMap<>();
    private final Map<String, Standing> standings = new HashMap<>();
    private final List<String> expired = new ArrayList<>();
    private final List<String> evicted = new ArrayList<>();
    private final SyncedGroups synced = new SyncedGroups(fixture.mirror);
    private final OffsetExpiry expiry = new OffsetExpiry(fixture.mirror, synced);
    private CompletableFuture<Void> coordinator = completedFuture(null);

    @BeforeEach
    void start() {
        fixture.configure("groups.include", "selected.*");
        fixture.synced.put(
                "last",
                arguments -> Stream.ofNullable(rows.get((SyncedOffsets.Key) arguments[1]))
                        .mapToLong(Long::longValue)
                        .findAny());
        fixture.synced.put("groupKeys", any -> List.copyOf(rows.keySet()).stream());
        fixture.synced.put(
                "put",
                arguments -> Stages.after(() -> ((Map<?, ?>) arguments[1])
                        .forEach((key, value) -> rows.put((SyncedOffsets.Key) key, (Long) value))));
        fixture.synced.put(
                "remove",
                arguments -> Stages.after(
                        () -> ((List<?>) arguments[1]).forEach(key -> rows.remove((SyncedOffsets.Key) key))));
        fixture.groups.put("retention", any -> new LocalGroups.Retention(CUTOFF_MS, 0));
        fixture.groups.put("standings", any -> completedFuture(standings));
        fixture.groups.put("expire", arguments -> {
            expired.add((String) arguments[0]);
            return coordinator;
        });
        fixture.groups.put("delete", arguments -> Stages.after(() -> evicted.add((String) arguments[0])));
        fixture.loop.run(NOW_MS);
    }

    private static SyncedOffsets.Key key(String group) {
        return new SyncedOffsets.Key(group, TOPIC_ID, 0);
    }

    private void commit(String group, long offset, String... subscribed) {
        standings.put(group, new Standing(Set.of(subscribed), Map.of(AT, GroupPosition.consumer(offset, -1, ""))));
    }

    private void store(String group, SyncedOffset.State state, long goneAtMs) {
        assertThat(fixture.run(synced.put(List.of(
                        new GroupFact.Offset(key(group), new SyncedOffset(5, state)),
                        new GroupFact.Gone(group, TOPIC_ID, goneAtMs)))))
                .isCompleted();
    }

    private void check(boolean needsRoom, String... unsettled) {
        OffsetExpiry.Listing listing = new OffsetExpiry.Listing(
                Map.of("t", TOPIC_ID), Map.of(AT, new Position(0, 9, 9, 0, 0, 0)), Set.of(unsettled), needsRoom);
        assertThat(fixture.run(expiry.checkIfDue(listing))).isCompleted();
    }

    private List<String> groupsWithRows() {
        return rows.keySet().stream().map(SyncedOffsets.Key::group).distinct().toList();
    }

    @Test
    void aRowWithoutAnOffsetStaysOnlyWhileTheSourceHasItAndItsGroupIsSynced() {
        store("selected", SyncedOffset.State.PENDING, NOW_MS);
        store("selected-gone", SyncedOffset.State.GONE, NOW_MS);
        store("excluded", SyncedOffset.State.SYNCED, NOW_MS);
        check(false);
        assertThat(groupsWithRows()).containsExactly("selected");
        assertThat(expired).isEmpty();
    }

    @Test
    void anOffsetWithoutARowExpiresUnlessTheSourceMayHaveIt() {
        List.of("own", "unsettled", "synced").forEach(group -> commit(group, 5));
        store("synced", SyncedOffset.State.SYNCED, 0);
        check(false, "unsettled");
        assertThat(expired).containsExactly("own");
    }

    @Test
    void aGoneOffsetExpiresAfterTheRetention() {
        List.of("old", "recent").forEach(group -> commit(group, 5));
        store("old", SyncedOffset.State.GONE, CUTOFF_MS);
        store("recent", SyncedOffset.State.GONE, CUTOFF_MS + 1);
        check(false);
        assertThat(expired).containsExactly("old");
        assertThat(groupsWithRows()).containsExactly("recent");
        assertThat(evicted).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"5, false, false, true", "6, false, false, false", "5, true, false, false", "5, false, true, false"})
    void onlyAGoneOffsetWithoutProgressOnTheDestinationIsEvicted(
            long offset, boolean subscribed, boolean forwarded, boolean expected) {
        commit("g", offset, subscribed ? new String[] {"t"} : new String[0]);
        store("g", SyncedOffset.State.GONE, NOW_MS);
        fixture.setRole(forwarded ? new TopicRole.Forwarded(MIRRORED, false) : MIRRORED);
        check(true);
        assertThat(evicted).isEqualTo(expected ? List.of("g") : List.of());
        assertThat(groupsWithRows()).isEqualTo(expected ? List.of() : List.of("g"));
    }

    @Test
    void aFailedCoordinatorEndsTheCheckAndTheNextOneContinues() {
        for (int i = 0; i < 150; i++) {
            commit("g" + i, 5);
            store("g" + i, SyncedOffset.State.GONE, 0);
        }
        coordinator = failedFuture(new IllegalStateException("no coordinator"));
        check(false);
        assertThat(expired).hasSize(100);
        assertThat(groupsWithRows()).hasSize(150);
        coordinator = completedFuture(null);
        check(false);
        assertThat(expired).hasSize(250);
        assertThat(rows).isEmpty();
    }
}
