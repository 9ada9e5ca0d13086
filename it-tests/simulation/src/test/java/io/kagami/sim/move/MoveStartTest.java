package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.START_OVER;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.simulate;
import static io.kagami.sim.move.MoveWorld.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** {@code --start-position}. */
class MoveStartTest {
    private static final String TOPIC = "clicks";

    private static SourceLog create(MoveWorld world, String topic) {
        world.old.create(topic, 1);
        SourceLog log = world.old.log(topic, 0);
        IntStream.range(0, 3).forEach(each -> log.appendBatch(10, 10));
        return log;
    }

    @Test
    void itLeavesOutNeitherUnreadRecordsNorKeysNorALaterTopic() {
        simulate(world -> {
            create(world, TOPIC);
            create(world, "read");
            world.old.groups.commit("slow", "read", 0, 15, -1);
            world.old.groups.commit("fast", "read", 0, 30, -1);
            world.create("table", 1);
            world.old.groups.committed.remove("table");
            world.old.configs.get("table").put("cleanup.policy", "compact");
            world.startPosition = "latest";
            world.copyAll();
            create(world, "later");
            world.old.log(TOPIC, 0).appendBatch(10, 10);

            assertThat(warnings(finished(world.run(FINISH)))).contains("START_POSITION");

            assertThat(world.next.log(TOPIC, 0).start).isEqualTo(30);
            assertThat(world.next.log(TOPIC, 0).end).isEqualTo(40);
            assertThat(world.next.log("read", 0).start).isBetween(10L, 15L);
            assertThat(world.next.log("table", 0).start).isZero();
            assertThat(world.next.log("later", 0).start).isZero();
        });
    }

    @Test
    void aTimeSelectsTheFirstRecordFromThenOn() {
        simulate(world -> {
            world.old.create(TOPIC, 1);
            long nowMs = world.old.env.wallMs();
            LongStream.of(3_000, 2_000, 1_000)
                    .forEach(ageMs -> world.old.log(TOPIC, 0).appendAt(nowMs - ageMs));
            world.startPosition = Long.toString(nowMs - 2_500);

            finished(world.run(List.of(TOPIC), YES, FINISH));

            assertThat(world.next.log(TOPIC, 0).start).isEqualTo(1);
        });
    }

    @Test
    void aGroupThatWasRewoundBelowItDoesNotMove() {
        simulate(world -> {
            create(world, TOPIC);
            world.startPosition = "latest";
            world.copyAll();
            world.old.groups.commit("replay", TOPIC, 0, 29, -1);

            assertThat(errors(world.moveGroup("replay", List.of()))).containsExactly("START_POSITION");
            assertThat(errors(world.run(FINISH))).containsExactly("START_POSITION");
            world.old.groups.commit("replay", TOPIC, 0, 30, -1);
            finished(world.run(FINISH));
        });
    }

    @Test
    void neitherADeclinedPlanNorAStartOverKeepsIt() {
        simulate(world -> {
            create(world, TOPIC);
            create(world, "declined");
            world.startPosition = "latest";
            world.run(List.of(TOPIC), YES);
            MoveWorld.Command asking = world.start(new Selection(List.of("all"), List.of()), MoveWorld.TIMEOUT_MS);
            asking.onQuestion = question -> {
                throw new Refused("no");
            };
            asking.await();

            world.startPosition = null;
            world.copyAll();
            world.run(List.of(TOPIC), START_OVER, YES);

            assertThat(warnings(finished(world.run(FINISH)))).doesNotContain("START_POSITION");
            assertThat(world.next.log(TOPIC, 0).start).isZero();
        });
    }
}
