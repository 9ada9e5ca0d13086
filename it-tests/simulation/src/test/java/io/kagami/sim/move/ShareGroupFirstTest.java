package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.sim.source.Source;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** {@code --finish --groups} with a share group, whose start offset is one acknowledgement late. */
class ShareGroupFirstTest {
    private static final String TOPIC = "jobs";
    private static final String GROUP = "workers";
    private static final long END = 6;

    /** The group has acknowledged these offsets in one request. */
    private static void copied(MoveWorld world, long... processed) {
        world.old.shares.enable();
        world.next.shares.enable();
        world.old.create(TOPIC, 1);
        world.old.log(TOPIC, 0).appendBatch((int) END, 100);
        world.old
                .shares
                .state(GROUP, TOPIC, 0)
                .acknowledge(
                        LongStream.of(processed)
                                .boxed()
                                .collect(Collectors.toMap(offset -> offset, offset -> Delivery.ACKNOWLEDGED)),
                        0);
        world.copyAll();
    }

    private static void denyShareCoordinators(Source cluster) {
        cluster.intercept = (request, response) -> {
            if (request instanceof FindCoordinatorRequestData find && find.keyType() == ShareGroupCalls.SHARE_KEY) {
                FindCoordinatorResponseData found = (FindCoordinatorResponseData) response;
                short denial = Errors.CLUSTER_AUTHORIZATION_FAILED.code();
                found.coordinators().forEach(coordinator -> coordinator.setErrorCode(denial));
                return found.coordinators().isEmpty() ? found.setErrorCode(denial) : found;
            }
            return response;
        };
    }

    /** Returns the codes of the warnings. */
    private static List<String> move(MoveWorld world, Option... options) {
        return finished(world.moveGroup(GROUP, List.of(), options)).warnings().stream()
                .map(Finding::code)
                .toList();
    }

    private static List<Long> pending(MoveWorld world) {
        return LongStream.range(0, END)
                .filter(offset -> !world.next.shares.state(GROUP, TOPIC, 0).isDone(offset))
                .boxed()
                .toList();
    }

    @Test
    void itGetsOnlyWhatItHasNotProcessed() {
        simulate(world -> {
            copied(world, 0, 1, 3);

            assertThat(move(world)).isEmpty();

            assertThat(pending(world)).containsExactly(2L, 4L, 5L);
            finished(world.run(FINISH));
            assertThat(pending(world)).containsExactly(2L, 4L, 5L);
            assertThat(world.old.shares.fencingReads + world.next.shares.fencingReads)
                    .isZero();
        });
    }

    @Test
    void aTargetThatTakesNoAcknowledgementsStartsItAtItsFirstGap() {
        simulate(world -> {
            copied(world, 0, 1, 3);
            denyShareCoordinators(world.next);

            assertThat(move(world)).contains("SHARE_REPEATS");

            assertThat(pending(world)).containsExactly(2L, 3L, 4L, 5L);
            finished(world.run(FINISH));
        });
    }

    @Test
    void aSourceThatHidesThemStillShowsThatItHasProcessedAll() {
        simulate(world -> {
            copied(world, 0, 1, 2, 3, 4, 5);
            denyShareCoordinators(world.old);

            assertThat(move(world)).isEmpty();

            assertThat(pending(world)).isEmpty();
        });
    }

    @Test
    void otherwiseItSkipsNothingAndIsToldOfTheRepeats() {
        simulate(world -> {
            copied(world, 0, 1, 3);
            denyShareCoordinators(world.old);

            assertThat(move(world)).contains("SHARE_REPEATS");

            assertThat(pending(world)).hasSize((int) END);
        });
    }

    @Test
    void theLagOfAGroupWithAMemberProvesNothing() {
        simulate(world -> {
            copied(world, 0);
            denyShareCoordinators(world.old);
            world.old.shares.active.put(GROUP, TOPIC);
            world.old.shares.understatesLag = true;

            move(world, FORCE);

            assertThat(pending(world)).hasSize((int) END);
        });
    }
}
