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

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.fault.Health;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The undo of bad records, which returns a topic to a point of the backup. */
class UndoToPointTest {
    /** Returns a time at which a point has the source's present state. */
    private static long point(UndoWorld world) {
        world.settle();
        world.bucket.awaitPoint();
        long timeMs = world.bucket.awaitPoint().timeMs();
        world.mirror.run(3_000);
        return timeMs;
    }

    private static void writeBadRecords(UndoWorld world) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (SimpleRecord good : world.onSource(partition).values()) {
                if (good.key() != null) {
                    world.log(partition).put(world.record(Utils.utf8(good.key()), "bad"));
                }
            }
            world.mirror.run(2_000);
            world.write(partition, 2);
            world.source.groups.commit(GROUP, TOPIC, partition, world.log(partition).end, -1);
        }
        world.settle();
    }

    private static void requireUndone(UndoWorld world, MirrorResponse response, Snapshot before) {
        assertThat(codes(ok(response))).startsWith(StatusCode.UNDONE);
        assertThat(world.snapshot()).isEqualTo(before);
        world.requireStandby();
        assertThat(world.keptCauses()).containsExactly("UNDONE");
        assertThat(world.bucket.keys()).noneMatch(key -> key.contains("pins/undo-"));
    }

    @Test
    void badRecordsLeaveTheTopicAndAreKept() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            writeBadRecords(world);
            int bad = world.onSource(0).size()
                    + world.onSource(1).size()
                    - before.records().get(0).size()
                    - before.records().get(1).size();
            MirrorResponse response = world.undo(timeMs);
            assertThat(value(response, StatusCode.UNDO_TO_POINT, "records")).isEqualTo(Integer.toString(bad));
            requireUndone(world, response, before);
            assertThat(world.mirror.ledger().stream()
                            .filter(entry -> entry.salvaged() != null)
                            .mapToInt(entry -> ReadCommitted.visible(world.simulated.salvaged(entry))
                                    .size())
                            .sum())
                    .isEqualTo(bad);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    @Tag("full")
    void aPurgeThatSpansThePointKeepsOnlyWhatHasNotReturned(int bad) {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Map<Long, SimpleRecord> all = world.onSource(0);
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.settle();
            world.log(0).trim(world.log(0).end - 10);
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            world.write(0, bad);
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.settle();
            world.log(0).trim(world.log(0).end);
            world.settle();
            assertThat(world.simulated.kept().ranges()).hasSize(1);

            ok(world.undo(timeMs));

            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(world.mirror.operator.kept(TOPIC).items().stream()
                            .collect(Collectors.toMap(KeptItem::cause, KeptItem::records)))
                    .isEqualTo(
                            bad == 0
                                    ? Map.of(Cause.PURGED, all.size() - 10L)
                                    : Map.of(Cause.PURGED, all.size() - 10L, Cause.UNDONE, (long) bad));

            world.requireStandby();
            ok(world.undo());
            assertThat(world.onSource(0)).containsAllEntriesOf(all).hasSize(all.size() + 2);
            assertThat(world.keptCauses()).isEqualTo(bad == 0 ? List.of() : List.of("UNDONE"));
        });
    }

    private static Snapshot compacted(UndoWorld world) {
        world.source.create(TOPIC, PARTITIONS);
        world.source.configs.put(
                TOPIC,
                new TreeMap<>(Map.of(
                        "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "segment.ms", "1000")));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            world.write(partition, 20);
            world.source.groups.commit(GROUP, TOPIC, partition, 10, -1);
        }
        world.mirror.startMirror();
        return world.snapshot();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void valuesThatCompactionHasReplacedComeFromTheBucket(boolean leaderDies) {
        UndoWorld.withBackup(3, world -> {
            Snapshot before = compacted(world);
            long timeMs = point(world);
            writeBadRecords(world);
            world.mirror.await("the compaction", () -> !world.onKagami(0).containsKey(0L));
            Node leader = world.mirror.leader(TOPIC, 0);
            requireUndone(
                    world,
                    leaderDies
                            ? world.undoDespite(
                                    timeMs, () -> world.mirror.log(TOPIC, 0).end() < 20, () -> {
                                        world.mirror.kill(leader, true);
                                        world.mirror.run(SYNCS_MS);
                                        world.mirror.restartAll();
                                    })
                            : world.undo(timeMs),
                    before);
        });
    }

    @Test
    @Tag("full")
    void valuesThatOnlyTheFollowersHaveReplacedReturnAlthoughTheLeaderDies() {
        UndoWorld.withBackup(3, world -> {
            Snapshot before = compacted(world);
            long timeMs = point(world);
            Node leader = world.mirror.leader(TOPIC, 0);
            leader.settings().put("log.cleaner.enable", "false");
            leader.writeConfig();
            world.mirror.crash(false);
            Health.awaitRecovery(world.simulated);
            world.mirror.await("the preferred leader", 600_000, () -> world.mirror.leader(TOPIC, 0) == leader);
            writeBadRecords(world);
            world.mirror.run(60_000);
            assertThat(world.onKagami(0)).containsKey(0L);

            MirrorResponse undone = world.undoDespite(
                    timeMs, () -> world.mirror.topic(TOPIC).role().isPushed(), () -> {
                        world.mirror.kill(leader, false);
                        world.mirror.run(SYNCS_MS);
                        world.mirror.restartAll();
                    });

            requireUndone(world, undone, before);
        });
    }

    @Test
    @Tag("full")
    void anOffloadedTopicReturns() {
        UndoWorld.withBackup(3, world -> {
            world.mirror.configs.put("topics.offload", TOPIC);
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            long end = world.log(0).end;
            writeBadRecords(world);
            world.mirror.await(
                    "the eviction",
                    () -> world.mirror
                                    .leader(TOPIC, 0)
                                    .partitions()
                                    .replica(TOPIC, 0)
                                    .orElseThrow()
                                    .view()
                                    .localStartOffset()
                            > end);
            requireUndone(world, world.undo(timeMs), before);
        });
    }

    @Test
    @Tag("full")
    void aPurgedTopicReturnsAndAnEarlierPointFollowsALaterOne() {
        UndoWorld.withBackup(3, world -> {
            world.mirrorTopic(Map.of());
            Snapshot first = world.snapshot();
            long earlier = point(world);
            writeBadRecords(world);
            Snapshot second = world.snapshot();
            long later = point(world);
            world.log(0).trim(world.log(0).end);
            writeBadRecords(world);
            requireUndone(world, world.undo(later), second);
            requireUndone(world, world.undo(earlier), first);
        });
    }

    @Test
    @Tag("full")
    void aRepeatedUndoDoesNotTakeThePointsBatchesForTheNewTopics() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            writeBadRecords(world);

            ok(world.undo(timeMs));
            requireUndone(world, world.undo(timeMs), before);
        });
    }

    @Test
    @Tag("full")
    void aLaterTimeReturnsTheRemovedRecordsOnlyWithForce() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot good = world.snapshot();
            long earlier = point(world);
            writeBadRecords(world);
            Snapshot bad = world.snapshot();
            long later = point(world);
            ok(world.undo(earlier));

            assertThat(refusal(world.undo(later))).containsExactly(StatusCode.UNDO_REVERSES_UNDO);
            assertThat(world.snapshot()).isEqualTo(good);
            requireUndone(world, world.undo(later, Permit.FORCE), bad);
        });
    }

    @Test
    @Tag("full")
    void itWaitsForASlowProducer() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            SourceLog log = world.log(0);
            for (long atMs = 12_000; atMs <= 60_000; atMs += 12_000) {
                world.source.env.after(atMs, () -> {
                    assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
                    log.put(world.record("slow", "v"));
                });
            }

            requireUndone(world, world.undo(timeMs), before);
        });
    }

    @Test
    @Tag("full")
    void aWriteIntoTheNewTopicIsSavedAndThePushStartsOver() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            long timeMs = point(world);
            writeBadRecords(world);

            MirrorResponse response = world.undoDespite(
                    timeMs,
                    () -> world.mirror.topic(TOPIC).role().isPushed(),
                    () -> world.log(0).put(world.record("late", "v")));

            assertThat(codes(ok(response))).startsWith(StatusCode.UNDONE).contains(StatusCode.PUSH_SALVAGED);
            assertThat(world.snapshot()).isEqualTo(before);
            world.requireStandby();
            assertThat(world.keptCauses()).containsExactlyInAnyOrder("UNDONE", "TAIL");
        });
    }

    @Test
    @Tag("full")
    void aGroupResetIsUndoneWithoutANewTopic() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            Snapshot before = world.snapshot();
            Uuid id = world.source.topics.get(TOPIC).id;
            long timeMs = point(world);
            world.source.groups.commit(GROUP, TOPIC, 0, 0, -1);
            world.source.groups.commit(GROUP, TOPIC, 1, world.log(1).end, -1);
            world.settle();
            ok(world.undo(timeMs));
            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(world.source.topics.get(TOPIC).id).isEqualTo(id);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aLongerHistoryStaysOnKagamiAlone(boolean crashes) {
        UndoWorld.withBackup(3, world -> {
            world.mirror.configs.put("topic.properties.exclude", "retention.ms,retention.bytes");
            world.source.create(TOPIC, PARTITIONS);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "-1")));
            world.source.elect(world.log(0));
            world.log(0).appendTransactional(900);
            world.log(0).appendTransactional(901);
            IntStream.range(0, PARTITIONS).forEach(partition -> world.write(partition, 20));
            world.mirror.startMirror();
            world.settle();
            world.mirror.setTopicConfig(TOPIC, "retention.ms", "31536000000");
            world.mirror.run(900_000);
            long young = world.log(0).end;
            IntStream.range(0, PARTITIONS).forEach(partition -> world.write(partition, 4));
            world.log(0).endTransaction(900, true);
            world.log(0).endTransaction(901, false);
            world.settle();
            NavigableMap<Long, SimpleRecord> all = world.onSource(0);
            world.source.configs.get(TOPIC).put("retention.ms", "600000");
            world.log(0).trim(young);
            world.log(1).trim(20);
            long timeMs = point(world);
            writeBadRecords(world);
            assertThat(codes(ok(world.undo(timeMs)))).contains(StatusCode.UNDO_KEEPS_HISTORY);
            if (crashes) {
                world.mirror.await(
                        "the first restored batch",
                        () -> world.mirror.log(TOPIC, 0).end() > 0);
                world.mirror.crash(true);
            }
            assertThat(world.log(0).start).isEqualTo(young);
            assertThat(world.onSource(0)).isEqualTo(all.tailMap(young));
            assertThat(world.source.configs.get(TOPIC)).containsEntry("retention.ms", "600000");
            world.requireStandby();
            assertThat(world.onKagami(0).headMap(all.lastKey(), true)).isEqualTo(all);
            assertThat(world.mirror.topic(TOPIC).configs()).containsEntry("retention.ms", "31536000000");
        });
    }

    @Test
    @Tag("full")
    void topicsThatShareTransactionsAreAskedFor() {
        UndoWorld.withBackup(1, world -> {
            world.source.create("t1", 1);
            world.source.log("t1", 0).appendTransactional(900);
            world.source.log("t1", 0).endTransaction(900, true);
            world.mirrorTopic(Map.of());
            long timeMs = point(world);
            writeBadRecords(world);
            assertThat(value(world.undo(timeMs), StatusCode.UNDO_SHARES_TRANSACTIONS, "others"))
                    .isEqualTo("t1");
            MirrorResponse both =
                    ok(world.mirror.operator.command(PrivateApi.UNDO_MIRROR_TOPICS, world.request("t0,t1", timeMs)));
            assertThat(both.topics()).hasSize(2);
            assertThat(codes(both)).contains(StatusCode.UNDO_WITHOUT_CUT);
        });
    }

    @Test
    @Tag("full")
    void aTimeWithoutAPointIsRefused() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            long timeMs = point(world);
            for (long wrong : List.of(timeMs - 3_600_000, timeMs + 3_600_000)) {
                assertThat(refusal(world.undo(wrong))).containsExactly(StatusCode.UNDO_NO_POINT);
            }
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
        });
    }
}
