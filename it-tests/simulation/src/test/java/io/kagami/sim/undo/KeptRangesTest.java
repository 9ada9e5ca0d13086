package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.undo.UndoWorld.GROUP;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.KeptSurvival;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.KeptReader;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.KeptCopies;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.World;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever has put records into a kept range, they outlast any one disk, and the whole cluster if it has a backup. */
class KeptRangesTest {
    private static final long MINUTE_MS = 60_000;

    private static void purge(UndoWorld world, long offset, long groupOffset) {
        world.source.groups.commit(GROUP, TOPIC, 0, groupOffset, -1);
        world.mirror.run(SYNCS_MS);
        world.log(0).trim(offset);
        world.mirror.await("the deletion", () -> world.mirror.log(TOPIC, 0).start() == offset);
    }

    /** Returns the records of partition 0 that only Kagami has afterwards. */
    private static Map<Long, SimpleRecord> keep(UndoWorld world, Cause cause) {
        Map<Long, SimpleRecord> before = world.onSource(0);
        long end = world.log(0).end;
        return switch (cause) {
            case PURGED, UNREAD_DELETED -> {
                // This offset is inside a batch.
                purge(world, end - 1, cause == Cause.PURGED ? end : 0);
                before.remove(end - 1);
                yield before;
            }
            case UNDONE -> {
                world.bucket.awaitPoint();
                long timeMs = world.bucket.awaitPoint().timeMs();
                world.mirror.run(3_000);
                world.write(0, 6);
                world.settle();
                Map<Long, SimpleRecord> later = world.onSource(0).tailMap(end, true);
                ok(world.undo(timeMs));
                yield later;
            }
            case DISCARDED -> {
                ok(world.mirror.operator.stop(TOPIC));
                world.applications.produce(TOPIC, 0);
                Map<Long, SimpleRecord> written = world.onKagami(0).tailMap(end, true);
                ok(world.mirror.operator.restore(TOPIC));
                yield written;
            }
            case TAIL -> {
                ok(world.mirror.operator.stop(TOPIC));
                for (boolean commit : List.of(true, false)) {
                    world.log(0).appendTransactional(900);
                    world.write(0, 2);
                    world.log(0).endTransaction(900, commit);
                }
                ok(world.mirror.operator.salvage(TOPIC));
                yield world.onSource(0).tailMap(end, true);
            }
            default -> {
                loseDuringCopyBack(world);
                yield before;
            }
        };
    }

    /** The topic is deleted, undone, and deleted again before any record has been mirrored back. */
    private static void loseDuringCopyBack(UndoWorld world) {
        undoWithoutCopyBack(world);
        world.deleteOnSource();
        world.mirror.run(SYNCS_MS);
    }

    private static void undoWithoutCopyBack(UndoWorld world) {
        world.deleteOnSource();
        world.mirror.run(SYNCS_MS);
        world.simulated.onImage(image -> {
            if (image.topics().get(TOPIC).partition(0).mirroring().copiesBack()
                    && world.source.topics.containsKey(TOPIC)) {
                world.source.logs(TOPIC).forEach(log -> {
                    log.hidden = log.understated.isEmpty() ? log.end : log.hidden;
                    log.understated.add(log.shown());
                });
            }
        });
        ok(world.undo());
        world.mirror.run(3_000);
    }

    private static Map<Long, SimpleRecord> on(UndoWorld world, Node node, Cause cause) {
        return new KeptSurvival(world.mirror, TOPIC, cause).on(node);
    }

    private static long listed(UndoWorld world, Cause cause) {
        return new KeptSurvival(world.mirror, TOPIC, cause).listed();
    }

