package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AnswerSizeTest {
    private static final int LIMIT = 10 * 1024 * 1024;
    private static final long TIMEOUT_MS = 30_000;

    private final AnswerSize size = new AnswerSize();

    /** One request over a line of that many bytes per second; what arrived, 0 when it was given up. */
    private int fetch(long perSecond, long available) {
        int asked = size.within(LIMIT);
        int answer = (int) Math.min(asked, available);
        long tookMs = 1000L * answer / perSecond;
        if (tookMs >= TIMEOUT_MS) {
            size.timedOut(asked);
            return 0;
        }
        size.answered(answer, tookMs, TIMEOUT_MS);
        return answer;
    }

    @ParameterizedTest
    @ValueSource(longs = {4_000, 16_000, 125_000, 1_000_000, 1_000_000_000})
    void m17_aBacklogArrivesOverAnyLine(long perSecond) {
        int lost = 0;
        int last = 0;
        for (int i = 0; i < 200; i++) {
            last = fetch(perSecond, Long.MAX_VALUE);
            lost += last == 0 ? 1 : 0;
        }
        assertThat(lost).isLessThanOrEqualTo(4);
        assertThat(last).isPositive();
        assertThat(1000.0 * last / perSecond).as("ms on the way").isLessThan(TIMEOUT_MS * 0.6);
    }

    @Test
    void afterTheLineIsGoodAgainAnswersAreAsLargeAsBefore() {
        for (int i = 0; i < 50; i++) {
            size.timedOut(size.within(LIMIT));
        }
        assertThat(size.within(LIMIT)).isEqualTo(AnswerSize.BYTES_MIN);
        for (int i = 0; i < 8; i++) {
            fetch(1_000_000_000, Long.MAX_VALUE);
        }
        assertThat(size.within(LIMIT)).isEqualTo(LIMIT);
    }

    @Test
    void answersThatAreSmallAnywayTellNothingOfTheLine() {
        size.timedOut(LIMIT);
        int before = size.within(LIMIT);
        for (int i = 0; i < 50; i++) {
            size.answered(100, TIMEOUT_MS - 1, TIMEOUT_MS);
            size.answered(100, 1, TIMEOUT_MS);
        }
        assertThat(size.within(LIMIT)).isEqualTo(before);
    }
}
