package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.DrainState.Step;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DrainStateTest {
    private static final List<String> BOTH = List.of("a", "b");
    private static final DrainState SYNCED = DrainState.BEGIN.afterRound(BOTH, Map.of(), false);

    private static void assertStep(DrainState state, Step step, String... topics) {
        assertThat(state.step()).isEqualTo(step);
        assertThat(state.topics()).containsExactly(topics);
    }

    @Test
    void topicsAreDrainedByTheRoundAfterTheirSync() {
        assertStep(SYNCED, Step.SYNC, "a", "b");
        assertStep(SYNCED.afterRound(BOTH, Map.of(), false), Step.END, "a", "b");
    }

    @Test
    void aNewRecordOrTopicVoidsTheSyncOfAll() {
        DrainState waiting = SYNCED.afterRound(List.of("a"), Map.of("b", "lag"), false);
        assertStep(waiting, Step.WAIT);
        assertStep(waiting.afterRound(BOTH, Map.of(), false), Step.SYNC, "a", "b");
        assertStep(SYNCED.afterRound(List.of("a", "b", "c"), Map.of(), false), Step.SYNC, "a", "b", "c");
    }

    @Test
    void aFailedSyncIsRepeatedUntilTheTimeoutAndThenOmitted() {
        DrainState failed = SYNCED.withFailures(BOTH, Map.of("b", "denied"));
        assertStep(failed.afterRound(BOTH, Map.of(), false), Step.SYNC, "a", "b");
        DrainState last = failed.afterRound(BOTH, Map.of(), true);
        assertStep(last, Step.LAST_SYNC, "a");
        DrainState end = last.withFailures(List.of("a"), Map.of()).afterRound(BOTH, Map.of(), true);
        assertStep(end, Step.END, "a");
        assertThat(end.obstacle("b")).contains("denied");
    }

    @Test
    void aTopicThatCompletesAfterTheLastSyncIsNotDrained() {
        DrainState last = DrainState.BEGIN.afterRound(List.of("a"), Map.of("b", "lag"), true);
        assertStep(last.afterRound(BOTH, Map.of(), true), Step.END, "a");
    }
}
