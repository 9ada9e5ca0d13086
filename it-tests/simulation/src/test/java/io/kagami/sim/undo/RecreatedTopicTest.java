package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.undo.UndoWorld.GROUP;
import static io.kagami.sim.undo.UndoWorld.PARTITIONS;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static io.kagami.sim.undo.UndoWorld.TOPIC;
import static io.kagami.sim.undo.UndoWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.KeptSurvival;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source's new topic is mirrored at once, and the old one is kept beside it. */
class RecreatedTopicTest {
    private static final Map<String, String> CONFIGS =
            Map.of("retention.ms", "987654321", "max.message.bytes", "77777");

    private static Snapshot mirrored(UndoWorld world) {
        world.mirrorTopic(CONFIGS);
        return world.snapshot();
    }

    /** Returns the records that partition 0 gets. */
    private static List<SimpleRecord> recreateOnSource(UndoWorld world, int partitions, int records) {
        world.deleteOnSource();
        world.source.create(TOPIC, partitions);
        world.source.configs.remove(TOPIC);
        IntStream.range(0, records).forEach(number -> world.log(0).put(world.keyless()));
        return List.copyOf(world.onSource(0).values());
    }

    private static void awaitSuccessor(UndoWorld world) {
        Uuid id = world.source.topics.get(TOPIC).id;
        world.mirror.await(
                "the new topic",
                () -> world.mirror.topic(TOPIC) != null
                        && world.mirror.topic(TOPIC).sourceTopicId().equals(id)
                        && world.mirror.log(TOPIC, 0) != null
                        && world.mirror.log(TOPIC, 0).end() == world.log(0).end);
    }

    private static List<SimpleRecord> recreate(UndoWorld world, int partitions, int records) {
        List<SimpleRecord> written = recreateOnSource(world, partitions, records);
        awaitSuccessor(world);
        return written;
    }

    private static long count(Snapshot snapshot) {
        return snapshot.records().stream().mapToLong(Map::size).sum();
    }

    private static void assertKept(UndoWorld world, long records) {
        assertThat(world.mirror.operator.kept(TOPIC).items())
                .extracting(KeptItem::cause, KeptItem::records, KeptItem::exact, KeptItem::undoable)
                .containsExactly(tuple(Cause.RECREATED, records, true, true));
    }

    /** The old records have their offsets, and the later ones follow them in partition 0. */
    private static void assertReturned(UndoWorld world, Snapshot before, List<SimpleRecord> later) {
        Snapshot after = world.snapshot();
        assertThat(after.records()).hasSize(PARTITIONS);
        NavigableMap<Long, SimpleRecord> first = after.records().getFirst();
        long last = before.records().getFirst().lastKey();
        assertThat(first.headMap(last, true)).isEqualTo(before.records().getFirst());
        assertThat(first.tailMap(last, false).values()).containsExactlyElementsOf(later);
        assertThat(after.records().getLast()).isEqualTo(before.records().getLast());
        assertThat(after.offsets()).isEqualTo(before.offsets());
        assertThat(world.source.configs.get(TOPIC)).containsAllEntriesOf(CONFIGS);
    }

    private static void assertNothingKept(UndoWorld world) {
        world.requireStandby();
        assertThat(world.keptCauses()).isEmpty();
        assertThat(world.simulated.kept().ranges()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5})
    void theNewTopicIsMirroredAndAnUndoReturnsBoth(int partitions) {
        UndoWorld.simulate(partitions == 1 ? 3 : 1, world -> {
            Snapshot before = mirrored(world);
            long beganAtMs = world.mirror.nowMs();

            List<SimpleRecord> later = recreate(world, partitions, 3);

            assertThat(world.mirror.nowMs() - beganAtMs).isLessThan(5_000);
            assertThat(world.mirror.topic(TOPIC).partitions()).isEqualTo(partitions);
            assertThat(world.mirror.topic(TOPIC).configs()).doesNotContainKey("max.message.bytes");
            assertThat(world.onKagami(0)).isEqualTo(world.onSource(0));
            assertThat(world.mirror.committed(GROUP, TOPIC, 0)).isEqualTo(-1);
            assertKept(world, count(before));

            assertThat(world.mirror.operator.check(TOPIC).findings())
                    .filteredOn(finding -> finding.notice().is(StatusCode.PREDECESSOR_KEPT))
                    .extracting(finding -> finding.severity())
                    .containsExactly(Severity.WARNING);
            assertThat(world.mirror.operator.describe().health().notes())
                    .anyMatch(note -> note.is(StatusCode.PREDECESSOR_KEPT) && note.offersUndo());

            MirrorResponse preview = ok(world.undo(null, Permit.DRY_RUN));
            assertThat(UndoWorld.value(preview, StatusCode.UNDO_RESTORES, "records"))
                    .isEqualTo(Long.toString(count(before)));
            assertThat(UndoWorld.value(preview, StatusCode.UNDO_APPLICATIONS, "groups"))
                    .contains(GROUP);
            assertThat(world.mirror.topic(TOPIC).sourceTopicId()).isEqualTo(world.source.topics.get(TOPIC).id);

            assertThat(UndoWorld.codes(ok(world.undo()))).doesNotContain(StatusCode.KEPT_REMAINS);
            assertReturned(world, before, later);
            assertNothingKept(world);
        });
    }

