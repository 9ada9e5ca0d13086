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
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The undo of a DeleteRecords that the salvage files or the point cover only in part. */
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
    void aGroupThatThePointLacksSkipsNothingAndTheSalvageFileGoes() {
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
    void aSalvageFileWithBadRecordsIsKeptAndDoesNotReturnLater() {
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
            deleteRecords(world, 0);
            assertThat(refusal(world.undo())).containsExactly(StatusCode.UNDO_NOTHING);
        });
    }

    @Test
    void thePreviewNamesThePartitionsWithoutASalvageFile() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            world.source.groups.commit(GROUP, TOPIC, 1, world.log(1).end, -1);
            deleteRecords(world, 0);
            deleteRecords(world, 1);

            MirrorResponse preview = ok(world.undo(null, Permit.DRY_RUN));

            assertThat(value(preview, StatusCode.UNDO_UNSAVED, "partitions")).isEqualTo("1");
            assertThat(codes(preview)).doesNotContain(StatusCode.PUSH_ADVANCES);
        });
    }
}
