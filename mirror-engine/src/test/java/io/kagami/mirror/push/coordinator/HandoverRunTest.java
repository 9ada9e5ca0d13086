package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.core.HandoverState;
import io.kagami.mirror.push.coordinator.core.HandoverState.Step;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The handover was admitted for push 1 of the topic, which it has closed. */
class HandoverRunTest {
    private static final Notice CAUSE = StatusCode.TOPIC_PAUSED.of();

    private final MirrorFixture fixture = new MirrorFixture();
    private final List<Object> changes = new ArrayList<>();
    private final PushPeers peers = new PushPeers(
            fixture.mirror,
            1,
            null,
            new TargetClient(fixture.mirror.flow(), fixture.source),
            null,
            null,
            null,
            null,
            null,
            null);
    private final List<PushedTopic> admitted = List.of(topic(1, Stage.CLOSED));
    private final HandoverRun run = new HandoverRun(
            peers, null, TestOperations.drain(fixture.loop, "t"), admitted, List.of(), null, topic -> true);
    private final HandoverState open = HandoverState.begin(admitted, Optional.empty(), 1_000, 0);

    private static PushedTopic topic(long pushId, Stage stage) {
        return new PushedTopic("t", TOPIC_ID, new Push("m", pushId, 7, stage, false, null, List.of()));
    }

    @ParameterizedTest
    @CsvSource({"1, CLOSED, true", "1, HANDED_OVER, false", "2, CLOSED, false"})
    void aRevertReopensOnlyItsOwnPushAndOnlyBeforeTheDecision(long pushId, Stage stage, boolean reopens) {
        PushedTopic now = topic(pushId, stage);
        fixture.pushes.put("find", any -> Optional.of(now));
        fixture.pushes.put("change", arguments -> Stages.after(() -> changes.addAll((List<?>) arguments[2])));
        assertThat(fixture.result(run.run(open.cancel(CAUSE), () -> true)).step())
                .isEqualTo(Step.FINISH);
        assertThat(changes).isEqualTo(reopens ? List.of(now.to(Stage.PREPARING)) : List.of());
    }

    @Test
    void aHaltCancelsOnlyAnOpenHandoverAndNoFailureReopensAFinishingOne() {
        HandoverState cancelled = run.onFailure(open, new Halt(CAUSE)).orElseThrow();
        assertThat(cancelled).isEqualTo(open.cancel(CAUSE));
        assertThat(run.onFailure(open, new IllegalStateException("timed out")).map(HandoverState::step))
                .contains(Step.OBSERVE);
        assertThat(run.onFailure(cancelled, new Halt(StatusCode.SUPERSEDED.of()))
                        .orElseThrow())
                .extracting(HandoverState::step, HandoverState::causes)
                .containsExactly(Step.REVERT, cancelled.causes());
        assertThat(run.onFailure(cancelled.afterRevert(true, 0), new Halt(CAUSE)))
                .isEmpty();
    }

    private static Notice lagWith(Notice note) {
        MirrorPartitionDescription description = new MirrorPartitionDescription(
                0, PushState.PUSHING.name(), 0, 9, 0, 9, 0, 0, 0, 0, 0, 0, null, null, null, List.of(note));
        return HandoverRun.lag(List.of(new PushStatus(PARTITION, description, 0, 0, -1)));
    }

    @Test
    void skippedOffsetsAreNoReasonForTheLag() {
        assertThat(lagWith(CAUSE).values()).containsKey("reason");
        assertThat(lagWith(StatusCode.PUSH_SKIPPED.of("offsets", 3)).values()).doesNotContainKey("reason");
    }
}
