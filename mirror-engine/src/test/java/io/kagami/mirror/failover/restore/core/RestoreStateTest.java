package io.kagami.mirror.failover.restore.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class RestoreStateTest {
    private static final long SINCE_MS = 1_000;

    private static Optional<RefillProgress> copied(long offsets) {
        return Optional.of(new RefillProgress("it is behind", false, offsets));
    }

    private static Optional<RefillProgress> progress(
            boolean paused, Refill refill, Trigger trigger, PartitionStatus status, long handedOverOffset) {
        TopicRole role = new TopicRole.Mirrored("m", paused, refill, trigger, Set.of());
        LocalTopic topic = new LocalTopic("t", Uuid.ONE_UUID, 1, role, Uuid.ONE_UUID, 5, -1, 0);
        return RefillProgress.of(topic, List.of(status), SINCE_MS, id -> handedOverOffset, Optional.empty());
    }

    private static Optional<RefillProgress> restoring(PartitionStatus status) {
        return progress(false, Refill.RESTORE, Trigger.NONE, status, -1);
    }

    @Test
    void eachTopicEndsRestoredRefusedOrSuperseded() {
        RestoreState state = RestoreState.begin(List.of("done", "behind", "paused", "stopped"), 0)
                .afterPoll(
                        Map.of(
                                "done",
                                Optional.empty(),
                                "behind",
                                copied(1),
                                "paused",
                                Optional.of(RefillProgress.PAUSED)),
                        0);
        assertThat(state.waiting()).containsExactly("behind");
        assertThat(state.failures()).containsOnlyKeys("paused", "stopped");
        assertThat(state.failures().get("paused").remedy()).contains(Remedy.RESUME);
        assertThat(state.failures().get("stopped")).isEqualTo(StatusCode.SUPERSEDED.of());
    }

    @Test
    void theCommandWaitsForAsLongAsRecordsArrive() {
        long almostMs = RestoreState.IDLE_MS - 1;
        RestoreState state = RestoreState.begin(List.of("t"), 0)
                .afterPoll(Map.of("t", copied(1)), 0)
                .afterPoll(Map.of("t", copied(2)), almostMs)
                .afterPoll(Map.of("t", copied(2)), 2 * almostMs);
        assertThat(state.waiting()).containsExactly("t");
        assertThat(state.afterPoll(Map.of("t", copied(2)), 2 * almostMs + 1).failures())
                .containsOnlyKeys("t");
    }

    @Test
    void aRestoreNeedsACatchUpAfterItBegan() {
        assertThat(restoring(Statuses.mirroring("t", 10, SINCE_MS - 1, -1))).isPresent();
        assertThat(restoring(Statuses.mirroring("t", 10, SINCE_MS, -1))).isEmpty();
    }

    @Test
    void aCopyBackNeedsEveryHandedOverOffset() {
        PartitionStatus caughtUp = Statuses.mirroring("t", 10, SINCE_MS, -1);
        assertThat(progress(false, Refill.COPY_BACK, Trigger.HANDOVER, caughtUp, 11))
                .isPresent();
        assertThat(progress(false, Refill.COPY_BACK, Trigger.HANDOVER, caughtUp, 10))
                .isEmpty();
    }

    @Test
    void aRecoverThatAPartitionHasNotAppliedKeepsItsPermissions() {
        assertThat(progress(false, Refill.RESTORE, Trigger.RECOVER, Statuses.mirroring("t", 10, SINCE_MS, -1), -1))
                .isPresent();
    }

    @Test
    void onlyAPauseOrAPermanentFailureNeedsAnOperator() {
        assertThat(restoring(Statuses.failed("t", 1, StatusCode.LOG_OFFLINE.of())))
                .hasValueSatisfying(
                        progress -> assertThat(progress.needsOperator()).isFalse());
        assertThat(restoring(Statuses.failed("t", -1, StatusCode.LOG_OFFLINE.of())))
                .hasValueSatisfying(
                        progress -> assertThat(progress.needsOperator()).isTrue());
        assertThat(progress(true, Refill.RESTORE, Trigger.NONE, Statuses.mirroring("t", 10, SINCE_MS, -1), -1))
                .contains(RefillProgress.PAUSED);
    }
}
