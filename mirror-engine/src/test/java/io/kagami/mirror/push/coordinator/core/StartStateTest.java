package io.kagami.mirror.push.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.push.coordinator.core.StartState.Outcome;
import io.kagami.mirror.push.coordinator.core.StartState.Plan;
import io.kagami.mirror.push.coordinator.core.StartState.Step;
import io.kagami.mirror.push.coordinator.core.StartState.Stored;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic has two partitions. The plan has seen the topic 1 on the target, and 0 stands for none. */
class StartStateTest {
    private static final long LATE_MS = StartState.RETRY_MS;
    private final Throwable timeout = new IllegalStateException("timed out");
    private static final StartState FIRST = StartState.begin(false, true, 0);

    private static Uuid id(int number) {
        return new Uuid(0, number);
    }

    private static StartState planned(int partitions, boolean recreates, boolean interrupted) {
        return FIRST.afterPlan(new Plan(id(Math.min(1, partitions)), partitions, 2, recreates, interrupted), false, 0);
    }

    private static Push push(String mirror, Stage stage, int targetId, Notice failure) {
        Push.Target target = new Push.Target(id(targetId), 7, 0, 0, null);
        return new Push(mirror, 1, 1, stage, false, target, List.of(PushProgress.NEW.failed(failure)));
    }

    @Test
    void aRecreationSalvagesAndSavesBeforeItDeletesAndRestoresBeforeItStores() {
        List<UnaryOperator<StartState>> results = List.of(
                state -> state.afterSalvage(0),
                state -> state.afterObservation(id(1), 2),
                StartState::afterSave,
                state -> state.afterChange(0),
                state -> state.afterObservation(id(2), 2),
                state -> state.afterConfigs(false, 0),
                state -> state.afterPlanAgain(false, 0),
                state -> state.afterRestore(0),
                state -> state.afterGroups(0),
                StartState::afterStore);
        StartState state = planned(2, true, false);
        List<Step> steps = new ArrayList<>();
        for (UnaryOperator<StartState> result : results) {
            steps.add(state.step());
            state = result.apply(state);
        }
        assertThat(steps)
                .containsExactly(
                        Step.SALVAGE,
                        Step.OBSERVE,
                        Step.SAVE,
                        Step.RECREATE,
                        Step.OBSERVE,
                        Step.CONFIGURE,
                        Step.PLAN_AGAIN,
                        Step.RESTORE_OFFSETS,
                        Step.READ_GROUPS,
                        Step.STORE);
        assertThat(state.outcome()).isEqualTo(Outcome.STARTED);
    }

    @ParameterizedTest
    @CsvSource({"false, false, PLAN", "false, true, PLAN", "true, false, END", "true, true, CHECK_RUNNING"})
    void onlyARecreateLooksAtARunningPush(boolean running, boolean mayRecreate, Step first) {
        assertThat(StartState.begin(running, mayRecreate, 0).step()).isEqualTo(first);
    }

    @ParameterizedTest
    @CsvSource({"1, , END", "1, PUSH_REJECTED, END", "1, PUSH_DIFFERS, PLAN", "2, , PLAN", "0, , PLAN"})
    void aRunningPushIsReplacedOnlyIfItNeedsAnotherTopic(int onTarget, String failure, Step next) {
        Push running = push("m", Stage.PUSHING, 1, failure == null ? null : new Notice(failure, Map.of()));
        assertThat(StartState.begin(true, true, 0)
                        .afterCheck(running, id(onTarget), 0)
                        .step())
                .isEqualTo(next);
    }

    @ParameterizedTest
    @CsvSource({
        "2, false, false, STORE",
        "2, false, true,  OBSERVE",
        "1, false, false, OBSERVE",
        "0, false, false, OBSERVE",
        "2, true,  false, SALVAGE"
    })
    void onlyATopicThatIsReadyIsNotPrepared(int partitions, boolean recreates, boolean interrupted, Step next) {
        assertThat(planned(partitions, recreates, interrupted).step()).isEqualTo(next);
    }

    @Test
    void aPushThatStillWritesIsPausedAndThePlanIsMadeAgain() {
        StartState pausing = FIRST.afterPlan(new Plan(id(1), 2, 2, true, false), true, 0);
        assertThat(pausing.step()).isEqualTo(Step.PAUSE);
        assertThat(pausing.afterPause(0).step()).isEqualTo(Step.PLAN);
    }

