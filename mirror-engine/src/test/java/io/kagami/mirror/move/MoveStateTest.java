package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.move.core.End;
import io.kagami.mirror.move.core.MoveState;
import io.kagami.mirror.move.core.MoveState.Copied;
import io.kagami.mirror.move.core.MoveState.Late;
import io.kagami.mirror.move.core.MoveState.Reply;
import io.kagami.mirror.move.core.MoveState.Step;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.move.Users;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MoveStateTest {
    private static final long TIMEOUT_MS = 1_000;
    private static final List<String> TOPICS = List.of("a", "b");
    private static final List<Finding> FAILURE = List.of(Code.ERROR.of("b", "why"));
    private static final Users GROUP = new Users(new TreeMap<>(), List.of("g"), new TreeMap<>(), new TreeMap<>());

    private static MoveState begin(Option... options) {
        return MoveState.begin(
                new MoveRequest(
                        null,
                        null,
                        null,
                        Selection.NONE,
                        List.of(),
                        Set.of(options),
                        new MoveRequest.Settings(TIMEOUT_MS, null, null, null)),
                0);
    }

    private static MoveState copying(Option... options) {
        return begin(options).afterPreparation(false, 0);
    }

    private static Copied copied(List<String> active, boolean caughtUp, List<Finding> failures, long advancedAtMs) {
        return new Copied(TOPICS, active, false, caughtUp, failures, List.of(), advancedAtMs, 0);
    }

    private static MoveState awaiting() {
        return copying(Option.FINISH).afterCopy(copied(TOPICS, true, List.of(), 0), false, 0);
    }

    private static List<String> errors(MoveState state) {
        assertThat(state.step()).isEqualTo(Step.GIVE_UP);
        return state.end().errors().stream().map(Finding::code).toList();
    }

    @Test
    void aCopyFailsOnlyIfItHasNotAdvancedForTheWholeTimeout() {
        Copied behind = copied(TOPICS, false, List.of(), 500);

        assertThat(copying().afterCopy(behind, false, 500 + TIMEOUT_MS).step()).isEqualTo(Step.COPY);
        assertThat(errors(copying().afterCopy(behind, false, 501 + TIMEOUT_MS))).containsExactly("NO_PROGRESS");
    }

    @Test
    void aFailedTopicLetsTheOthersCatchUpButNotFinish() {
        Copied caughtUp = copied(List.of("a"), true, FAILURE, 0);

        assertThat(copying(Option.FINISH)
                        .afterCopy(copied(List.of("a"), false, FAILURE, 0), false, 0)
                        .step())
                .isEqualTo(Step.COPY);
        assertThat(copying().afterCopy(caughtUp, true, 0).step()).isEqualTo(Step.AWAIT_OPERATOR);
        assertThat(errors(copying().afterCopy(caughtUp, false, 0))).containsExactly("ERROR");
        assertThat(errors(copying(Option.FINISH).afterCopy(caughtUp, true, 0))).containsExactly("ERROR");
        assertThat(errors(copying().afterCopy(copied(List.of(), true, FAILURE, 0), true, 0)))
                .containsExactly("ERROR");
    }

    @Test
    void onlyTheOperatorBeginsAFinish() {
        Copied caughtUp = copied(TOPICS, true, List.of(), 0);
        MoveState prompt = copying().afterCopy(caughtUp, true, 0);

        assertThat(prompt.afterOperator(Reply.NONE, GROUP, 0)
                        .afterCopy(caughtUp, true, 0)
                        .step())
                .isEqualTo(Step.AWAIT_OPERATOR);
        assertThat(prompt.afterOperator(Reply.FINISH, GROUP, 0)
                        .afterCopy(caughtUp, true, 0)
                        .step())
                .isEqualTo(Step.AWAIT_APPLICATIONS);
        assertThat(prompt.afterOperator(Reply.LEAVE, GROUP, 0).end())
                .isEqualTo(new End(State.CAUGHT_UP, TOPICS, GROUP, List.of()));
    }

    @Test
    void aHandoverNeedsNoUsersADrainAndAProof() {
        assertThat(awaiting()
                        .afterApplications(new MoveState.Applications(List.of(), GROUP, List.of(), true), 0)
                        .step())
                .isEqualTo(Step.COPY);
        assertThat(awaiting()
                        .afterApplications(new MoveState.Applications(List.of(), Users.NONE, List.of(), false), 0)
                        .step())
                .isEqualTo(Step.DRAIN);
        MoveState proving =
                awaiting().afterApplications(new MoveState.Applications(List.of(), Users.NONE, List.of(), true), 0);

        assertThat(proving.afterProof(false, List.of(), 0).step()).isEqualTo(Step.COPY);
        assertThat(proving.afterProof(true, FAILURE, 0).step()).isEqualTo(Step.COPY);
        assertThat(proving.afterProof(true, List.of(), 0).step()).isEqualTo(Step.HAND_OVER);
    }

    @Test
    void aFinishThatTimesOutNamesItsLastSetback() {
        MoveState repeated = awaiting().afterHandover(FAILURE, List.of(), 0);

        assertThat(repeated.step()).isEqualTo(Step.COPY);
        assertThat(errors(repeated.afterProof(false, List.of(), TIMEOUT_MS + 1)))
                .containsExactly("NO_PROGRESS", "ERROR");
        assertThat(errors(awaiting().afterHandover(FAILURE, FAILURE, 0))).containsExactly("ERROR");
    }

    @Test
    void lateRecordsWaitForTheirProducerUntilTheTimeout() {
        MoveState waiting = awaiting().afterSearch(new Late(true, List.of()), 0);
        MoveState reopening = waiting.afterSearch(new Late(true, List.of("b")), 0);

        assertThat(waiting.step()).isEqualTo(Step.COPY);
        assertThat(waiting.afterSearch(new Late(true, List.of()), TIMEOUT_MS + 1)
                        .step())
                .isEqualTo(Step.MOVE_GROUPS);
        assertThat(reopening.step()).isEqualTo(Step.REOPEN);
        assertThat(reopening.round().next()).containsExactly("b");
    }

    @Test
    void groupsAreConfirmedOnlyOnceTheyHaveStoppedAndHaveTheirOffsets() {
        MoveState awaiting = copying(Option.FINISH)
                .afterCopy(new Copied(List.of(), List.of(), true, true, List.of(), List.of(), 0, 0), false, 0);

        assertThat(awaiting.step()).isEqualTo(Step.AWAIT_APPLICATIONS);
        assertThat(awaiting.afterApplications(new MoveState.Applications(List.of(), Users.NONE, FAILURE, false), 0)
                        .step())
                .isEqualTo(Step.COPY);
        assertThat(awaiting.afterApplications(new MoveState.Applications(List.of(), Users.NONE, List.of(), false), 0)
                        .step())
                .isEqualTo(Step.FIND_LATE_RECORDS);
        assertThat(awaiting.afterGroups(false, 0).step()).isEqualTo(Step.COPY);
        assertThat(awaiting.afterGroups(true, 0).step()).isEqualTo(Step.CONFIRM);
    }

    @Test
    void followingEndsNeitherAtAFailureNorAtAnOutage() {
        MoveState following = copying(Option.FOLLOW);

        assertThat(following
                        .afterCopy(copied(List.of(), false, FAILURE, 0), false, 9 * TIMEOUT_MS)
                        .step())
                .isEqualTo(Step.WATCH);
        assertThat(following.afterOutage("down", 9 * TIMEOUT_MS).orElseThrow().step())
                .isEqualTo(Step.COPY);
    }

    @Test
    void theFirstCopyOfLateRecordsGetsATimeoutOfItsOwn() {
        var inUse = new MoveState.Applications(List.of(), GROUP, List.of(), true);
        MoveState reopened = awaiting().afterApplications(inUse, 0).afterReopening(TIMEOUT_MS);

        assertThat(reopened.afterApplications(inUse, 2 * TIMEOUT_MS).step()).isEqualTo(Step.COPY);
        assertThat(errors(reopened.afterReopening(2 * TIMEOUT_MS).afterApplications(inUse, 2 * TIMEOUT_MS + 1)))
                .containsExactly("SOURCE_IN_USE");
    }

    @Test
    void aLostBrokerRepeatsThePlanOnlyForAWhile() {
        MoveState planning = begin().afterIdentification(Optional.empty());

        assertThat(begin().afterLostBroker("down", 0)).isEmpty();
        assertThat(planning.afterLostBroker("down", 0).map(MoveState::step)).contains(Step.IDENTIFY);
        assertThat(planning.afterLostBroker("down", 30_000)).isEmpty();
        assertThat(copying().afterLostBroker("down", 0).map(MoveState::step)).contains(Step.COPY);
    }

    @Test
    void anOutageIsWaitedForOnlyInTheRounds() {
        assertThat(begin().afterOutage("down", 0)).isEmpty();
        MoveState retrying = copying().afterOutage("down", TIMEOUT_MS).orElseThrow();

        assertThat(retrying.step()).isEqualTo(Step.COPY);
        assertThat(retrying.afterOutage("down", TIMEOUT_MS + 1)
                        .orElseThrow()
                        .end()
                        .state())
                .isEqualTo(State.FAILED);
        assertThat(retrying.again(TIMEOUT_MS)
                        .afterOutage("down", TIMEOUT_MS + 1)
                        .orElseThrow()
                        .step())
                .isEqualTo(Step.COPY);
    }
}
