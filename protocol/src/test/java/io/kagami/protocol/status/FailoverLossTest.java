package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailoverLossTest {
    private static final FailoverLoss EARLY = new FailoverLoss(100_000, false, 3, false, 5_500, 0);
    private static final FailoverLoss LATE = new FailoverLoss(160_000, false, 4, true, 9_000, 1);
    private static final FailoverLoss DRAINED = new FailoverLoss(10_000, true, 0, true, 0, 0);

    @Test
    void topicsThatStoppedAtDifferentTimesHaveTheLongestWindowAndTheEarliestBeginning() {
        assertThat(EARLY.plus(LATE))
                .isEqualTo(LATE.plus(EARLY))
                .isEqualTo(new FailoverLoss(160_000, false, 7, false, 9_000, 1));
        assertThat(FailoverLoss.missingSince(List.of(EARLY, LATE))).contains(Instant.ofEpochSecond(94));
    }

    @Test
    void aCompleteDrainDoesNotExtendThePeriod() {
        assertThat(FailoverLoss.missingSince(List.of(DRAINED))).isEmpty();
        assertThat(FailoverLoss.missingSince(List.of(DRAINED, LATE))).contains(Instant.ofEpochSecond(151));
    }

    @Test
    void beforeAFailoverTheLongerWindowCounts() {
        FailoverLoss total =
                new FailoverLoss(-1, false, 0, true, 300, 0).plus(new FailoverLoss(-1, false, 0, true, 700, 0));
        assertThat(total.windowMs()).isEqualTo(700);
        assertThat(FailoverLoss.missingSince(List.of(total))).isEmpty();
    }

    @Test
    void oneUnknownPeriodMakesTheTotalUnknown() {
        assertThat(EARLY.plus(FailoverLoss.UNKNOWN).windowMs()).isEqualTo(-1);
        assertThat(FailoverLoss.missingSince(List.of(EARLY, FailoverLoss.UNKNOWN)))
                .isEmpty();
    }
}
