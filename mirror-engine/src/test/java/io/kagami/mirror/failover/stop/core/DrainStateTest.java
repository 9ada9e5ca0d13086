package io.kagami.mirror.failover.stop.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.failover.stop.core.DrainRound.Partition;
import io.kagami.mirror.failover.stop.core.DrainRound.Topic;
import io.kagami.mirror.failover.stop.core.DrainState.Step;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse.Producers;
import io.kagami.protocol.use.TopicUse.Writes;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DrainStateTest {
    private static final long LATE_MS = Drain.WAIT_MS;
    private static final Notice DENIED = StatusCode.DRAIN_SYNC_FAILED.of("reason", "denied");
    private static final Notice UNDECIDED = StatusCode.SOURCE_GROUPS_UNDECIDED.of("groups", "g");

    private DrainState state = DrainState.begin(new DrainState.Times(0, Drain.WAIT_MS, 0));

    private static Topic topic(PartitionStatus status, long sourceEnd) {
        return new Topic(
                status.id().topic(),
                false,
                List.of(),
                List.of(new Partition(status, new End(sourceEnd, null), false)),
                Producers.NONE);
    }

    private static Topic topic(String name, long end, long sourceEnd) {
        return topic(Statuses.mirroring(name, end, -1, -1), sourceEnd);
    }

    private static Topic complete(String name) {
        return topic(name, 10, 10);
    }

    private static Topic forwarded(String name, Notice... obstacles) {
        return new Topic(name, true, List.of(obstacles), List.of(), Producers.NONE);
    }

    private static Topic written(String name, Writes writes, long remainingMs) {
        return new Topic(
                name, false, List.of(), complete(name).partitions(), new Producers(writes, 60_000, remainingMs));
    }

    private void round(long atMs, Topic... topics) {
        state = state.afterRound(new DrainRound(List.of(topics), atMs), Ties.NONE, atMs);
    }

    private void sync(Map<String, List<Notice>> failures) {
        assertThat(state.step()).isEqualTo(Step.COMPARE);
        state = state.afterComparison(Map.of()).afterSync(failures);
    }

    private void assertStep(Step step, String... topics) {
        assertThat(state.step()).isEqualTo(step);
        assertThat(state.topics()).containsExactly(topics);
    }

    private void assertWaits(String topic, StatusCode code) {
        assertThat(state.obstacles(topic).orElseThrow()).singleElement().matches(obstacle -> obstacle.is(code));
    }

    private void syncBoth(Map<String, List<Notice>> failures) {
        round(Drain.STILL_MS, complete("a"), complete("b"));
        sync(failures);
    }

    @Test
    void topicsAreDrainedByTheRoundAfterTheirSync() {
        syncBoth(Map.of());
        round(6_000, complete("a"), complete("b"));
        assertStep(Step.END, "a", "b");
        assertThat(state.round().ends().get(Statuses.id("a"))).isEqualTo(new Drain(10, 6_000));
    }

    @Test
    void aCompleteTopicWaitsUntilItsProducersHaveStopped() {
        for (Writes writes : List.of(Writes.UNPROVEN, Writes.ACTIVE, Writes.PAUSED)) {
            round(0, written("a", writes, 1));
            assertWaits("a", StatusCode.DRAIN_NOT_IDLE);
        }
        round(9_000, complete("a"));
        assertStep(Step.COMPARE, "a");
    }

    @Test
    void eachObstacleHasItsCode() {
        round(
                0,
                topic("lag", 9, 10),
                topic("ahead", 11, 10),
                topic(Statuses.mirroring("open", 10, -1, 7), 10),
                topic(Statuses.failed("failed", 1, StatusCode.LOG_OFFLINE.of()), 10),
                topic(PartitionStatus.unknown(Statuses.id("unknown"), "no leader"), 10));
        assertWaits("lag", StatusCode.DRAIN_LAG);
        assertWaits("ahead", StatusCode.DRAIN_SOURCE_BEHIND);
        assertWaits("open", StatusCode.DRAIN_OPEN_TRANSACTION);
        assertWaits("failed", StatusCode.DRAIN_NOT_MIRRORING);
        assertWaits("unknown", StatusCode.STATE_UNKNOWN);
    }

    @Test
    void aPreviewNamesOnlyTheObstaclesThatLast() {
        assertThat(topic("a", 9, 10).lastingObstacles(LATE_MS)).isEmpty();
        assertThat(forwarded("a", UNDECIDED).lastingObstacles(LATE_MS)).isEmpty();
        assertThat(written("a", Writes.PAUSED, LATE_MS).lastingObstacles(LATE_MS))
                .isEmpty();
        assertThat(written("a", Writes.PAUSED, LATE_MS + 1).lastingObstacles(LATE_MS))
                .containsExactly(StatusCode.DRAIN_NOT_IDLE.of("seconds", 60));
        assertThat(written("a", Writes.ACTIVE, 1).lastingObstacles(LATE_MS))
                .containsExactly(StatusCode.DRAIN_PRODUCERS.of());
        assertThat(topic(Statuses.failed("a", 1, StatusCode.LOG_OFFLINE.of()), 10)
                        .lastingObstacles(LATE_MS))
                .singleElement()
                .matches(obstacle -> obstacle.is(StatusCode.DRAIN_NOT_MIRRORING));
    }

    @Test
    void aNewRecordOrTopicVoidsTheSyncOfAll() {
        syncBoth(Map.of());
        DrainState synced = state;
        round(6_000, complete("a"), topic("b", 10, 11));
        assertStep(Step.WAIT);
        state = synced;
        round(6_000, complete("a"), complete("b"), forwarded("c"));
        assertStep(Step.COMPARE, "a", "b", "c");
    }

    @Test
    void aFailedSyncIsRepeatedUntilTheTimeoutAndThenOmitted() {
        syncBoth(Map.of("b", List.of(DENIED)));
        round(6_000, complete("a"), complete("b"));
        assertStep(Step.COMPARE, "a", "b");
        sync(Map.of("b", List.of(DENIED)));
        round(LATE_MS, complete("a"), complete("b"));
        assertStep(Step.COMPARE, "a");
        sync(Map.of());
        round(LATE_MS + 1, complete("a"), complete("b"));
        assertStep(Step.END, "a");
        assertWaits("b", StatusCode.DRAIN_SYNC_FAILED);
    }

    @Test
    void aTopicThatCompletesAfterTheLastSyncIsNotDrained() {
        round(LATE_MS, complete("a"), forwarded("b", DENIED));
        sync(Map.of());
        round(LATE_MS + 1, complete("a"), forwarded("b"));
        assertStep(Step.END, "a");
    }

    @Test
    void onlyTheDefaultTimeoutIsExtendedToWatchGroups() {
        round(LATE_MS, forwarded("a", UNDECIDED));
        assertStep(Step.WAIT);
        assertThat(state.isOverdue(LATE_MS + 20_000)).isFalse();
        round(LATE_MS + 20_000, forwarded("a", UNDECIDED));
        assertStep(Step.END);

        state = DrainState.begin(new DrainState.Times(0, LATE_MS + 1, 0));
        round(LATE_MS + 1, forwarded("a", UNDECIDED));
        assertStep(Step.END);
    }

    @Test
    void aSourceThatHangsEndsTheDrainButASyncGetsTheGracePeriod() {
        assertThat(state.isOverdue(LATE_MS + Drain.STILL_MS - 1)).isFalse();
        assertThat(state.isOverdue(LATE_MS + Drain.STILL_MS)).isTrue();
        round(LATE_MS, forwarded("a"));
        assertThat(state.isOverdue(LATE_MS + DrainState.GRACE_MS - 1)).isFalse();
        assertThat(state.isOverdue(LATE_MS + DrainState.GRACE_MS)).isTrue();
    }

    private void close(long atMs) {
        round(atMs, forwarded("a"));
        sync(Map.of());
        round(atMs, forwarded("a"));
        assertStep(Step.CLOSE, "a");
    }

    @Test
    void aForwardedTopicIsDrainedOnlyByItsProof() {
        close(0);
        assertThat(state.afterHold(false).step()).isEqualTo(Step.QUIESCE);
        state = state.afterHold(true);
        assertStep(Step.PROVE, "a");
        assertThat(state.isOverdue(Long.MAX_VALUE)).isFalse();
        assertThat(state.isSwitchOverdue(DrainState.PROOF_MS)).isTrue();
        state = state.afterProof(Map.of(Statuses.id("a"), 10L), 100);
        assertStep(Step.END, "a");
        assertThat(state.round().ends().get(Statuses.id("a")).sourceEnd()).isEqualTo(10);
    }

    @Test
    void aFailedSwitchReopensAndSyncsAgain() {
        close(0);
        state = state.afterFailedSwitch(StatusCode.DRAIN_SWITCH_FAILED.of("reason", "a direct write"));
        assertStep(Step.REOPEN);
        assertThat(state.afterReopening(LATE_MS).step()).isEqualTo(Step.REPORT);
        assertWaits("a", StatusCode.DRAIN_SWITCH_FAILED);
        state = state.afterReopening(1_000);
        assertStep(Step.RETRY);
        close(4_000);
    }

    @Test
    void aLargeMirrorGetsItsAllowanceAtEachDeadline() {
        state = DrainState.begin(new DrainState.Times(0, LATE_MS, 1_000));
        assertThat(state.isOverdue(LATE_MS + Drain.STILL_MS + 99)).isFalse();
        assertThat(state.isOverdue(LATE_MS + Drain.STILL_MS + 100)).isTrue();
        assertThat(state.isSwitchOverdue(Long.MAX_VALUE)).isFalse();
        DrainState syncing = state.afterComparison(Map.of());
        assertThat(syncing.isOverdue(LATE_MS + DrainState.GRACE_MS + 999)).isFalse();
        assertThat(syncing.isOverdue(LATE_MS + DrainState.GRACE_MS + 1_000)).isTrue();
        close(10);
        assertThat(state.isSwitchOverdue(DrainState.PROOF_MS + 1_009)).isFalse();
        assertThat(state.isSwitchOverdue(DrainState.PROOF_MS + 1_010)).isTrue();
        state = state.abandoned();
        assertStep(Step.END);
    }

    @Test
    void aSuccessfulSyncClearsAnEarlierFailure() {
        syncBoth(Map.of("b", List.of(DENIED)));
        round(6_000, complete("a"), complete("b"));
        sync(Map.of());
        round(7_000, complete("a"), complete("b"));
        assertStep(Step.END, "a", "b");
    }

    @Test
    void anUnreadableEndAndATransactionAtOffsetZeroAreObstacles() {
        Partition unread = new Partition(Statuses.mirroring("a", 10, -1, -1), new End(-1, "denied"), false);
        round(
                0,
                new Topic("a", false, List.of(), List.of(unread), Producers.NONE),
                topic(Statuses.mirroring("b", 10, -1, 0), 10));
        assertWaits("a", StatusCode.DRAIN_END_UNKNOWN);
        assertWaits("b", StatusCode.DRAIN_OPEN_TRANSACTION);
    }

    @Test
    void aLagLastsOnAFullDisk() {
        Partition full = new Partition(Statuses.mirroring("a", 9, -1, -1), new End(10, null), true);
        assertThat(new Topic("a", false, List.of(), List.of(full), Producers.NONE).lastingObstacles(LATE_MS))
                .extracting(Notice::code)
                .containsExactly(StatusCode.DRAIN_DISK_FULL.name());
        assertThat(forwarded("a", DENIED).lastingObstacles(LATE_MS)).containsExactly(DENIED);
    }
}
