package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.undo.UndoWorld.GROUP;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static io.kagami.sim.undo.UndoWorld.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The undo of what has removed records from the source. */
class UndoMistakesTest {
    private static Snapshot mirrored(UndoWorld world) {
        world.mirrorTopic(Map.of());
        return world.snapshot();
    }

    private static void requireUndone(UndoWorld world, MirrorResponse response, Snapshot before) {
        assertThat(codes(ok(response))).startsWith(StatusCode.UNDONE);
        assertThat(world.snapshot()).isEqualTo(before);
        world.requireStandby();
        assertThat(world.keptCauses()).isEmpty();
    }

    private static long count(Snapshot snapshot) {
        return snapshot.records().stream().mapToLong(Map::size).sum();
    }

    @Test
    void aDeletedTopicReturnsWithItsRecordsAndOffsets() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            world.deleteOnSource();
            assertThat(value(ok(world.undo(null, Permit.DRY_RUN)), StatusCode.UNDO_RESTORES, "records"))
                    .isEqualTo(Long.toString(count(before)));
            assertThat(world.source.topics).doesNotContainKey(TOPIC);
            requireUndone(world, world.undo(), before);
            assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_NOTHING);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicReturnsWithItsMinimumIsr(boolean recreated) {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of("min.insync.replicas", "2"));
            world.deleteOnSource();
            if (recreated) {
                world.source.create(TOPIC, PARTITIONS);
                world.mirror.run(12_000);
            }

            ok(world.undo());
            assertThat(world.source.configs.get(TOPIC)).containsEntry("min.insync.replicas", "2");
        });
    }

    @Test
    void aTopicDoesNotGetKagamisOwnMinimumIsr() {
        UndoWorld.simulate(3, world -> {
            mirrored(world);
            world.deleteOnSource();

            ok(world.undo());
            assertThat(world.source.configs.getOrDefault(TOPIC, Map.of())).doesNotContainKey("min.insync.replicas");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, PARTITIONS, 5})
    @Tag("full")
    void theRecordsOfARecreatedTopicFollowTheOldOnes(int partitions) {
        UndoWorld.simulate(3, world -> {
            Snapshot before = mirrored(world);
            world.deleteOnSource();
            world.source.create(TOPIC, partitions);
            IntStream.range(0, partitions)
                    .forEach(partition -> IntStream.range(0, 2)
                            .forEach(batch -> world.log(partition).put(world.keyless(), world.keyless())));
            world.source.groups.commit(GROUP, TOPIC, partitions - 1, 2, -1);
            Snapshot newer = world.snapshot();
            world.mirror.run(SYNCS_MS);
            assertThat(value(ok(world.undo()), StatusCode.UNDO_APPENDS, "records"))
                    .isEqualTo(Long.toString(count(newer)));
            requireAppended(world, before, newer);
        });
    }

    private static void requireAppended(UndoWorld world, Snapshot before, Snapshot newer) {
        Snapshot after = world.snapshot();
        assertThat(after.records()).hasSize(PARTITIONS);
        assertThat(after.offsets()).isEqualTo(before.offsets());
        for (int partition = 0; partition < PARTITIONS; partition++) {
            long last = before.records().get(partition).lastKey();
            assertThat(after.records().get(partition).headMap(last, true))
                    .isEqualTo(before.records().get(partition));
            List<SimpleRecord> expected = new ArrayList<>();
            for (int from = partition; from < newer.records().size(); from += PARTITIONS) {
                expected.addAll(newer.records().get(from).values());
            }
            assertThat(after.records().get(partition).tailMap(last, false).values())
                    .containsExactlyElementsOf(expected);
        }
        world.requireStandby();
        assertThat(world.keptCauses()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, 1000", "cleanup.policy, compact"})
    @Tag("full")
    void aWrongConfigIsRevertedAndItsRecordsReturn(String key, String wrong) {
        UndoWorld.simulate(3, world -> {
            mirrored(world);
            world.log(0).put(world.record("twice", "old"));
            world.log(0).put(world.record("twice", "new"));
            world.settle();
            Snapshot before = world.snapshot();
            world.source.configs.get(TOPIC).put(key, wrong);
            if (key.equals("retention.ms")) {
                world.log(0).trim(world.log(0).end);
                world.mirror.await(
                        "the passed group",
                        () -> world.mirror.ledger().stream()
                                .anyMatch(entry -> entry.groups().containsKey(GROUP)));
                world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            } else {
                world.log(0).history.remove(world.log(0).end - 2);
            }
            world.mirror.run(SYNCS_MS);
            requireUndone(world, world.undo(), before);
            assertThat(world.target.configs(TOPIC).get(key)).isEqualTo(world.source.defaults.get(key));
        });
    }

    @Test
    @Tag("full")
    void aWrongRetentionIsUndoneBeforeTheMirrorHasSeenIt() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            Uuid id = world.source.topics.get(TOPIC).id;
            world.source.configs.get(TOPIC).put("retention.ms", "1000");
            requireUndone(world, world.undo(), before);
            assertThat(world.source.topics.get(TOPIC).id)
                    .as("a topic that lacks nothing stays")
                    .isEqualTo(id);
            assertThat(world.source.configs.get(TOPIC)).doesNotContainEntry("retention.ms", "1000");
        });
    }

    @Test
    @Tag("full")
    void recordsAboveAGapAreAppended() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            world.source.configs.get(TOPIC).put("retention.ms", "1000");
            world.source.logs(TOPIC).forEach(log -> log.trim(log.end));
            world.mirror.run(SYNCS_MS);
            world.write(0, 4);
            world.log(0).trim(world.log(0).end);
            world.write(0, 2);
            Snapshot newer = world.snapshot();
            world.mirror.await("the halt", () -> world.mirror.state(TOPIC, 0).phase() == Phase.FAILED);
            ok(world.undo());
            Snapshot after = world.snapshot();
            assertThat(after.records().get(0).values())
                    .containsExactlyElementsOf(Stream.concat(
                                    before.records().get(0).values().stream(), newer.records().get(0).values().stream())
                            .toList());
            assertThat(after.offsets()).isEqualTo(before.offsets());
        });
    }

    @Test
    @Tag("full")
    void aHaltedTopicThatIsThenDeletedIsListedAsDeleted() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            world.source.configs.get(TOPIC).put("retention.ms", "1000");
            world.mirror.run(SYNCS_MS);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                world.write(partition, 4);
                world.log(partition).trim(world.log(partition).end);
            }
            world.mirror.awaitPhase(TOPIC, Phase.FAILED);
            world.deleteOnSource();
            world.mirror.run(SYNCS_MS);

            assertThat(world.keptCauses()).containsExactly("DELETED");
            requireUndone(world, world.undo(), before);
        });
    }

    /** Two deletions, of which the second ends inside a batch. The group then resets its offset. */
    private static void deleteRecords(UndoWorld world) {
        for (long left : List.of(6L, 3L)) {
            long start = world.log(0).end - left;
            world.log(0).trim(start);
            world.mirror.await("the salvage", () -> world.mirror.log(TOPIC, 0).start() == start);
        }
        world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
        world.mirror.run(SYNCS_MS);
    }

    @Test
    void deletedRecordsReturnAtTheirOffsetsAndTheGroupReadsThem() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            deleteRecords(world);
            assertThat(value(ok(world.undo(null, Permit.DRY_RUN)), StatusCode.UNDO_REWINDS, "groups"))
                    .isEqualTo(GROUP);
            requireUndone(world, world.undo(), before);
        });
    }

    @Test
    @Tag("full")
    void aDeletionIsUndoneBeforeTheMirrorHasSeenIt() {
        UndoWorld.simulate(3, world -> {
            Snapshot before = mirrored(world);
            world.log(0).trim(world.log(0).end);
            requireUndone(world, world.undo(), before);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theRecordsReturnAlthoughTheirLeaderIsDown(boolean duringTheStop) {
        UndoWorld.simulate(3, world -> {
            mirrored(world);
            var before = world.snapshot().records();
            deleteRecords(world);
            Node leader = world.mirror.leader(TOPIC, 0);

            ok(world.undoDespite(
                    null,
                    () -> !duringTheStop || !world.mirror.topic(TOPIC).mirrored(),
                    () -> world.mirror.kill(leader, false)));
            assertThat(world.snapshot().records()).isEqualTo(before);
        });
    }

    @Test
    void aRangeThatCannotBeReadIsARefusalThatChangesNothing() {
        UndoWorld.simulate(1, world -> {
            mirrored(world);
            deleteRecords(world);
            Snapshot damaged = world.snapshot();
            world.simulated.node(1).data().under("__mirror_kept").fail(call -> !call.changes());

            assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_FILE_UNAVAILABLE);
            assertThat(world.snapshot()).isEqualTo(damaged);
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
        });
    }

    private static void loseRanges(UndoWorld world) {
        Node node = world.simulated.node(1);
        List<KeptRange> ranges = world.simulated.kept().ranges();
        node.process()
                .call(() -> ranges.stream()
                        .map(range -> BrokerAccess.savedRanges(node.broker()).end(range.id()))
                        .toList());
    }

    @Test
    @Tag("full")
    void aRangeThatIsLostDuringTheStopLeavesTheMirrorAsItWas() {
        UndoWorld.simulate(3, world -> {
            mirrored(world);
            deleteRecords(world);
            Snapshot damaged = world.snapshot();

            MirrorResponse response =
                    world.undoDespite(null, () -> !world.mirror.topic(TOPIC).mirrored(), () -> loseRanges(world));
            assertThat(refusal(response)).contains(StatusCode.UNDO_GIVEN_UP);
            assertThat(world.snapshot()).isEqualTo(damaged);
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
        });
    }

    @Test
    @Tag("full")
    void anUndoThatHasLostItsRangeFailsTheCheckAndEndsWithoutItsCommand() {
        UndoWorld.simulate(3, world -> {
            mirrored(world);
            deleteRecords(world);
            Snapshot damaged = world.snapshot();

            world.timeoutMs = 1_000;

            MirrorResponse response =
                    world.undoDespite(null, () -> !world.mirror.topic(TOPIC).mirrored(), () -> loseRanges(world));

            assertThat(refusal(response)).containsExactly(StatusCode.UNDO_UNFINISHED);
            assertThat(world.mirror.operator.check("all").findings())
                    .anyMatch(finding -> finding.severity() == MirrorMessages.Severity.ERROR
                            && finding.notice().is(StatusCode.UNDO_UNFINISHED));
            assertThat(world.simulated.nodes().stream()
                            .filter(Node::running)
                            .mapToDouble(node -> node.mirrorGauge("unfinished.undos"))
                            .sum())
                    .isEqualTo(1);
            world.mirror.await(
                    "the restore", 600_000, () -> world.mirror.topic(TOPIC).mirrored());
            assertThat(world.snapshot()).isEqualTo(damaged);
        });
    }

    @Test
    @Tag("full")
    void itWaitsForTheApplicationsAndChangesNothingMeanwhile() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            world.deleteOnSource();
            world.source.groups.active.add(GROUP);
            MirrorResponse response = world.undo();
            assertThat(refusal(response)).containsExactly(StatusCode.UNDO_NOT_BEGUN);
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
            long startMs = world.mirror.nowMs();
            requireUndone(
                    world,
                    world.undoDespite(null, () -> world.mirror.nowMs() > startMs + 30_000, () -> {
                        assertThat(world.source.topics).doesNotContainKey(TOPIC);
                        world.source.groups.active.clear();
                    }),
                    before);
        });
    }

    /** Where a fault strikes. */
    enum Moment {
        STOPPING,
        APPENDED,
        DELETED,
        PUSHED,
        HANDING_OVER
    }

    @ParameterizedTest
    @EnumSource(Moment.class)
    @Tag("full")
    void itSurvivesACrashOfAllNodes(Moment moment) {
        UndoWorld.simulate(3, world -> {
            Snapshot before = mirrored(world);
            long end = world.log(0).end;
            world.deleteOnSource();
            Uuid recreated = world.source.create(TOPIC, PARTITIONS).id;
            IntStream.range(0, PARTITIONS).forEach(partition -> world.write(partition, 6));
            Snapshot newer = world.snapshot();
            ok(world.undoDespite(
                    null,
                    // The name has no topic for a moment, while one copy replaces the other.
                    () -> world.mirror.topic(TOPIC) != null
                            && world.mirror.log(TOPIC, 0) != null
                            && switch (moment) {
                                case STOPPING -> !world.mirror.topic(TOPIC).mirrored();
                                case APPENDED -> world.mirror.log(TOPIC, 0).end() > end + 1;
                                case DELETED ->
                                    !world.source.topics.containsKey(TOPIC)
                                            || !world.source
                                                    .topics
                                                    .get(TOPIC)
                                                    .id
                                                    .equals(recreated);
                                case PUSHED -> world.mirror.topic(TOPIC).role().isPushed();
                                case HANDING_OVER ->
                                    world.mirror.topic(TOPIC).role().isHandingOver();
                            },
                    () -> world.mirror.crash(true)));
            requireAppended(world, before, newer);
        });
    }

    @Test
    @Tag("full")
    void theTailOfAReturnedSourceIsAppendedOnce() {
        UndoWorld.simulate(3, world -> {
            Snapshot before = mirrored(world);
            world.source.stopAll();
            world.write(0, 4);
            world.log(0).appendTransactional(901);
            world.log(0).endTransaction(901, true);
            world.write(0, 2);
            ok(world.mirror.operator.stop(TOPIC));
            world.source.startAll();
            List<SimpleRecord> all = List.copyOf(world.onSource(0).values());
            world.mirror.run(SYNCS_MS);
            String[] command = {"mirrors", "salvage", "m", "--topics", TOPIC, "--append"};
            assertThat(world.mirror
                            .operator
                            .cli(Stream.concat(Stream.of(command), Stream.of("--dry-run"))
                                    .toArray(String[]::new))
                            .exitCode())
                    .isEqualTo(1);
            assertThat(world.onKagami(0)).isEqualTo(before.records().get(0));
            assertThat(world.mirror.operator.cli(command).exitCode())
                    .as("the transaction needs a choice")
                    .isEqualTo(1);
            for (int run = 0; run < 2; run++) {
                assertThat(world.mirror
                                .operator
                                .cli(Stream.concat(Stream.of(command), Stream.of("--transactions=append"))
                                        .toArray(String[]::new))
                                .exitCode())
                        .isZero();
                assertThat(world.onKagami(0).values()).containsExactlyElementsOf(all);
                world.mirror.crash(true);
                world.mirror.run(SYNCS_MS);
            }
            assertThat(world.mirror.ledger()).isEmpty();
        });
    }
}
