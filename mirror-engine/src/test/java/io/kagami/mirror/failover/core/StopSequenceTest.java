package io.kagami.mirror.failover.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.failover.core.StopSequence.At;
import io.kagami.mirror.failover.core.StopSequence.Step;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Every step with every event, and what a run finds of an earlier one. */
class StopSequenceTest {
    private static final At MIRRORED = new At(100, 100, 7, 17);
    private static final LastPosition POSITION = new LastPosition(5, "m", 7, 100, 1_000);

    /** The one event that each step waits for. */
    private static final Map<Step, UnaryOperator<StopSequence>> EVENTS = new EnumMap<>(Map.of(
            Step.CLOSE, StopSequence::closed,
            Step.FORCE, s -> s.forced(MIRRORED),
            Step.POSITION, s -> s.positionStored(POSITION),
            Step.EPOCH, s -> s.epochRaised(new At(100, 100, 7, 18)),
            Step.ABORT, StopSequence::aborted,
            Step.RESET, s -> s.reset(new At(104, 104, 18, 18), 42),
            Step.PRODUCER_IDS, StopSequence::idsPassed));

    private static StopSequence at(Step step) {
        StopSequence s = StopSequence.begin(5);
        while (s.step() != step) {
            s = EVENTS.get(s.step()).apply(s);
        }
        return s;
    }

    @Test
    void theStepsComeInTheirOrderAndNoneIsLeftOut() {
        List<Step> taken = new ArrayList<>();
        for (StopSequence s = StopSequence.begin(5);
                s.step() != Step.DONE;
                s = EVENTS.get(s.step()).apply(s)) {
            taken.add(s.step());
        }
        assertThat(taken)
                .containsExactly(
                        Step.CLOSE, Step.FORCE, Step.POSITION, Step.EPOCH, Step.ABORT, Step.RESET, Step.PRODUCER_IDS);
    }

    @Test
    void anEventThatAStepDoesNotWaitForIsABug() {
        for (Step step : Step.values()) {
            EVENTS.forEach((other, event) -> {
                if (other != step) {
                    assertThatThrownBy(() -> event.apply(at(step)))
                            .as("%s in %s", other, step)
                            .isInstanceOf(IllegalStateException.class);
                }
            });
        }
    }

    @Test
    void aFailedStepIsTriedAgainWithGrowingPausesAndNeverLeftOut() {
        for (Step step : Step.values()) {
            StopSequence s = at(step);
            long longest = 0;
            for (int i = 0; i < 100; i++) {
                s = s.failed();
                assertThat(s.step()).isEqualTo(step);
                assertThat(s.pauseMs(0.999)).isBetween(longest, 2_000L);
                longest = s.pauseMs(0.999);
            }
            assertThat(longest).isGreaterThan(1_900);
            if (step != Step.DONE) {
                assertThat(EVENTS.get(step).apply(s).attempts()).isZero();
            }
        }
    }

    @Test
    void theLogHasToBeReplicatedBeforeItsEndIsStored() {
        StopSequence s = at(Step.FORCE);
        assertThat(s.forced(new At(100, 99, 7, 17))).isEqualTo(s);
        assertThat(s.forced(MIRRORED).step()).isEqualTo(Step.POSITION);
    }

    @Test
    void theMarksHaveToBeReplicatedBeforeClientsWrite() {
        StopSequence s = at(Step.RESET);
        assertThat(s.reset(new At(104, 103, 18, 18), 42)).isEqualTo(s);
        assertThat(s.reset(new At(104, 104, 18, 18), 42).step()).isEqualTo(Step.PRODUCER_IDS);
    }

    @Test
    void whatIsStoredCountsAndNotWhatThisRunWouldStore() {
        LastPosition mine = StopSequence.position(5, "m", new At(104, 104, 18, 18), 2_000);
        assertThat(mine).isEqualTo(new LastPosition(5, "m", 18, 104, 2_000));
        assertThat(at(Step.POSITION).positionStored(POSITION).position()).isEqualTo(POSITION);
        assertThatThrownBy(() -> at(Step.POSITION).positionStored(new LastPosition(4, "m", 7, 90, 1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void theEpochIsAboveEveryMirroredOne() {
        record Row(At at, int seen, int raise) {}
        for (Row row : List.of(
                new Row(MIRRORED, 7, 1_017),
                new Row(new At(100, 100, 7, 7), 7, 1_007),
                new Row(new At(100, 100, 7, 7), 30, 1_030), // seen in a batch that was not appended
                new Row(new At(0, 0, -1, 10), -1, 1_010), // never anything
                // an earlier run raised it, and crashed then: once more is no harm
                new Row(new At(100, 100, 7, 18), 7, 1_018),
                // an earlier run has written markers: its epoch stays
                new Row(new At(102, 102, 18, 18), 7, 18),
                new Row(new At(102, 102, 18, 25), 7, 25))) {
            LastPosition position = row.at().endOffset() < 100 ? new LastPosition(5, "m", -1, 0, 1) : POSITION;
            StopSequence s = at(Step.POSITION).positionStored(position);
            assertThat(s.epochFor(row.at(), row.seen())).as("%s", row).isEqualTo(row.raise());
        }
    }

    @Test
    void marksOfAnEarlierRunAreGoneOnWithInTheirEpoch() {
        StopSequence s = at(Step.EPOCH);
        assertThat(s.epochRaised(new At(100, 100, 7, 19)).epoch()).isEqualTo(19);
        assertThat(s.epochRaised(new At(102, 102, 18, 25)).epoch()).isEqualTo(18);
    }

    @Test
    void laterRecordsInTheMirroredEpochAreNotTakenForMarkers() {
        At longer = new At(102, 102, 7, 17);
        assertThat(at(Step.EPOCH).epochFor(longer, 7)).isEqualTo(1_017);
        assertThat(at(Step.EPOCH).epochRaised(longer).epoch()).isEqualTo(17);
    }
}
