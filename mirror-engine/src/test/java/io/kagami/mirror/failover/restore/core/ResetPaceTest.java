package io.kagami.mirror.failover.restore.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ResetPaceTest {
    private static final int TOPICS_PER_POLL = 100;
    private static final long POLL_MS = 1_000;

    /** Each poll finds further topics, which have caught up already. */
    private static int resets(int topics) {
        ResetPace pace = ResetPace.FIRST;
        int resets = 0;
        int marked = 0;
        for (int poll = 0; poll * TOPICS_PER_POLL < topics; poll++) {
            marked += TOPICS_PER_POLL;
            if (pace.isDue(marked, marked, true, poll * POLL_MS)) {
                pace = ResetPace.afterReset(poll * POLL_MS, topics);
                marked = 0;
                resets++;
            }
        }
        return resets;
    }

    @Test
    void tenTimesTheTopicsTakeNoMoreResets() {
        assertThat(resets(10_000)).isEqualTo(resets(1_000)).isEqualTo(5);
    }

    @Test
    void theLastTopicsDoNotWait() {
        ResetPace pace = ResetPace.afterReset(0, 10_000);
        assertThat(pace.isDue(5, 5, false, 1)).isTrue();
        assertThat(pace.isDue(4, 5, false, 1)).isFalse();
        assertThat(pace.isDue(0, 0, false, 1)).isFalse();
    }

    @Test
    void aTopicThatStaysBehindDelaysTheOthersLessThanTheCommandWaits() {
        assertThat(ResetPace.afterReset(0, 1_000_000).isDue(4, 5, false, RestoreState.IDLE_MS / 2))
                .isTrue();
    }
}