    @ParameterizedTest
    @EnumSource(names = {"PURGED", "UNREAD_DELETED", "UNDONE", "DISCARDED", "TAIL", "HANDOVER"})
    @Tag("full")
    void theyOutlastEachDiskAndTheCluster(Cause cause) {
        UndoWorld.withBackup(3, world -> {
            world.mirrorTopic(Map.of());
            long other = cause == Cause.HANDOVER ? world.onSource(1).size() : 0;
            Map<Long, SimpleRecord> expected = new TreeMap<>(keep(world, cause));
            world.mirror.run(SYNCS_MS);

            new KeptSurvival(world.mirror, TOPIC, cause)
                    .assertOutlastEachDiskAndTheCluster(world.bucket, expected, other);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"PURGED", "UNREAD_DELETED", "HANDOVER"})
    @Tag("full")
    void anUndoReturnsThemAfterEachDiskWasLost(Cause cause) {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            keep(world, cause);
            world.simulated.nodes().forEach(node -> KeptSurvival.loseDisk(world.mirror, node));

            MirrorResponse undone = ok(world.undo());

            if (cause == Cause.HANDOVER) {
                assertThat(UndoWorld.value(undone, StatusCode.UNDO_RESTORES, "records"))
                        .isEqualTo(Integer.toString(
                                before.stream().mapToInt(Map::size).sum()));
            }

            assertThat(world.snapshot().records()).isEqualTo(before);
            world.source.logs(TOPIC).forEach(log -> log.hidden = 0);
            world.requireStandby();
            assertThat(world.simulated.kept().ranges()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aPurgeOfRecordsThatAreNotMirroredBackYetIsKept() {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of());
            Map<Long, SimpleRecord> before = world.onSource(0);
            undoWithoutCopyBack(world);
            long end = world.log(0).end;
            world.source.groups.commit(GROUP, TOPIC, 0, end, -1);
            world.mirror.run(SYNCS_MS);
            assertThat(world.mirror.log(TOPIC, 0).end()).isZero();

            world.source.logs(TOPIC).forEach(log -> log.hidden = 0);
            world.log(0).trim(end);
            world.log(0).trimEpochs();
            world.mirror.await("the deletion", () -> world.mirror.log(TOPIC, 0).start() == end);
            world.mirror.run(SYNCS_MS);

            assertThat(listed(world, Cause.PURGED)).isEqualTo(before.size());
            world.simulated
                    .nodes()
                    .forEach(node -> assertThat(on(world, node, Cause.PURGED)).isEqualTo(before));
        });
    }

    @Test
    void aCompactionOfRecordsThatAreNotMirroredBackYetFailsThePartitionAndAFailoverRestoresThem() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            IntStream.range(0, 3).forEach(value -> world.log(0).put(world.record("k0", "v")));
            world.log(0).appendTransactional(900);
            world.log(0).endTransaction(900, false);
            world.write(0, 2);
            world.settle();
            Map<Long, SimpleRecord> before = world.onSource(0);
            undoWithoutCopyBack(world);

            world.source.logs(TOPIC).forEach(log -> log.hidden = 0);
            world.source.configs.get(TOPIC).put("cleanup.policy", "compact");
            Cleaner.compact(world.log(0), 0);
            assertThat(world.onSource(0)).hasSizeLessThan(before.size());
            world.mirror.run(SYNCS_MS);

