package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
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
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The undo of a DeleteRecords that the kept ranges or the point cover only in part. */
class UndoDeleteRecordsTest {
    private static long point(UndoWorld world) {
        world.mirror.run(SYNCS_MS);
        world.bucket.awaitPoint();
        long timeMs = world.bucket.awaitPoint().timeMs();
        world.mirror.run(3_000);
        return timeMs;
    }

    private static void deleteRecords(UndoWorld world, int partition) {
        long end = world.log(partition).end;
        world.log(partition).trim(end);
        world.mirror.await(
                "the deletion", () -> world.mirror.log(TOPIC, partition).start() == end);
        world.mirror.run(SYNCS_MS);
    }

    @Test
    void aGroupThatThePointLacksSkipsNothingAndTheRangeGoes() {
        UndoWorld.withBackup(1, world -> {
            world.source.create(TOPIC, 1);
            world.write(0, 20);
            world.mirror.startMirror();
            long timeMs = point(world);
            world.source.groups.commit(GROUP, TOPIC, 0, 4, -1);
            Snapshot before = world.snapshot();
            deleteRecords(world, 0);
            assertThat(world.keptCauses()).hasSize(1);

            ok(world.undo(timeMs));

            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(world.keptCauses()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aRangeWithBadRecordsIsKeptAndDoesNotReturnLater() {
        UndoWorld.withBackup(1, world -> {
            world.mirrorTopic(Map.of());
            long timeMs = point(world);
            world.write(0, 10);
            world.settle();
            deleteRecords(world, 0);

            ok(world.undo(timeMs));

            world.requireStandby();
            assertThat(world.mirror.operator.kept(TOPIC).items()).isNotEmpty().noneMatch(KeptItem::undoable);
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            Snapshot before = world.snapshot();
            deleteRecords(world, 0);

            ok(world.undo());
            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(world.keptCauses()).containsExactly("UNDONE");
        });
    }

    @ParameterizedTest
    @CsvSource({"delete,0,0,false", "delete,1,0,true", "compact,0,0,false", "compact,0,3,true", "delete,0,3,false"})
    void aTopicThatGetsEmptyRecordsNeedsItsConsumersStopped(String policy, int start, int gap, boolean named) {
        UndoWorld.simulate(1, world -> {
            world.target.cleaners.enable(true);
            world.source.create(TOPIC, 1);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("cleanup.policy", policy)));
            world.log(0).appendCompacted(start, 0, 0);
            world.log(0).trim(start);
            world.write(0, 2);
            world.log(0).appendCompacted(gap, 0, 0);
            world.write(0, 2);
            world.mirror.startMirror();
            world.mirror.run(SYNCS_MS);
            world.source.delete(TOPIC);
            world.mirror.run(SYNCS_MS);

            world.vouched.clear();
            assertThat(codes(ok(world.undo(null, Permit.DRY_RUN))).contains(StatusCode.UNDO_PLACEHOLDERS))
                    .isEqualTo(named);
            if (named) {
                assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_PLACEHOLDERS);
                assertThat(world.source.topics).doesNotContainKey(TOPIC);
                world.vouched.add(Permit.CONSUMERS_STOPPED);
            }
            assertThat(codes(ok(world.undo()))).contains(StatusCode.UNDONE);
        });
    }

    /** Kafka dates such records by its files, so its retention of a week does not explain their loss. */
    @ParameterizedTest
    @CsvSource({"0,true", "2,true", "0,false"})
    @Tag("full")
    void recordsWithoutATimestampAreNotTakenForExpired(int oldRecords, boolean byRetention) {
        UndoWorld.simulate(1, world -> {
            world.source.create(TOPIC, 1);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "604800000")));
            for (int record = 0; record < 5; record++) {
                world.log(0)
                        .putReplicated(MemoryRecords.withRecords(
                                Compression.NONE, new SimpleRecord(record < oldRecords ? 1 : -1, null, new byte[1])));
            }
            world.source.groups.commit(GROUP, TOPIC, 0, 0, -1);
            world.mirror.startMirror();
            world.mirror.run(SYNCS_MS);
            if (byRetention) {
                world.source.configs.get(TOPIC).put("retention.ms", "1");
            }
            world.log(0).trim(5);
            world.mirror.run(2 * SYNCS_MS);

            ok(world.undo());

            assertThat(world.onSource(0)).containsKeys(2L, 3L, 4L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gapsBecomeMarkersOnlyIfTheOperatorAcceptsThat(boolean hiddenCleaner) {
        UndoWorld.simulate(1, world -> {
            if (hiddenCleaner) {
                world.target.deny(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS);
            }
            world.target.cleaners.enable(false);
            world.source.create(TOPIC, 1);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("cleanup.policy", "compact")));
            world.write(0, 2);
            world.log(0).appendCompacted(3, 0, 0);
            world.write(0, 2);
            world.mirror.startMirror();
            world.mirror.run(SYNCS_MS);
            world.source.delete(TOPIC);
            world.mirror.run(SYNCS_MS);
            world.vouched.clear();

            assertThat(refusal(world.undo())).containsExactly(StatusCode.PUSH_NEEDS_CLEANER);
            assertThat(codes(ok(world.undo(null, Permit.ACCEPT_MARKERS)))).contains(StatusCode.UNDONE);
        });
    }

