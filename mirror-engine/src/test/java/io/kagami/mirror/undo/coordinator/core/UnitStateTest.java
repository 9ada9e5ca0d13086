package io.kagami.mirror.undo.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.undo.coordinator.core.UnitState.Obstacle;
import io.kagami.mirror.undo.coordinator.core.UnitState.Step;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class UnitStateTest {
    private final Throwable failure = new IllegalStateException("the push has failed");

    private static UnitState at(Step step) {
        return new UnitState(step, 1, Map.of(), false, null);
    }

    private static UnitState pass(UnitState state) {
        return switch (state.step()) {
            case REVIEW -> state.afterReview(true);
            case AWAIT_STOP -> state.afterStop(false);
            default -> state.next();
        };
    }

    @Test
    void withoutObstaclesTheStepsRunInTheirOrder() {
        assertThat(Stream.iterate(UnitState.FIRST, state -> state.step() != Step.END, UnitStateTest::pass)
                        .map(UnitState::step))
                .containsExactlyElementsOf(
                        EnumSet.complementOf(EnumSet.of(Step.GIVE_UP, Step.CHECK_RESTART, Step.END)));
        assertThat(at(Step.HAND_OVER).next().failure()).isNull();
        assertThat(at(Step.REVIEW).afterReview(false).step()).isEqualTo(Step.STORE_PLANS);
    }

    @Test
    void anAbandonedRewriteEndsTheUndoBeforeTheSourceIsChanged() {
        UnitState givingUp = at(Step.AWAIT_STOP).afterStop(true);
        assertThat(givingUp.step()).isEqualTo(Step.GIVE_UP);
        assertThat(givingUp.afterGivingUp().step()).isEqualTo(Step.END);
        assertThat(givingUp.afterGivingUp().failure())
                .isInstanceOfSatisfying(
                        Halt.class, halt -> assertThat(halt.notice()).isEqualTo(StatusCode.UNDO_GIVEN_UP.of()));
    }

    @ParameterizedTest
    @CsvSource({" , , 70", "5, 5, 70", "5, 4, 200"})
    void aWaitIncludesThatOfAnEarlierCoordinatorAndOnlyProgressRestartsIt(Long before, Long after, long sinceMs) {
        UnitState waiting = at(Step.AWAIT_PUSH)
                .afterObstacle(new Obstacle("one reason", before), 30, 100)
                .afterObstacle(new Obstacle("another", after), 0, 200);
        assertThat(waiting).extracting(UnitState::step, UnitState::pauses).containsExactly(Step.AWAIT_PUSH, true);
        assertThat(waiting.waiting().orElseThrow().sinceMs()).isEqualTo(sinceMs);
        assertThat(waiting.next().waits()).isEmpty();
    }

    @Test
    void aRefusedPushAppendsAgainAndKeepsItsOwnTimeout() {
        UnitState refused = at(Step.PUSH).afterObstacle(Obstacle.of("writers"), 0, 100);
        assertThat(refused.step()).isEqualTo(Step.AWAIT_SOURCE);
        assertThat(refused.waiting()).isEmpty();
        UnitState again =
                refused.afterObstacle(Obstacle.of("writers"), 0, 200).next().next();
        assertThat(again.step()).isEqualTo(Step.PUSH);
        assertThat(again.waiting().orElseThrow().sinceMs()).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "END")
    void onlyADivergedPushStartsOver(Step step) {
        boolean writes = EnumSet.range(Step.RESUME_PUSHES, Step.HAND_OVER).contains(step);
        assertThat(at(step).afterFailure(failure, true).step()).isEqualTo(writes ? Step.CHECK_RESTART : Step.END);
        assertThat(at(step).afterFailure(failure, false))
                .extracting(UnitState::step, UnitState::failure)
                .containsExactly(Step.END, failure);
    }

    @Test
    void theThirdAttemptIsTheLast() {
        List<Step> steps = new ArrayList<>();
        UnitState state = at(Step.AWAIT_PUSH);
        for (int attempt = 0; attempt < 3; attempt++) {
            state = state.afterFailure(failure, true).afterRestartCheck();
            steps.add(state.step());
        }
        assertThat(steps).containsExactly(Step.RESUME_PUSHES, Step.RESUME_PUSHES, Step.END);
        assertThat(state.failure()).isSameAs(failure);
    }
}
