package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ProgressTest {
    private final Progress progress = new Progress();

    private static Relay.Topic topic(long start, long confirmed, long end, Notice... notes) {
        return new Relay.Topic(
                false,
                List.of(Samples.row("MIRRORING", start, end, null)),
                "PUSHING",
                List.of(Samples.row("PUSHING", 0, confirmed, null, notes)),
                List.of());
    }

    private Backlog update(long nowMs, long start, long confirmed, long end, Notice... notes) {
        return progress.update(
                Map.of("t", topic(start, confirmed, end, notes)),
                Map.of(new TopicPartition("t", 0), end),
                name -> 10,
                nowMs);
    }

    @Test
    void theRemainingTimeAllowsForWhatProducersAdd() {
        assertThat(update(0, 0, 0, 1_000).remainingMs()).isEqualTo(-1);
        Backlog reading = update(1_000, 0, 200, 1_100);

        assertThat(reading).isEqualTo(new Backlog(11_000, 9_000, 0, 2_000, 9_000));
        assertThat(update(2_000, 0, 300, 2_000).remainingMs()).isEqualTo(-1);
    }

    @Test
    void offsetsBelowTheLogStartAreNoBytes() {
        Backlog reading = update(0, 1_000, 400, 1_010);
        assertThat(List.of(reading.leading(), reading.bytesLeft())).containsExactly(600L, 100L);
    }

    @Test
    void aTopicUnderLoadHasCaughtUpWhenItHasWhatTheSourceHadRecently() {
        update(0, 0, 0, 100);
        update(60_000, 0, 100, 200);
        assertThat(progress.hasCaughtUp("t")).isFalse();
        update(61_000, 0, 200, 210);
        assertThat(progress.hasCaughtUp("t")).isTrue();
    }

    @Test
    void aDelayedPartitionHasNotCaughtUp() {
        update(0, 0, 100, 100, StatusCode.PUSH_RETRYING.of("reason", "the leader has moved"));
        assertThat(progress.hasCaughtUp("t")).isFalse();
    }

    @Test
    void aTopicWithFillersHasNotCaughtUpButMakesProgress() {
        update(0, 0, 100, 100, StatusCode.PUSH_AWAITS_SWEEP.of());
        assertThat(progress.hasCaughtUp("t")).isFalse();
        update(9_000, 0, 100, 100, StatusCode.PUSH_SWEEPING.of());
        assertThat(progress.hasCaughtUp("t")).isFalse();
        assertThat(progress.advancedAtMs()).isEqualTo(9_000);
    }

    @Test
    void aPartitionThatWaitsForItsTurnIsADelayOnlyIfItsTopicStands() {
        Notice busy = StatusCode.STALL_LINK_BUSY.of();
        Notice retry = StatusCode.PUSH_RETRYING.of("reason", "the leader has moved");
        assertThat(progress.delay("t", topic(0, -1, 100, busy), 0)).contains(busy);
        update(1_000, 0, 10, 100, busy);

        assertThat(progress.delay("t", topic(0, 10, 100, busy), 2_000)).isEmpty();
        assertThat(progress.delay("t", topic(0, 10, 100, busy, retry), 2_000)).contains(retry);
        assertThat(progress.delay("t", topic(0, 10, 100, busy), 60_000)).contains(busy);
    }

    @Test
    void nothingIsFilledWhileTheTargetsOffsetIsUnknown() {
        assertThat(update(0, 1_000, -1, 1_010).leading()).isZero();
    }
}