    @Test
    @Tag("full")
    void theOldTopicOutlastsEachDiskAndTheCluster() {
        UndoWorld.withBackup(3, world -> {
            Snapshot before = mirrored(world);
            Map<Long, SimpleRecord> first = before.records().getFirst();
            recreate(world, 1, 3);
            world.mirror.run(SYNCS_MS);

            new KeptSurvival(world.mirror, TOPIC, Cause.RECREATED)
                    .assertOutlastEachDiskAndTheCluster(world.bucket, first, count(before) - first.size());
        });
    }

    private static List<TopicImage> topics(UndoWorld world, boolean kept) {
        return world.simulated.image().topics().values().stream()
                .filter(topic -> OwnTopics.isKept(topic.name()) == kept)
                .toList();
    }

    private static void reassign(UndoWorld world, TopicImage topic, List<Integer> replicas) {
        IntStream.range(0, topic.partitions())
                .forEach(number ->
                        world.applications.admin.reassign(new TopicPartition(topic.name(), number), replicas));
    }

    @Test
    void theOldTopicLeavesOnlyANodeThatHasBeenEmptied() {
        UndoWorld.simulate(4, world -> {
            Snapshot before = mirrored(world);
            recreate(world, 1, 3);
            List<Integer> remaining = List.of(1, 2, 4);
            BooleanSupplier onThird = () -> topics(world, true).stream()
                    .anyMatch(range -> range.partition(0).replicas().contains(3));

            topics(world, false)
                    .forEach(
                            topic -> reassign(world, topic, topic.name().equals(TOPIC) ? List.of(1, 2, 3) : remaining));
            world.mirror.run(SYNCS_MS);
            assertThat(onThird.getAsBoolean()).isTrue();

            reassign(world, world.mirror.topic(TOPIC), remaining);
            world.mirror.await("the move", () -> !onThird.getAsBoolean());

            assertThat(new KeptSurvival(world.mirror, TOPIC, Cause.RECREATED).on(world.simulated.node(4)))
                    .isEqualTo(before.records().getFirst());
        });
    }

    @Test
    void aCopyStaysIfTheSourceDoesNotConfirmTheRecreation() {
        UndoWorld.simulate(1, world -> {
            mirrored(world);
            Uuid copy = world.mirror.topic(TOPIC).id();
            var original = world.source.topics.remove(TOPIC);
            world.source.create(TOPIC, PARTITIONS);
            world.mirror.await(
                    "the failure",
                    () -> world.mirror.states(TOPIC).stream().anyMatch(state -> state.phase() == Phase.FAILED));

            world.source.topics.put(TOPIC, original);
            world.mirror.run(SYNCS_MS);

            assertThat(world.mirror.topic(TOPIC).id()).isEqualTo(copy);
            assertThat(world.simulated.kept().ranges()).isEmpty();
        });
    }

    @Test
    void aFailoverNamesTheOldTopicAndKeepsIt() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            recreate(world, 1, 3);
            world.mirror.run(SYNCS_MS);
            world.source.stopAll();

            ok(world.mirror.operator.stop(TOPIC));

