package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** The target's consumers get no error at a gap, so a push must not make one of records that a disk has lost. */
class PushOverLossTest {
    @Test
    void aPushWaitsAtALossUntilItIsAcknowledged() {
        PushWorld.simulate(world -> {
            world.createLocalTopic(0);
            for (int batch = 0; batch < 5; batch++) {
                world.writer.produce(0);
            }
            world.writer.produce(1);
            world.mirror.auditor.waive(Invariant.NO_UNASKED_TRUNCATION);
            Located lost = NodeFiles.batches(world.simulated.node(1), new TopicPartition(TOPIC, 0))
                    .get(2);
            Decay.flip(lost.file(), lost.endPosition() - 2, 0);
            assertThat(world.operator.cli("storage", "scrub").exitCode()).isOne();

            ok(world.operator.push(TOPIC));
            world.mirror.run(60_000);
            assertThat(world.log(0).end).isEqualTo(lost.batch().baseOffset());
            assertThat(world.status(0).notes()).anyMatch(note -> note.is(StatusCode.DAMAGE_LOST));
            assertThat(world.status(1).lag()).isZero();
            assertThat(Operator.errorOf(world.operator.handOver(TOPIC, 10_000))).isNotZero();
            assertThat(world.awaitHandover()).isFalse();

            assertThat(world.operator
                            .cli("ledger", "--topics", TOPIC, "--damaged", "--acknowledge")
                            .exitCode())
                    .isZero();
            long end = world.mirror.log(TOPIC, 0).end();
            world.mirror.await("the records after the loss", () -> world.log(0).end == end);
            assertThat(world.status(0).notes()).noneMatch(note -> note.is(StatusCode.DAMAGE_LOST));
        });
    }
}