    @ParameterizedTest
    @CsvSource({
        // The planned partitions, recreates, interrupted, and the observed topic with its partitions.
        "2, true,  false, 1, 2, SAVE",
        "2, true,  true,  1, 2, RECREATE",
        "2, true,  false, 1, 3, END",
        "2, true,  false, 2, 2, CONFIGURE",
        "2, true,  false, 0, 0, CREATE",
        "0, false, false, 0, 0, CREATE",
        "0, false, false, 2, 1, CONFIGURE",
        "1, false, false, 1, 1, GROW",
        "1, false, false, 1, 2, PLAN_AGAIN",
        "2, false, true,  1, 2, CONFIGURE"
    })
    void onlyTheSalvagedTopicIsDeleted(
            int partitions, boolean recreates, boolean interrupted, int seenId, int seenPartitions, Step next) {
        assertThat(planned(partitions, recreates, interrupted)
                        .afterObservation(id(seenId), seenPartitions)
                        .step())
                .isEqualTo(next);
    }

    @Test
    void theOffsetsAreNotSavedAgainAfterADeletionWithAnUnknownOutcome() {
        StartState deleting = planned(2, true, false)
                .afterSalvage(0)
                .afterObservation(id(1), 2)
                .afterSave();
        StartState again = deleting.afterFailure(timeout, 1);
        assertThat(again.step()).isEqualTo(Step.OBSERVE);
        assertThat(again.afterObservation(id(1), 2).step()).isEqualTo(Step.RECREATE);
    }

    @Test
    void aTopicThatAnotherClientHasCreatedIsConfiguredAndGrown() {
        StartState configuring = planned(0, false, false).afterObservation(id(2), 1);
        assertThat(configuring.afterConfigs(true, 0).step()).isEqualTo(Step.OBSERVE);
        assertThat(configuring.afterConfigs(false, 0).step()).isEqualTo(Step.GROW);
        assertThat(configuring.afterConfigs(true, LATE_MS).outcome()).isEqualTo(Outcome.CONFIGS_NOT_SHOWN);
    }

    @Test
    void theSecondPlanCanRefuseAndNoOffsetsAreRestoredUnlessTheyWereSaved() {
        StartState planning = planned(1, false, false).afterObservation(id(1), 2);
        assertThat(planning.afterPlanAgain(true, 0).outcome()).isEqualTo(Outcome.PREPARED_TOPIC_REFUSED);
        assertThat(planning.afterPlanAgain(false, 0).step()).isEqualTo(Step.STORE);
    }

    @Test
    void thePreparationHasOneDeadlineAndItsPausesGrow() {
        StartState state = planned(0, false, false);
        List<Long> pauses = new ArrayList<>();
        for (int attempt = 0; attempt < 4; attempt++) {
            state = state.afterObservation(id(0), 0);
            assertThat(state.retry().pauseMs(50, 300)).isZero();
            state = state.afterChange(LATE_MS - 1);
            pauses.add(state.retry().pauseMs(50, 300));
        }
        assertThat(pauses).containsExactly(50L, 100L, 200L, 300L);
        assertThat(state.afterObservation(id(0), 0).afterChange(LATE_MS).outcome())
                .isEqualTo(Outcome.TOPIC_NOT_SHOWN);
    }

    @Test
    void aFailureIsRepeatedUnlessItIsFinalOrLate() {
        StartState storing = planned(1, false, false).afterPlanAgain(false, LATE_MS);
        assertThat(storing.afterFailure(timeout, 2 * LATE_MS - 1).step()).isEqualTo(Step.STORE);
        assertThat(storing.afterFailure(timeout, 2 * LATE_MS).failure()).isSameAs(timeout);
        assertThat(FIRST.afterFailure(new Halt(StatusCode.SUPERSEDED.of()), 0).outcome())
                .isEqualTo(Outcome.FAILED);
        assertThat(planned(2, true, false).afterFailure(timeout, 0).outcome()).isEqualTo(Outcome.FAILED);
    }

    @ParameterizedTest
    @CsvSource({
        "m,     PREPARING, 1, THIS_ONE",
        "m,     PUSHING,   2, REPLACEABLE",
        "m,     OFF,       1, REPLACEABLE",
        "other, OFF,       1, REPLACEABLE",
        "other, PUSHING,   1, OF_OTHER_MIRROR",
        "other, PUSHING,   2, OF_OTHER_MIRROR"
    })
    void aPushNeverReplacesThatOfAnotherMirrorOrItself(String mirror, Stage stage, int targetId, Stored expected) {
        assertThat(StartState.compare(
                        push("m", Stage.PREPARING, 1, null), Optional.of(push(mirror, stage, targetId, null))))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1, 2, 5, true", "2, 2, 5, false", "1, 3, 5, false", "1, 2, 6, false"})
    void aTopicThatWasRecreatedGrownOrRestoredHasChanged(int topicId, int partitions, long index, boolean unchanged) {
        assertThat(StartState.isUnchanged(local(1, 2, 5), local(topicId, partitions, index)))
                .isEqualTo(unchanged);
    }

    private static LocalTopic local(int topicId, int partitions, long index) {
        return new LocalTopic("t", id(topicId), partitions, TopicRole.Writable.LOCAL, id(0), index, -1, 0);
    }
}