            assertThat(world.mirror.operator.status(TOPIC, 0).error().code())
                    .isEqualTo(StatusCode.HANDOVER_LOST.name());
            assertThat(listed(world, Cause.HANDOVER)).isEqualTo(before.size());
            assertThat(UndoWorld.refusal(world.undo())).containsExactly(StatusCode.HANDOVER_LOST);
            ok(world.mirror.operator.stop(TOPIC, Permit.FORCE));
            assertThat(world.onKagami(0)).isEqualTo(before);
        });
    }

    @Test
    void anUndoKeepsTheRecordsOfATopicThatIsRecreatedDuringItsPushAndStartsOver() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            world.deleteOnSource();
            SimpleRecord stray = world.keyless();

            ok(world.undoDespite(null, () -> world.mirror.topic(TOPIC).role().isPushed(), () -> {
                world.deleteOnSource();
                world.source.create(TOPIC, 1);
                world.log(0).put(stray);
            }));

            assertThat(world.snapshot().records()).isEqualTo(before);
            assertThat(readAll(world)).contains(stray);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void anUndoKeepsPurgedRecordsWhoseOffsetsTheSourceHasUsedAgain(boolean purgedAgain) {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            SourceLog log = world.log(0);
            long end = log.end;
            List<SimpleRecord> lost =
                    List.copyOf(world.onSource(0).tailMap(end - 2).values());
            purge(world, end, end);

            log.start = end - 4;
            log.truncate(end - 2);
            world.mirror.await("the failure", () -> world.mirror.state(TOPIC, 0).phase() == Phase.FAILED);
            ok(world.mirror.operator.recover(TOPIC, Permit.TRUNCATE_LOCAL));
            world.write(0, 6);
            world.settle();
            Map<Long, SimpleRecord> later = world.onSource(0);
            if (purgedAgain) {
                purge(world, log.end, log.end);
            }
            ok(world.undo());
            world.requireStandby();

            assertThat(world.onSource(0)).containsKey(0L).containsAllEntriesOf(later);
            assertThat(readAll(world)).containsAll(lost).hasSize(4);
            assertThat(world.keptCauses()).containsExactly("SOURCE_TRUNCATED");
        });
    }

    @Test
    void aTopicThatIsRecreatedDuringItsCopyBackReturnsWhole() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            undoWithoutCopyBack(world);
            world.deleteOnSource();
            world.source.create(TOPIC, 1);
            world.mirror.run(SYNCS_MS);

            ok(world.undo());

            assertThat(world.snapshot().records()).isEqualTo(before);
        });
    }

    @Test
    void anUndoCountsWhatAPurgeHasTakenFromACopyBack() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            undoWithoutCopyBack(world);
            world.source.logs(TOPIC).forEach(log -> {
                log.hidden = 0;
                log.trim(log.end);
                log.trimEpochs();
            });
            world.mirror.run(SYNCS_MS);
            assertThat(world.keptCauses()).contains("RETENTION_GAP", "HANDOVER");

            MirrorResponse undone = ok(world.undo());

            assertThat(UndoWorld.value(undone, StatusCode.UNDO_RESTORES, "records"))
                    .isEqualTo(
                            Integer.toString(before.stream().mapToInt(Map::size).sum()));
            assertThat(world.snapshot().records()).isEqualTo(before);
            world.source.logs(TOPIC).forEach(log -> log.hidden = 0);
            world.requireStandby();
            assertThat(world.simulated.kept().ranges()).isEmpty();
        });
    }

    @Test
    void anUndoEndsARangeWhoseRecordsHaveNotLeftTheLogYet() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            world.log(0).trim(world.log(0).end - 1);
            world.mirror.await(
                    "the range", () -> !world.simulated.kept().ranges().isEmpty());
            world.deleteOnSource();
            world.mirror.crash(false);
            Health.awaitRecovery(world.simulated);
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();

            ok(world.undo());

            assertThat(world.snapshot().records()).isEqualTo(before);
            world.requireStandby();
            assertThat(world.simulated.kept().ranges()).isEmpty();
            assertThat(world.mirror.operator.describe().losses()).allMatch(loss -> loss.unacknowledged() == 0);
        });
    }

    @Test
    void recordsThatAreNotMirroredBackYetAreListedWhileTheSourceIsDown() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            int records = world.onSource(0).size() + world.onSource(1).size();
            undoWithoutCopyBack(world);
            assertThat(world.keptCauses()).isEmpty();

            world.source.stopAll();

            assertThat(listed(world, Cause.HANDOVER)).isEqualTo(records);
            assertThat(UndoWorld.refusal(world.mirror.operator.accept(TOPIC)))
                    .containsExactly(StatusCode.ACCEPT_BLOCKED);
        });
    }

    @Test
    void anUndoIsRefusedUntilTheUpgradeIsComplete() {
        beforeUpgrade(3, (world, upgrade) -> {
            world.mirrorTopic(Map.of());
            world.deleteOnSource();
            world.mirror.run(SYNCS_MS);

            MirrorResponse refused = world.undo();

            assertThat(Errors.forCode(refused.errorCode())).isEqualTo(Errors.UNSUPPORTED_VERSION);
            assertThat(world.source.topics).doesNotContainKey(TOPIC);
            upgrade.run();
            world.mirror.run(SYNCS_MS);
            ok(world.undo());
        });
    }

    @Test
    void noListOfTopicsHasThemAndNoClientChangesThem() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            keep(world, Cause.PURGED);
            String hidden =
                    KeptLogs.topicOf(world.simulated.kept().ranges().getFirst().name());

            assertThat(world.mirror.operator.cli("topics", "list", "--json").out())
                    .contains(TOPIC)
                    .doesNotContain(hidden);
            assertThat(world.mirror
                            .operator
                            .cli("topics", "delete", hidden, "--yes")
                            .exitCode())
                    .isNotZero();
            assertThat(world.simulated.kept().ranges()).hasSize(1);
        });
    }

    @Test
    void anAcceptEndsOnlyWhatItsPreviewHasListed() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            long end = world.log(0).end;
            purge(world, end - 10, end);
            ListKeptRecordsResponse preview = world.mirror.operator.kept(TOPIC);
            purge(world, end - 4, end);
            assertThat(world.simulated.kept().ranges()).hasSize(1);

            ok(world.mirror.operator.accept(TOPIC, preview));

            world.mirror.run(3_000);
            assertThat(listed(world, Cause.PURGED)).isEqualTo(6);
            assertThat(on(world, world.simulated.node(1), Cause.PURGED)).hasSize(6);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"retention.ms", "retention.bytes"})
    @Tag("full")
    void constantPurgesLeaveFewRangesAndRaiseNoAlert(String limit) {
        UndoWorld.simulate(1, world -> {
            boolean byTime = limit.equals("retention.ms");
            world.mirrorTopic(Map.of(limit, byTime ? Long.toString(7 * MINUTE_MS) : "8000"));
            for (int second = 0; second < (byTime ? 900 : 400); second++) {
                world.write(0, 2);
                world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
                world.mirror.run(1_000);
                world.log(0).trim(world.mirror.log(TOPIC, 0).end());
                assertThat(world.simulated.kept().ranges()).hasSizeLessThan(byTime ? 11 : 16);
            }

            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .extracting(KeptItem::cause, KeptItem::expiry)
                    .containsExactly(tuple(Cause.PURGED, KeptItem.Expiry.SCHEDULED));
            assertThat(world.simulated.kept().ranges().getFirst().fromOffset()).isPositive();
            assertThat(world.mirror.ledger()).isEmpty();
        });
    }

    @Test
    void aFullDiskEndsOrdinaryPurgesOnly() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            purge(world, 10, 0);
            purge(world, 20, 20);
            assertThat(world.keptCauses()).containsExactly("UNREAD_DELETED", "PURGED");

            world.simulated.node(1).data().leaveFree(0);
            world.mirror.run(2 * MINUTE_MS);

            assertThat(world.keptCauses()).containsExactly("UNREAD_DELETED");
        });
    }

    @Test
    void eachReplicaLinksItsOwnSegmentsAndCopiesAtMostOne() {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of("segment.ms", "1000"));
            for (int segment = 0; segment < 5; segment++) {
                world.write(0, 4);
                world.mirror.run(2_000);
            }
            world.write(0, 4);
            world.settle();
            purge(world, world.log(0).end - 2, 0);

            for (Node node : world.simulated.nodes()) {
                List<Path> segments = NodeFiles.below(node, Node.DATA).stream()
                        .filter(file ->
                                OwnTopics.isKept(file.getParent().getFileName().toString())
                                        && file.toString().endsWith(".log"))
                        .toList();
                assertThat(segments).hasSizeGreaterThan(5);
                assertThat(segments)
                        .filteredOn(file -> NodeFiles.names(file) == 1)
                        .hasSize(1);
            }
        });
    }

    private static List<SimpleRecord> readAll(UndoWorld world) {
        KeptReader reader = new KeptReader(world.mirror.operator);
        return reader.rangesOf(TOPIC).stream()
                .flatMap(range -> reader.read(range).stream())
                .map(SimpleRecord::new)
                .toList();
    }

    private static PartitionImage logOfRange(UndoWorld world) {
        return KeptLogs.topic(
                        world.simulated.image(),
                        world.simulated.kept().ranges().getFirst().name())
                .orElseThrow()
                .partition(0);
    }

    @Test
    void otherRecordsAtTheSameOffsetsGetAnotherRange() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            Map<Long, SimpleRecord> first = keep(world, Cause.DISCARDED);
            world.settle();
            Map<Long, SimpleRecord> second = keep(world, Cause.DISCARDED);

            assertThat(second).containsOnlyKeys(first.keySet());
            assertThat(readAll(world)).hasSize(2).containsAll(first.values()).containsAll(second.values());
        });
    }

    @Test
    void aRangeGrowsOnlyWhenAllItsInSyncReplicasHaveTheRecords() {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of());
            purge(world, 10, world.log(0).end);
            Node follower = world.simulated.nodes().stream()
                    .filter(node -> node != world.mirror.leader(TOPIC, 0) && node != world.mirror.coordinator())
                    .findFirst()
                    .orElseThrow();

            follower.data().hang(DiskCall::changes);
            world.log(0).trim(20);
            world.mirror.await(
                    "the growth",
                    () -> world.simulated.kept().ranges().getLast().toOffset() == 20);

            assertThat(logOfRange(world).isr()).hasSize(2).doesNotContain(follower.id());
            follower.data().repair();
        });
    }

    @Test
    void aHandoversRangeEndsOnlyWhenTheReturnedRecordsAreFlushed() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            Map<Long, SimpleRecord> before = world.onSource(0);
            undoWithoutCopyBack(world);
            Node node = world.simulated.node(1);

            node.data().under(TOPIC + "-0").hang(call -> call == DiskCall.FORCE);
            world.log(0).hidden = 0;
            world.mirror.run(5_000);
            assertThat(world.onKagami(0)).isEqualTo(before);
            assertThat(on(world, node, Cause.HANDOVER)).isEqualTo(before);

            node.data().repair();
            world.mirror.await(
                    "the end of the range",
                    () -> on(world, node, Cause.HANDOVER).isEmpty());
        });
    }

    @Test
    void aRangeStopsOffloadingWithItsOrigin() {
        UndoWorld.withBackup(1, world -> {
            world.mirror.configs.put("topics.offload", TOPIC);
            world.mirrorTopic(Map.of());
            keep(world, Cause.UNREAD_DELETED);
            String name = world.simulated.kept().ranges().getFirst().name();
            Supplier<String> enabled = () -> KeptLogs.topic(world.simulated.image(), name)
                    .orElseThrow()
                    .configs()
                    .get("remote.storage.enable");
            assertThat(enabled.get()).isEqualTo("true");

            ok(world.mirror.operator.stop(TOPIC));
            world.applications.alterConfig(ConfigResource.Type.TOPIC, TOPIC, "remote.storage.enable", "false");
            world.mirror.run(SYNCS_MS);

            assertThat(enabled.get()).isEqualTo("false");
        });
    }

    @Test
    void aRangeFollowsAReassignmentOfItsOrigin() {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of());
            Map<Long, SimpleRecord> expected = keep(world, Cause.UNREAD_DELETED);

            for (List<Integer> replicas : List.of(List.of(1, 2), List.of(2, 3))) {
                world.applications.admin.reassign(new TopicPartition(TOPIC, 0), replicas);
                world.mirror.await(
                        "the move", () -> logOfRange(world).replicas().equals(replicas));
            }

            assertThat(on(world, world.simulated.node(3), Cause.UNREAD_DELETED)).isEqualTo(expected);
        });
    }

    @Test
    void theAcceptedPartOfARangeIsFreedAndTheRestIsCountedAgain() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of("segment.ms", "1000"));
            long accepted = world.log(0).end;
            world.log(0).appendTransactional(900);
            world.log(0).endTransaction(900, false);
            world.write(0, 6);
            world.settle();
            long end = world.log(0).end;
            List<SimpleRecord> rest =
                    List.copyOf(world.onSource(0).tailMap(accepted).values());
            purge(world, accepted, end);
            ListKeptRecordsResponse preview = world.mirror.operator.kept(TOPIC);
            purge(world, end, end);

            ok(world.mirror.operator.accept(TOPIC, preview));
            world.mirror.run(5_000);

            assertThat(listed(world, Cause.PURGED)).isEqualTo(rest.size());
            assertThat(readAll(world)).isEqualTo(rest);
            KeptCopies kept = world.simulated.kept();
            assertThat(kept.onNode(world.simulated.node(1), kept.ranges().getFirst())
                            .orElseThrow())
                    .allMatch(batch -> batch.baseOffset() >= accepted);
        });
    }

    /** The nodes behave as the previous release until they restart. */
    private static void beforeUpgrade(int nodes, BiConsumer<UndoWorld, Runnable> scenario) {
        World.run(Long.getLong("seed", 1), simulated -> {
            AtomicInteger version = new AtomicInteger(Feature.FORMAT_11.metadataVersion() - 1);
            simulated.scheduler().hooks().replaceVersions(current -> version.get());
            UndoWorld world = UndoWorld.create(simulated, nodes, false);
            scenario.accept(world, () -> {
                version.incrementAndGet();
                world.mirror.crash(false);
            });
        });
    }

    private static List<Path> files(UndoWorld world) {
        return world.simulated.nodes().stream()
                .flatMap(node -> NodeFiles.below(node, Node.DATA).stream())
                .filter(file -> file.toString().endsWith(".batches"))
                .toList();
    }

    @Test
    @Tag("full")
    void aFileOfAnUnfinishedUpgradeIsImportedAndReturnsByAnUndo() {
        importDespiteCrash(3, -1);
    }

    @Tag("full")
    @Test
    void aCrashAtAnyMomentOfTheImportLosesAndRepeatsNothing() {
        IntStream.range(0, 40).forEach(changes -> importDespiteCrash(1, changes));
    }

    /** @param changes the disk's changes before the power fails, or -1 */
    private static void importDespiteCrash(int nodes, int changes) {
        beforeUpgrade(nodes, (world, upgrade) -> {
            world.mirrorTopic(Map.of());
            var before = world.snapshot().records();
            purge(world, 10, 0);
            Map<Long, SimpleRecord> expected = new TreeMap<>(before.getFirst());
            keep(world, Cause.UNREAD_DELETED);
            expected.remove(world.log(0).end - 1);
            assertThat(files(world)).hasSize(2);
            assertThat(world.simulated.kept().ranges()).isEmpty();

            upgrade.run();
            Node first = world.simulated.node(1);
            if (changes >= 0) {
                world.mirror.run(4_900);
                first.machine().crashAt(changes, () -> world.mirror.kill(first, true));
                world.mirror.run(MINUTE_MS);
                world.mirror.restartAll();
            }
            world.mirror.await("the import", () -> files(world).isEmpty());
            Health.awaitRecovery(world.simulated);

            assertThat(listed(world, Cause.UNREAD_DELETED)).isEqualTo(expected.size());
            world.simulated
                    .nodes()
                    .forEach(node ->
                            assertThat(on(world, node, Cause.UNREAD_DELETED)).isEqualTo(expected));
            if (changes < 0) {
                ok(world.undo());
                assertThat(world.snapshot().records()).isEqualTo(before);
                assertThat(world.mirror.operator.describe().losses()).allMatch(loss -> loss.unacknowledged() == 0);
            }
        });
    }

    private static long bytes(UndoWorld world, long from, long to) {
        return world.log(0).history.subMap(from, to).values().stream()
                .mapToLong(batch -> batch.decode().sizeInBytes())
                .sum();
    }

    @Test
    void theSizeIsThatOfTheRangesOwnBatches() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            SourceLog log = world.log(0);
            long first = log.end;
            log.appendBatch(1, 5_000);
            IntStream.range(0, 9).forEach(number -> log.appendBatch(1, 10));
            log.appendTransactional(900);
            long last = log.end;
            log.appendBatch(1, 5_000);
            log.endTransaction(900, true);
            world.settle();
            long large = bytes(world, first, first + 1);
            long small = bytes(world, first + 1, first + 10);
            long rest = bytes(world, first + 1, last);
            purge(world, first, log.end);
            ok(world.mirror.operator.accept(TOPIC));

            purge(world, first + 1, log.end);
            var preview = world.mirror.operator.kept(TOPIC);
            assertThat(preview.items()).extracting(KeptItem::bytes).containsExactly(large);
            purge(world, first + 10, log.end);
            ok(world.mirror.operator.accept(TOPIC, preview));
            world.mirror.run(5_000);
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .as("after a part was accepted")
                    .extracting(KeptItem::bytes)
                    .containsExactly(small);
            purge(world, last, log.end);
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .as("with a later marker")
                    .extracting(KeptItem::bytes)
                    .containsExactly(rest);
        });
    }
}
