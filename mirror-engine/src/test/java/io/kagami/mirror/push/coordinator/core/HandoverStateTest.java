package io.kagami.mirror.push.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.core.HandoverState.Step;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandoverStateTest {
    private static final long TIMEOUT_MS = 60_000;
    private static final long INDEX = 7;
    private static final Notice LAG = StatusCode.HANDOVER_LAG.of("offsets", 1);
    private static final Notice MEMBERS = StatusCode.HANDOVER_ACTIVE_GROUPS.of("groups", "g");

    private HandoverState state = HandoverState.begin(topics(Stage.PUSHING), Optional.empty(), TIMEOUT_MS, 0);

    private static List<PushedTopic> topics(Stage stage) {
        return topics(stage, false);
    }

    private static List<PushedTopic> topics(Stage stage, boolean paused) {
        return List.of(new PushedTopic(
                "t",
                Uuid.ONE_UUID,
                new Push("m", 1, INDEX, stage, paused, Push.unstarted("m").target(), List.of())));
    }

    private static List<PushStatus> statuses(long pushed, long compared, long finalAtIndex) {
        MirrorPartitionDescription description = new MirrorPartitionDescription(
                0, PushState.PUSHING.name(), 0, pushed, 0, pushed, 0, 0, 0, 0, 0, 0, null, null, null, List.of());
        return List.of(new PushStatus(Statuses.id("t"), description, compared, 0, finalAtIndex));
    }

    private void observe(Stage stage, List<PushStatus> statuses, long atMs, Step expected) {
        state = state.afterObservation(topics(stage), statuses, LAG, atMs);
        assertThat(state.step()).isEqualTo(expected);
    }

    private Optional<HandoverState> interruption(List<PushedTopic> topics, long atMs) {
        return state.interruption(topics, TIMEOUT_MS, atMs);
    }

    @Test
    void aHandoverPassesEachStoredStage() {
        observe(Stage.PUSHING, statuses(10, 10, -1), 0, Step.CLOSE);
        state = state.afterChange();
        observe(Stage.CLOSED, statuses(12, 12, INDEX), 0, Step.COMMIT);
        state = state.afterCommit(List.of());
        assertThat(state.step()).isEqualTo(Step.SEAL);
        state = state.afterChange();
        observe(Stage.RESTORING, List.of(), 0, Step.RESTORE);
        assertThat(state.afterRestore().step()).isEqualTo(Step.DECIDE);
        observe(Stage.HANDED_OVER, List.of(), 0, Step.FINISH);
        assertThat(state.afterFinishing(0, 0))
                .extracting(HandoverState::step, HandoverState::causes)
                .containsExactly(Step.END, List.of());
    }

    @Test
    void theTopicsCloseAtTheEndThatTheyFirstHadAndProgressExtendsTheTimeout() {
        observe(Stage.PUSHING, statuses(10, 0, -1), 0, Step.OBSERVE);
        observe(Stage.PUSHING, statuses(20, 5, -1), 50_000, Step.OBSERVE);
        observe(Stage.PUSHING, statuses(30, 5, -1), 100_000, Step.OBSERVE);
        assertThat(interruption(topics(Stage.PUSHING), 109_999)).isEmpty();
        assertThat(interruption(topics(Stage.PUSHING), 110_000).orElseThrow().causes())
                .containsExactly(StatusCode.NOT_HANDED_OVER.of("seconds", 60), LAG);
        assertThat(state.closing()).isFalse();
        observe(Stage.PUSHING, statuses(40, 10, -1), 100_000, Step.CLOSE);
        assertThat(state.closing()).isTrue();
    }

    @Test
    void aLogThatWasFinalForAnEarlierHandoverIsNotComplete() {
        observe(Stage.CLOSED, statuses(10, 10, INDEX - 1), 0, Step.OBSERVE);
        assertThat(state.waitingFor()).isEqualTo(LAG);
    }

    @Test
    void groupsWithMembersDelayTheSeal() {
        observe(Stage.CLOSED, statuses(10, 10, INDEX), 0, Step.COMMIT);
        assertThat(state.afterCommit(List.of(MEMBERS)))
                .extracting(HandoverState::step, HandoverState::waitingFor)
                .containsExactly(Step.OBSERVE, MEMBERS);
    }

    @Test
    void aSuccessorCommitsTheGroupsAgain() {
        state = HandoverState.begin(topics(Stage.RESTORING), Optional.empty(), TIMEOUT_MS, 0);
        assertThat(state.closing()).isTrue();
        observe(Stage.RESTORING, List.of(), 0, Step.COMMIT);
        state = state.afterCommit(List.of());
        observe(Stage.RESTORING, List.of(), 0, Step.RESTORE);
    }

    @Test
    void aPauseRevertsUntilTheRevertIsStored() {
        state = interruption(topics(Stage.PREPARING, true), 0).orElseThrow().afterFailure("no quorum");
        assertThat(state.step()).isEqualTo(Step.REVERT);
        assertThat(interruption(topics(Stage.PREPARING, true), Long.MAX_VALUE)).isEmpty();
        assertThat(state.afterRevert(false, 0).causes())
                .containsExactly(StatusCode.HANDOVER_CANCELLED.of(), StatusCode.TOPIC_PAUSED.of());
    }

    @Test
    void aStoredDecisionStandsAgainstTheTimeoutAndARevert() {
        assertThat(interruption(topics(Stage.HANDED_OVER), TIMEOUT_MS).orElseThrow())
                .extracting(HandoverState::step, HandoverState::causes)
                .containsExactly(Step.FINISH, List.of());
        assertThat(state.cancel(MEMBERS).afterRevert(true, 0).causes()).isEmpty();
    }

    @Test
    void theCommandWaitsForAsLongAsTopicsKeepFinishing() {
        observe(Stage.HANDED_OVER, List.of(), 0, Step.FINISH);
        state = state.afterFinishing(2, 0).afterFinishing(1, 59_000).afterFinishing(1, 118_000);
        assertThat(state.step()).isEqualTo(Step.FINISH);
        assertThat(state.afterFinishing(1, 119_000).step()).isEqualTo(Step.END);
    }

    @ParameterizedTest
    @CsvSource({
        "9, false, false",
        "9, true, false",
        "10, false, true",
        "10, true, true",
        "11, false, false",
        "11, true, true"
    })
    void theTargetMayGrowAfterTheDecisionButNeverShrink(long end, boolean decided, boolean intact) {
        assertThat(HandoverState.isIntact(10, end, decided)).isEqualTo(intact);
    }

    @Test
    void theRefusalOfAnotherTopicRevertsTheHandover() {
        assertThat(HandoverState.begin(topics(Stage.CLOSED), Optional.of(MEMBERS), TIMEOUT_MS, 0))
                .extracting(HandoverState::step, HandoverState::causes)
                .containsExactly(Step.REVERT, List.of(MEMBERS));
    }

    @Test
    void aFailedPartitionCancelsTheHandover() {
        Push push = topics(Stage.PUSHING).get(0).push().with(List.of(new PushProgress(null, null, 0, 0, 0, 1, LAG)));
        assertThat(interruption(List.of(new PushedTopic("t", Uuid.ONE_UUID, push)), 0)
                        .orElseThrow()
                        .causes())
                .containsExactly(StatusCode.HANDOVER_CANCELLED.of(), LAG.with(Notice.SUBJECTS, "partition 0 of t"));
    }

    @Test
    void aPartitionThatIsNotPushingKeepsTheTopicsOpenUntilTheTimeout() {
        MirrorPartitionDescription preparing = new MirrorPartitionDescription(
                0, PushState.PREPARING.name(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, null, null, null, List.of());
        observe(Stage.PUSHING, List.of(new PushStatus(Statuses.id("t"), preparing, 0, 0, -1)), 1_000, Step.OBSERVE);
        assertThat(interruption(topics(Stage.PUSHING), TIMEOUT_MS - 1)).isEmpty();
        assertThat(interruption(topics(Stage.PUSHING), TIMEOUT_MS)).isPresent();
    }

    @Test
    void aFailedStepBeforeARevertReturnsToTheObservation() {
        observe(Stage.PUSHING, statuses(10, 10, -1), 0, Step.CLOSE);
        assertThat(state.afterFailure("no quorum"))
                .extracting(HandoverState::step, HandoverState::waitingFor)
                .containsExactly(Step.OBSERVE, StatusCode.HANDOVER_RETRYING.of("reason", "no quorum"));
    }

    @Test
    void nothingInterruptsAHandoverThatIsFinishingOrHasEnded() {
        assertThat(interruption(topics(Stage.PUSHING, true), 0)).isPresent();
        observe(Stage.HANDED_OVER, List.of(), 0, Step.FINISH);
        assertThat(interruption(topics(Stage.PUSHING, true), 0)).isEmpty();
        state = state.afterFinishing(0, 0);
        assertThat(interruption(topics(Stage.PUSHING, true), 0)).isEmpty();
    }
}
