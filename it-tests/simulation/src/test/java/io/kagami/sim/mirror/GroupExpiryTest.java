package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceGroups;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The end of synced offsets, and the room that they leave. Each test starts with the groups billing and job at offset 5 of t0. */
class GroupExpiryTest {
    private static final long ROUND_MS = 3_000;
    private static final long RETENTION_MS = 60_000;
    private static final Map<String, String> SETTINGS = Map.of(
            "offsets.retention.minutes", "1",
            "offsets.retention.check.interval.ms", "1000",
            "coordinator.state.max.bytes", "30000");

    private MirrorWorld world;
    private SourceGroups source;

    private void simulate(int nodes, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, SETTINGS, started -> {
            world = started;
            source = world.source.groups;
            world.configs.put("groups.sync.interval.ms", "1000");
            world.source.create("t0", 1);
            world.source.log("t0", 0).appendBatch(30, 10);
            commitOnSource("billing", 5);
            commitOnSource("job", 5);
            world.startMirror();
            world.await("the sync", () -> offset("billing") == 5 && offset("job") == 5);
            scenario.run();
        });
    }

    private void commitOnSource(String group, long offset) {
        source.commit(group, "t0", 0, offset, -1);
    }

    private long offset(String group) {
        return world.committed(group, "t0", 0);
    }

    private Set<String> groups() {
        return world.auditor.stores().offsets("t0", 0).keySet();
    }

    private List<StoreKey.OfSynced> rows() {
        return world.auditor.stores().groupRows();
    }

    private List<Notice> differences() {
        return world.operator.sync("groups").details().differences();
    }

    private void flood() {
        IntStream.range(0, 80).forEach(i -> commitOnSource("flood-" + i, 1));
        world.run(2 * ROUND_MS);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void unusedOffsetsAndTheirRowsExpireOnTimeDespiteARestart(int nodes) {
        simulate(nodes, () -> {
            commitOnSource("moved", 5);
            world.applications.commit("console", "t0", 0, 1);
            world.run(20_000);

            source.committed.keySet().retainAll(Set.of("billing"));
            long dueAtMs = world.nowMs() + RETENTION_MS;
            world.run(20_000);
            world.crash(false);
            world.applications.commit("moved", "t0", 0, 9);

            world.run(dueAtMs - ROUND_MS - world.nowMs());
            assertThat(offset("job")).isEqualTo(5);

            world.run(3 * ROUND_MS);
            assertThat(groups()).containsExactly("billing", "moved");
            assertThat(rows()).extracting(StoreKey.OfSynced::group).containsExactly("billing");
        });
    }

    @Test
    void aGoneOffsetWithoutATimeAsFormat7StoredItExpires() {
        simulate(1, () -> {
            source.committed.remove("job");
            world.run(RETENTION_MS / 2);
            Node node = world.world.node(1);
            var time = new GroupFact.Gone("job", world.topic("t0").id(), 0).key();
            node.process().call(() -> BrokerAccess.syncedOffsets(node.broker())
                    .remove(MirrorWorld.MIRROR, List.of(time))
                    .toCompletableFuture()
                    .join());
            world.crash(false);

            world.run(RETENTION_MS - ROUND_MS);
            assertThat(offset("job")).isEqualTo(5);
            world.run(3 * ROUND_MS);
            assertThat(groups()).containsExactly("billing");
            assertThat(rows()).hasSize(1);
        });
    }

    @Test
    void nothingExpiresBecauseOfAnOutageOrAMissingAcl() {
        simulate(1, () -> {
            source.committed.remove("job");
            world.run(ROUND_MS);
            world.auditor.always(() -> assertThat(groups()).containsExactly("billing", "job"));

            world.source.stopAll();
            commitOnSource("job", 5);
            world.run(RETENTION_MS + ROUND_MS);
            source.denied.add("billing");
            world.source.startAll();
            world.run(RETENTION_MS + 5 * ROUND_MS);

            assertThat(rows()).extracting(StoreKey.OfSynced::group).containsExactlyInAnyOrder("billing", "job");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void refusedGroupsAreNamedAndLeaveRoomForMembers(int nodes) {
        simulate(nodes, () -> {
            flood();
            commitOnSource("billing", 7);
            commitOnSource("a-late-group", 7);
            world.run(ROUND_MS);
            assertThat(groups()).doesNotContain("a-late-group");
            assertThat(rows().stream().filter(row -> row.partition() == 0).map(StoreKey.OfSynced::group))
                    .containsExactlyInAnyOrderElementsOf(groups());
            assertThat(world.operator.cli("mirrors", "check", "m").exitCode()).isEqualTo(1);

            world.source.stopAll();
            world.crash(false);
            world.run(5 * ROUND_MS);
            assertThat(differences()).anyMatch(notice(StatusCode.GROUPS_REFUSED, "groups", "a-late-group"));
            ok(world.operator.stop("t0"));

            assertThat(world.applications.committed("billing", "t0", 0)).isEqualTo(7);
            world.applications.commit("billing", "t0", 0, 8);
            world.applications.join("billing", "t0");
            world.applications.end(world.applications.begin("writer", "t0", 0), true);
        });
    }

    @Test
    void goneGroupsGiveWayToANewOneUnlessTheyHaveMadeProgressOnTheDestination() {
        simulate(1, () -> {
            world.applications.commit("job", "t0", 0, 9);
            source.committed.remove("job");
            flood();
            source.committed.keySet().retainAll(Set.of("billing"));
            commitOnSource("a-late-group", 7);
            world.run(2 * ROUND_MS);

            assertThat(groups()).contains("a-late-group", "billing", "job");
            assertThat(differences()).noneMatch(each -> each.is(StatusCode.GROUPS_REFUSED));
        });
    }
}
