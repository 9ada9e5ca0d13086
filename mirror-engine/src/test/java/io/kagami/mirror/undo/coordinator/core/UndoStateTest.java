package io.kagami.mirror.undo.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.undo.coordinator.core.UndoState.Admission;
import io.kagami.mirror.undo.coordinator.core.UndoState.Outcome;
import io.kagami.mirror.undo.coordinator.core.UndoState.Step;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UndoStateTest {
    /** Each letter is a topic. */
    private static Set<String> topics(String letters) {
        return letters.chars().mapToObj(Character::toString).collect(Collectors.toSet());
    }

    @Test
    void onlyADryRunReviewsWhileAnEarlierStepIsRunning() {
        assertThat(UndoState.FIRST.afterLoad(true).step()).isEqualTo(Step.REVIEW);
        assertThat(UndoState.FIRST.afterLoad(false).step()).isEqualTo(Step.AWAIT_COMMANDS);
    }

    @ParameterizedTest
    @CsvSource({
        "ab, '', false, DIVIDE",
        "ab, a,  false, DIVIDE",
        "ab, ab, false, END",
        "'', '', false, END",
        "ab, '', true,  END",
        "ab, a,  true,  DIVIDE"
    })
    void theUnitsAreFormedOnlyIfTheyMatter(String selected, String refused, boolean dryRun, Step next) {
        assertThat(UndoState.FIRST
                        .afterReview(topics(selected), topics(refused), dryRun)
                        .step())
                .isEqualTo(next);
    }

    @ParameterizedTest
    @CsvSource({
        "false, ,         false, REVIEW",
        "false, ,         true,  EXPIRED",
        "true,  NONE,     true,  CONTINUE",
        "false, HANDOVER, true,  DONE",
        "false, RECOVER,  false, SUPERSEDED",
        "false, NONE,     false, SUPERSEDED"
    })
    void aResumedCommandBeginsNothingOnATopicThatHasMovedOn(
            boolean underWay, Trigger changedBy, boolean expired, Admission expected) {
        assertThat(UndoState.admission(underWay, Optional.ofNullable(changedBy), expired))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false", "5, 0, false", "5, 5, false", "5, 6, true", "0, 6, true"})
    void anUnfinishedUndoIsNotContinuedToAnotherTime(long plannedMs, long askedMs, boolean refused) {
        UndoPlan plan = new UndoPlan(
                Uuid.ONE_UUID,
                1,
                plannedMs == 0 ? "" : "point",
                plannedMs,
                false,
                Map.of(),
                List.of(),
                UndoPlan.Stage.PLANNED,
                SavedTarget.NONE);
        assertThat(UndoState.conflict(plan, askedMs).map(Notice::code))
                .isEqualTo(refused ? Optional.of(StatusCode.UNDO_IMPOSSIBLE.name()) : Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({
        // The refused topics, previewed, done, under way.
        "a,  true,  true,  false, REFUSED",
        "b,  true,  false, true,  TIED",
        "b,  false, true,  false, DONE",
        "'', true,  false, true,  PREVIEWED",
        "'', false, true,  false, DONE",
        "'', false, false, true,  UNFINISHED",
        "'', false, false, false, NOT_BEGUN"
    })
    void onlyAHandedOverTopicIsReportedAsUndone(
            String refused, boolean previewed, boolean done, boolean underWay, Outcome expected) {
        assertThat(UndoState.outcome("a", topics(refused), previewed, done, underWay))
                .isEqualTo(expected);
    }
}