    @Test
    void aPurgeThatHasOvertakenTheMirrorReturnsWhatWasCopied() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            var copied = world.onSource(0);
            world.source.groups.committed.clear();
            world.mirror.run(SYNCS_MS);
            ok(world.mirror.operator.pause(TOPIC));
            world.write(0, 4);
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.log(0).trim(world.log(0).end);
            world.write(0, 2);
            var later = world.onSource(0);
            ok(world.mirror.operator.resume(TOPIC));
            world.settle();
            assertThat(world.mirror.operator.kept(TOPIC).items())
                    .singleElement()
                    .matches(item -> item.cause() == KeptItem.Cause.BEFORE_GAP && item.undoable());

            ok(world.undo());

            assertThat(world.onSource(0))
                    .containsAllEntriesOf(copied)
                    .containsAllEntriesOf(later)
                    .hasSize(copied.size() + later.size());
            world.requireStandby();
            assertThat(world.simulated.kept().ranges()).isEmpty();
        });
    }

    @Test
    void thePreviewNamesThePartitionsWhosePurgeWasAccepted() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            world.source.groups.commit(GROUP, TOPIC, 1, world.log(1).end, -1);
            deleteRecords(world, 1);
            ok(world.mirror.operator.accept(TOPIC));
            deleteRecords(world, 0);

            MirrorResponse preview = ok(world.undo(null, Permit.DRY_RUN));

            assertThat(value(preview, StatusCode.UNDO_UNSAVED, "partitions")).isEqualTo("1");
            assertThat(codes(preview)).doesNotContain(StatusCode.PUSH_ADVANCES);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPurgeOfReadRecordsReturnsOnlyIfItsTopicIsNamed(boolean named) {
        UndoWorld.simulate(3, world -> {
            world.mirrorTopic(Map.of());
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.mirror.run(SYNCS_MS);
            Snapshot before = world.snapshot();
            deleteRecords(world, 0);
            assertThat(world.keptCauses()).containsExactly("PURGED");
            assertThat(world.mirror.ledger()).isEmpty();

            MirrorResponse response = world.mirror.operator.command(
                    PrivateApi.UNDO_MIRROR_TOPICS, world.request(named ? TOPIC : "all", null));

            assertThat(Operator.errorOf(response) == 0).isEqualTo(named);
            assertThat(world.snapshot().equals(before)).isEqualTo(named);
            assertThat(world.keptCauses().isEmpty()).isEqualTo(named);
        });
    }
}
