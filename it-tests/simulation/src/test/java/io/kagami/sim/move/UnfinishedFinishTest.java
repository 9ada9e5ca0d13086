package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.STATUS;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.offset;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.junit.jupiter.api.Test;

/** A finish has ended without a receipt during or after its handover, and the applications continue on the source. */
class UnfinishedFinishTest {
    private static final String TOPIC = "orders";

    private static void finishWith(MoveWorld world, Runnable atCommit) {
        world.create(TOPIC, 1);
        world.copyAll();
        world.faults = request -> {
            if (request instanceof OffsetCommitRequestData commit
                    && !commit.topics().isEmpty()) {
                world.faults = later -> WriteFault.NONE;
                world.simulated.scheduler().after(0, atCommit);
            }
            return WriteFault.NONE;
        };
        world.start(FINISH).await();
        assertThat(world.receiptTopics()).isEmpty();
    }

    /** Returns the source's log, which has grown since. */
    private static SourceLog handedOver(MoveWorld world) {
        finishWith(world, () -> world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1));
        SourceLog log = world.old.log(TOPIC, 0);
        world.old.produce(log);
        world.old.groups.commit(TOPIC, TOPIC, 0, log.end, -1);
        return log;
    }

    @Test
    void theNextProcessDoesNotCompleteTheHandover() {
        simulate(world -> {
            finishWith(world, world.machine::losePower);

            world.follow();
            world.simulated.sleep(50_000);

            assertThat(world.nextApis.configs(TOPIC)).containsEntry("retention.ms", "-1");
            world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);
            finished(world.run(FINISH));
        });
    }

    @Test
    void theCopyContinues() {
        simulate(world -> {
            SourceLog log = handedOver(world);

            world.follow();
            world.simulated.sleep(15_000);

            assertThat(world.next.log(TOPIC, 0).end).isEqualTo(log.end);
            finished(world.run(FINISH));
        });
    }

    @Test
    void aGroupMovesWithTheRecordsThatItHasRead() {
        simulate(world -> {
            SourceLog log = handedOver(world);

            finished(world.moveGroup(TOPIC, List.of()));

            assertThat(offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(log.end);
            assertThat(world.next.log(TOPIC, 0).end).isEqualTo(log.end);
        });
    }

    @Test
    void aCopyThatCannotContinueIsReportedAndTakesNoGroup() {
        simulate(world -> {
            SourceLog log = handedOver(world);
            world.old.produce(log);
            new Application(world, TOPIC, false).writeToNewCluster(0);

            assertThat(errors(world.start(Selection.NONE, List.of(TOPIC), 15_000, FINISH)
                            .await()
                            .orElseThrow()))
                    .containsExactly("SOURCE_CHANGED");
            world.follow();
            world.simulated.sleep(10_000);
            assertThat(errors(world.run(STATUS))).containsExactly("SOURCE_CHANGED");
        });
    }
}