            assertThat(world.onKagami(0)).hasSize(3);
            assertThat(world.mirror.operator.receipts().getLast().differenceCodes())
                    .anyMatch(difference -> difference.code().equals(StatusCode.PREDECESSOR_KEPT.name()));
            assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_OF_STOPPED);
            assertThat(world.mirror.operator.receipts().getLast().differences())
                    .contains(StatusCode.PREDECESSOR_KEPT.of().withoutUndo().text());
            assertThat(world.mirror.operator.describe().health().notes())
                    .filteredOn(note -> note.is(StatusCode.PREDECESSOR_KEPT))
                    .singleElement()
                    .matches(note -> !note.offersUndo());
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .extracting(KeptItem::cause, KeptItem::records, KeptItem::undoable)
                    .containsExactly(tuple(Cause.RECREATED, count(before), false));
        });
    }

    @Test
    void anAcceptDeletesOnlyTheOldTopic() {
        UndoWorld.simulate(1, world -> {
            mirrored(world);
            recreate(world, PARTITIONS, 3);
            Uuid successor = world.mirror.topic(TOPIC).id();

            ok(world.mirror.operator.accept(TOPIC));

            assertThat(world.mirror.topic(TOPIC).id()).isEqualTo(successor);
            assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_NOTHING);
            assertNothingKept(world);
        });
    }

    @Test
    void eachUndoReversesTheLatestMistake() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            List<SimpleRecord> later = new ArrayList<>(recreate(world, 1, 3));
            recreate(world, 1, 0);
            later.addAll(recreate(world, 1, 2));
            world.deleteOnSource();
            world.mirror.run(SYNCS_MS);

            for (int records : List.of(2, 5)) {
                assertThat(ok(world.undo()).topics().getFirst().causes())
                        .anyMatch(cause -> cause.is(StatusCode.UNDO_LEAVES_EARLIER));
                assertThat(world.onSource(0).values()).containsExactlyElementsOf(later.subList(5 - records, 5));
            }
            assertThat(ok(world.undo()).topics().getFirst().causes())
                    .noneMatch(cause -> cause.is(StatusCode.UNDO_LEAVES_EARLIER));

            assertReturned(world, before, later);
            assertNothingKept(world);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOldTopicReturnsAlthoughItsSuccessorIsGone(boolean accepted) {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            recreate(world, 1, accepted ? 3 : 0);
            world.deleteOnSource();
            world.mirror.run(SYNCS_MS);
            if (accepted) {
                assertThat(world.mirror
                                .operator
                                .cli("mirrors", "accept", "m", "--topics", TOPIC, "--cause", "DELETED", "--yes")
                                .exitCode())
                        .isZero();
                assertThat(world.mirror.topic(TOPIC)).isNull();
                assertKept(world, count(before));
            }

            ok(world.undo());

            assertReturned(world, before, List.of());
            assertNothingKept(world);
        });
    }

    @Test
    void partitionsWithoutRecordsAndUnreadPurgesReturnToo() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            long emptiedAt = world.log(1).end;
            world.source.groups.commit(GROUP, TOPIC, 1, emptiedAt, -1);
            world.log(1).trim(emptiedAt);
            world.mirror.run(SYNCS_MS);
            ok(world.mirror.operator.accept(TOPIC));
            world.log(0).trim(world.log(0).end - 4);
            world.mirror.run(SYNCS_MS);
            recreate(world, PARTITIONS, 0);

            ok(world.undo());

            assertThat(world.onSource(0)).isEqualTo(before.records().getFirst());
            assertThat(world.log(1).start).isEqualTo(emptiedAt);
            assertThat(world.snapshot().offsets())
                    .containsExactly(before.offsets().getFirst(), emptiedAt);
            assertNothingKept(world);
        });
    }

    @Test
    void theSuccessorsRecordsStayIfTheSourceLosesThemDuringTheUndo() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            Uuid old = world.mirror.topic(TOPIC).id();
            recreate(world, 1, 3);

            MirrorResponse response = ok(world.undoDespite(
                    null,
                    () -> world.mirror.topic(TOPIC) != null
                            && world.mirror.topic(TOPIC).id().equals(old),
                    () -> world.log(0).trim(2)));

            assertThat(UndoWorld.value(response, StatusCode.KEPT_REMAINS, "records"))
                    .isEqualTo("3");

            assertThat(world.onSource(0)).containsAllEntriesOf(before.records().getFirst());
            world.requireStandby();
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .extracting(KeptItem::cause, KeptItem::records)
                    .containsExactly(tuple(Cause.UNDONE, 3L));
        });
    }

    @Test
    void anUndoThatIsGivenUpLeavesTheNewTopicMirrored() {
        UndoWorld.simulate(1, world -> {
            mirrored(world);
            recreate(world, 1, 3);
            Node node = world.simulated.node(1);
            // The ranges must end before the undo has copied them.
            node.data().slow(100);

            MirrorResponse response = world.undoDespite(
                    null,
                    () -> world.mirror.topic(TOPIC) != null
                            && !world.mirror.topic(TOPIC).mirrored(),
                    () -> node.process()
                            .call(() -> BrokerAccess.savedRanges(node.broker()).kept().stream()
                                    .map(range -> BrokerAccess.savedRanges(node.broker())
                                            .end(range.id()))
                                    .toList()));

            assertThat(refusal(response)).contains(StatusCode.UNDO_GIVEN_UP);
            awaitSuccessor(world);
            assertThat(world.onKagami(0)).hasSize(3);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    @Tag("full")
    void aPointFromBeforeTheRecreationHasTheOldPartitions(int newer) {
        UndoWorld.withBackup(1, world -> {
            Snapshot before = mirrored(world);
            world.bucket.awaitPoint();
            long timeMs = world.bucket.awaitPoint().timeMs();
            world.mirror.run(3_000);
            world.write(0, 4);
            world.settle();
            recreate(world, 1, newer);

            assertThat(UndoWorld.value(ok(world.undo(timeMs)), StatusCode.KEPT_REMAINS, "records"))
                    .isEqualTo(Integer.toString(4 + newer));

            assertReturned(world, before, List.of());
            world.requireStandby();
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .extracting(KeptItem::cause, KeptItem::records)
                    .containsExactly(tuple(Cause.UNDONE, 4L + newer));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"salvage", "pause", "failover"})
    void aCopyThatMustNotBeKeptOrThatAnOperatorHasTakenStaysInPlace(String reason) {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            ok(
                    switch (reason) {
                        case "salvage" -> world.mirror.operator.alter("salvage", "false");
                        case "pause" -> world.mirror.operator.pause(TOPIC);
                        default -> world.mirror.operator.stop(TOPIC);
                    });

            recreateOnSource(world, 1, 3);
            world.mirror.run(4 * SYNCS_MS);

            assertThat(world.onKagami(0)).isEqualTo(before.records().getFirst());
            assertThat(world.simulated.kept().ranges()).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({"5, 10, false", "5, 11, true", "4, 4, true"})
    void theCopiesStayInPlaceIfTheSourceLosesHalfOfItsTopicsAtOnce(int lost, int topics, boolean replaced) {
        UndoWorld.simulate(1, world -> {
            world.mirror.configs.put("topics.include", ".*");
            IntStream.range(1, topics).forEach(number -> world.source.create("t" + number, 1));
            mirrored(world);
            Uuid old = world.mirror.topic(TOPIC).id();

            IntStream.range(1, lost).forEach(number -> world.source.delete("t" + number));
            recreateOnSource(world, 1, 3);
            world.mirror.run(2 * SYNCS_MS);

            assertThat(world.mirror.topic(TOPIC).id()).isEqualTo(replaced ? world.source.topics.get(TOPIC).id : old);
        });
    }

    @Test
    void theCopyStaysUntilItsRecordsAreKept() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            Node node = world.simulated.node(1);
            node.data().under("__mirror_kept").fail(call -> call.changes());

            recreateOnSource(world, 1, 3);
            world.mirror.run(8 * SYNCS_MS);
            assertThat(world.onKagami(0)).isEqualTo(before.records().getFirst());

            node.data().repair();
            world.mirror.crash(false);
            awaitSuccessor(world);
            assertKept(world, count(before));
        });
    }

    @Test
    void aTopicThatWasStartedByItsNameGetsItsSuccessorDespiteAClientThatWouldCreateIt() {
        UndoWorld.simulate(1, world -> {
            mirrored(world);
            ok(world.mirror.operator.alter("topics.include", "other"));
            AtomicBoolean once = new AtomicBoolean();
            world.simulated.onImage(image -> {
                if (!image.topics().containsKey(TOPIC) && once.compareAndSet(false, true)) {
                    world.source.stopAll();
                }
            });
            recreateOnSource(world, 1, 3);
            world.mirror.await("the deletion", () -> world.mirror.topic(TOPIC) == null);

            world.mirror.crash(true);
            world.mirror.run(5_000);
            world.applications.client.refresh();
            world.applications.client.sendToAny(
                    new MetadataRequestData()
                            .setAllowAutoTopicCreation(true)
                            .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(TOPIC))),
                    MetadataResponseData.class);
            world.mirror.run(SYNCS_MS);
            assertThat(world.mirror.topic(TOPIC)).isNull();

            world.source.startAll();
            awaitSuccessor(world);
        });
    }

    private static void crashAt(UndoWorld world, int changes) {
        Node node = world.simulated.node(1);
        node.machine().crashAt(changes, () -> world.mirror.kill(node, true));
        world.mirror.run(SYNCS_MS);
        node.machine().crashAt(Integer.MAX_VALUE, () -> {});
        world.mirror.restartAll();
    }

    @Test
    @Tag("full")
    void aCrashAtAnyMomentOfTheReplacementOrItsUndoLosesNothing() {
        for (int changes = 0; changes < 240; changes += 7) {
            int moment = changes;
            UndoWorld.simulate(1, world -> {
                Snapshot before = mirrored(world);
                Node node = world.simulated.node(1);
                // A single node loses what it has not flushed.
                node.stop().join();
                world.mirror.restartAll();
                world.settle();
                List<SimpleRecord> later = recreateOnSource(world, 1, 3);
                crashAt(world, moment);
                awaitSuccessor(world);
                assertKept(world, count(before));

                world.undoDespite(
                        null,
                        () -> world.simulated.kept().ranges().stream().anyMatch(range -> range.cause() == Cause.UNDONE),
                        () -> {
                            crashAt(world, moment);
                        });
                if (world.source.logs(TOPIC).size() == 1) {
                    ok(world.undo());
                }
                assertReturned(world, before, later);
            });
        }
    }

    @Test
    @Tag("full")
    void aRecordThatTheNewTopicGetsDuringAnUndoToAPointIsKeptToo() {
        UndoWorld.withBackup(1, world -> {
            mirrored(world);
            world.bucket.awaitPoint();
            long timeMs = world.bucket.awaitPoint().timeMs();
            world.mirror.run(3_000);
            Uuid old = world.mirror.topic(TOPIC).id();
            recreate(world, 1, 3);

            ok(world.undoDespite(
                    timeMs,
                    () -> world.mirror.topic(TOPIC) != null
                            && world.mirror.topic(TOPIC).id().equals(old),
                    () -> world.log(0).put(world.keyless())));

            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .extracting(KeptItem::cause, KeptItem::records)
                    .containsExactly(tuple(Cause.UNDONE, 3L), tuple(Cause.TAIL, 1L));
        });
    }

    @Test
    void aGroupWhoseOutputWasNotMirroredReturnsToItsCoveredOffset() {
        UndoWorld.simulate(1, world -> {
            Snapshot before = mirrored(world);
            ok(world.mirror.operator.alter("throttle.rate", "1"));
            world.mirror.run(3_000);
            long read = world.log(0).end;
            IntStream.range(0, 100).forEach(number -> world.log(1).appendBatch(1, 500));
            world.source.groups.commit(GROUP, TOPIC, 0, read, -1);
            world.mirror.run(5_000);
            assertThat(world.mirror.committed(GROUP, TOPIC, 0)).isEqualTo(read);
            assertThat(world.mirror.log(TOPIC, 1).end()).isLessThan(world.log(1).end);

            recreateOnSource(world, PARTITIONS, 0);
            ok(world.mirror.operator.alter("throttle.rate", null));
            awaitSuccessor(world);
            ok(world.undo());

            assertThat(world.snapshot().offsets()).isEqualTo(before.offsets());
        });
    }

    /** The group commits beyond its mirrored output, and the source loses the topic so long after the commit has been synced. */
    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "5000, false"})
    @Tag("full")
    void aLostTopicCoversNoOffsetsThatItHasNotPassed(long lostAfterMs, boolean recreated) {
        UndoWorld.simulate(1, world -> {
            world.mirror.configs.put("topics.include", ".*");
            world.source.create("other", 1);
            Snapshot before = mirrored(world);
            ok(world.mirror.operator.alter("throttle.rate", "1"));
            world.mirror.run(3_000);
            long read = world.log(0).end;
            IntStream.range(0, 100).forEach(number -> world.log(1).appendBatch(1, 500));
            world.source.groups.commit(GROUP, TOPIC, 0, read, -1);
            while (world.mirror.committed(GROUP, TOPIC, 0) != read) {
                world.mirror.run(1);
            }
            world.mirror.run(lostAfterMs);
            assertThat(world.mirror.log(TOPIC, 1).end()).isLessThan(world.log(1).end);

            world.deleteOnSource();
            if (recreated) {
                world.source.create(TOPIC, PARTITIONS);
            }
            // A further round does not wait for the lost topic.
            world.source.groups.commit("another", "other", 0, 0, -1);
            ok(world.mirror.operator.alter("throttle.rate", null));
            world.mirror.run(2 * SYNCS_MS);
            ok(world.undo());

            assertThat(world.snapshot().offsets()).isEqualTo(before.offsets());
        });
    }
}
