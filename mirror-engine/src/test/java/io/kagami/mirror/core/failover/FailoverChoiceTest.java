package io.kagami.mirror.core.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.WriteTimes;
import io.kagami.mirror.core.failover.FailoverChoice.Mode;
import io.kagami.protocol.status.StoredFailover;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FailoverChoiceTest {
    private static final FailoverChoice STORED = new FailoverChoice(Mode.CONSISTENT, 500L);

    private static OperationRequest stop(Flag... options) {
        return OperationRequest.stop("a", new TopicRequest(List.of("all"), List.of(), Set.of(options)), 0);
    }

    @Test
    void aRequestGetsWhatItLeavesOpen() {
        assertThat(STORED.applyTo(stop(Permit.FORCE)))
                .isEqualTo(stop(Permit.FORCE, Permit.CONSISTENT, Mark.STORED_MODE, Permit.OFFSET_GAP, Mark.STORED_GAP)
                        .withOffsetGap(500));
        assertThat(FailoverChoice.appliedTo(STORED.applyTo(stop(Permit.CONSISTENT)))
                        .status())
                .contains(new StoredFailover(null, "500"));
        assertThat(FailoverChoice.appliedTo(STORED.applyTo(stop(Permit.OFFSET_GAP)))
                        .status())
                .contains(new StoredFailover("consistent", null));
    }

    @Test
    void aDrainAndACompleteRequestStayAsTheyAre() {
        for (OperationRequest request : List.of(
                stop(Permit.DRAIN),
                stop(Permit.COVERED_OFFSETS, Permit.NO_OFFSET_GAP),
                stop(Permit.LATEST_OFFSETS, Permit.OFFSET_GAP).withOffsetGap(7))) {
            assertThat(STORED.applyTo(request)).isEqualTo(request);
            assertThat(FailoverChoice.appliedTo(request).status()).isEmpty();
        }
    }

    @Test
    void withoutConfigsARequestHasNothingThatAnEarlierNodeCannotRead() {
        assertThat(new FailoverChoice(null, null).applyTo(stop())).isEqualTo(stop());
    }

    @Test
    void theLimitIsOneMinuteAcrossAllPartitions() {
        List<CutPlan> plans = List.of(
                new CutPlan(null, 0, 1, 9, 3, 1, 99, new WriteTimes(1_000, 1_000, 0), Map.of()),
                new CutPlan(null, 0, 1, 9, 4, 1, 99, new WriteTimes(90_000, 90_000, 0), Map.of()));
        assertThat(FailoverChoice.needsFlag(plans, 60_000)).isEmpty();
        assertThat(FailoverChoice.needsFlag(plans, 60_001).orElseThrow().values())
                .containsEntry("spanMs", "60001")
                .containsEntry("plainRecords", "7")
                .containsEntry("commits", "2");
    }
}
