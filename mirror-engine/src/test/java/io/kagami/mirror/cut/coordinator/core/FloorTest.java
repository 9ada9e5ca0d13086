package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.InternalRecords.Step;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the first cut waits for. */
class FloorTest extends Script {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPausedTopicWithTransactionsIsAwaitedOnlyIfItsEndOffsetIsKnown(boolean unlisted) {
        lag(A);
        log(A).end = 5;
        log(A).unlisted = unlisted;
        topics.onTransactional("a");
        topics.onCopying("a", Copying.PAUSED);
        assertThat(settle()).isEqualTo(unlisted);
        assertThat(topics.isOutside("a")).isEqualTo(unlisted);
    }

    @Test
    void aCommitWhoseMarkerNeverComesTakesOnlyItsTopicOut() {
        send(2, B);
        prepare(1, A);
        state(1, Step.COMPLETE_COMMIT);
        assertThat(settle()).isFalse();
        commit(2, B);
        assertThat(settle()).isTrue();
        assertThat(topics.isOutside("a")).isTrue();
        assertThat(topics.isOutside("b")).isFalse();
    }

    @Test
    void aCommitThatMayBeThatOfARecreatedTopicTakesNoEffect() {
        commitPlain("g", A, 1);
        assertThat(settle()).isTrue();
        commitPlain("g", A, 4);
        topics.onCompared("a", true);
        assertThat(settle()).isTrue();
        assertThat(offset("g", A)).isOne();
    }

    @Test
    void aRepeatedCompletionOfAnEarlierCommitTakesNoMoreRoom() {
        assertThat(settle()).isTrue();
        long empty = tracker.size();
        for (int i = 0; i < 2; i++) {
            state(1, Step.COMPLETE_COMMIT);
            assertCurrent();
            assertThat(tracker.size()).isEqualTo(empty + 1);
        }
    }
}
