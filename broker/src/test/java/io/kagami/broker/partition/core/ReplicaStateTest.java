package io.kagami.broker.partition.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaStateTest {
    private static final long LAG_MAX_MS = 1_000;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);
    private final ReplicaState leader = new ReplicaState(PARTITION, 1, Watermarks.ZERO, 0, 0);
    private long startOffset;
    private long followerStartOffset;
    private long nowMs;

    @BeforeEach
    void follow() {
        leader.follow(cluster.partition(), 2, nowMs);
    }

    private void fetch(int replica, long offset) {
        leader.onFetch(
                new FollowerFetch(
                        replica,
                        cluster.epoch(replica),
                        cluster.partition().leaderEpoch(),
                        offset,
                        followerStartOffset,
                        false),
                nowMs);
    }

    private Optional<IsrChange> isrChange() {
        return leader.isrChange(cluster.state().brokers(), startOffset, nowMs, LAG_MAX_MS);
    }

    @Test
    void aMarkerMovesTheLastStableOffsetOnlyWhenItIsReplicated() {
        leader.appended(5, 5);
        leader.appended(8, 5);
        leader.appended(9, 9);
        fetch(2, 9);
        assertThat(leader.watermarks()).isEqualTo(Watermarks.ZERO);
        fetch(3, 8);
        assertThat(leader.watermarks().within(0, 9, 9)).isEqualTo(new Watermarks(8, 5));
        fetch(3, 9);
        assertThat(leader.watermarks()).isEqualTo(new Watermarks(9, 9));
    }

    @Test
    void aProposedMemberHoldsTheHighWatermarkUntilItIsRefused() {
        cluster.changeIsr(1, 2);
        follow();
        fetch(3, 0);
        IsrChange expansion = isrChange().orElseThrow();
        assertThat(expansion.members()).containsOnlyKeys(1, 2, 3);
        leader.appended(4, 4);
        fetch(2, 4);
        assertThat(leader.watermarks().high()).isZero();
        assertThat(isrChange()).contains(expansion);
        leader.onIsrChangeDecided(expansion);
        assertThat(leader.watermarks().high()).isEqualTo(4);
    }

    @Test
    void aParkedFollowerLeavesTheIsrEvenIfItsSessionNeverHearsOfTheAppend() {
        fetch(2, 0);
        assertThat(leader.park(new FollowerFetch(2, cluster.epoch(2), 0, 0, 0, false), () -> nowMs))
                .isTrue();
        leader.appended(1, 1);
        fetch(3, 1);
        nowMs += LAG_MAX_MS + 1;

        assertThat(leader.isIdle()).isFalse();
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 3);
    }

    @Test
    void aFollowerThatKeepsUpStaysInSyncAndASilentOneLeaves() {
        for (int end = 1; end <= 20; end++) {
            nowMs += 100;
            leader.appended(end, end);
            fetch(2, end - 1);
        }
        IsrChange shrink = isrChange().orElseThrow();
        assertThat(shrink.members()).containsOnlyKeys(1, 2);
        assertThat(leader.watermarks().high()).isZero();
        cluster.apply(cluster.byLeader(shrink));
        follow();
        assertThat(leader.watermarks().high()).isEqualTo(19);
    }

    @Test
    void aSilentFollowerAtTheLogEndStaysInSyncUntilItLacksARecord() {
        leader.appended(4, 4);
        fetch(2, 4);
        fetch(3, 4);
        nowMs += 10 * LAG_MAX_MS;
        fetch(2, 4);
        assertThat(isrChange()).isEmpty();
        leader.appended(5, 5);
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 2);
    }

    @Test
    void whatAFollowerAcknowledgedBeforeItsRestartDoesNotReadmitIt() {
        leader.appended(4, 4);
        fetch(3, 4);
        cluster.restart(3, false);
        follow();
        assertThat(isrChange()).isEmpty();
        fetch(3, 4);
        assertThat(isrChange().orElseThrow().members()).containsEntry(3, cluster.epoch(3));
    }

    @Test
    void aNewLeaderDistrustsItsHighWatermarkUntilItCoversTheInheritedLog() {
        ReplicaState successor = new ReplicaState(PARTITION, 2, new Watermarks(3, 3), 7, 7);
        successor.follow(cluster.partition(), 2, nowMs);
        cluster.fence(1);
        successor.follow(cluster.partition(), 2, nowMs);
        assertThat(successor.watermarksAreCurrent()).isFalse();
        successor.onFetch(new FollowerFetch(3, cluster.epoch(3), 0, 7, 0, false), nowMs);
        assertThat(successor.watermarksAreCurrent()).isFalse();
        successor.onFetch(new FollowerFetch(3, cluster.epoch(3), 1, 7, 0, false), nowMs);
        assertThat(successor.watermarksAreCurrent()).isTrue();
    }

    @Test
    void aFollowerJoinsOnlyWhenItHasDeletedWhatTheLeaderHas() {
        cluster.changeIsr(1, 2);
        follow();
        leader.appended(4, 4);
        startOffset = 2;
        fetch(3, 4);
        assertThat(isrChange()).isEmpty();
        followerStartOffset = 2;
        fetch(3, 4);
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 2, 3);
    }

    @Test
    void aFollowerJoinsOnlyWhenItHasEveryCommittedRecord() {
        cluster.changeIsr(1, 2);
        follow();
        leader.appended(4, 4);
        fetch(2, 4);
        fetch(3, 3);
        assertThat(isrChange()).isEmpty();
        fetch(3, 4);
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 2, 3);
    }

    private FollowerFetch servingFetch(long offset) {
        return new FollowerFetch(2, cluster.epoch(2), 0, offset, followerStartOffset, true);
    }

    @Test
    void anAcknowledgementFromBeforeATruncationCommitsNoLaterRecords() {
        leader.appended(10, 10);
        fetch(2, 10);
        fetch(3, 10);
        leader.replaced(0, 4, 4);
        cluster.apply(new LeaderEpochsRaised(List.of(new LeaderEpochRaised(PARTITION.topicId(), 0, 1))));
        follow();
        leader.appended(8, 8);
        assertThat(leader.watermarks().high()).isEqualTo(4);
        fetch(2, 8);
        assertThat(leader.apart(true)).containsExactly(3);
        fetch(3, 8);
        assertThat(leader.watermarks().high()).isEqualTo(8);
    }

    @Test
    void aFollowerTakesItsLeadersWatermarkWhichIsOutdatedOnceItIsElected() {
        ReplicaState follower = new ReplicaState(PARTITION, 2, Watermarks.ZERO, 0, 0);
        follower.follow(cluster.partition(), 2, nowMs);
        follower.appended(5, 5);
        follower.onLeaderWatermark(3);
        assertThat(follower.leads()).isFalse();
        assertThat(follower.watermarks().high()).isEqualTo(3);
        cluster.fence(1);
        follower.follow(cluster.partition(), 2, nowMs);
        assertThat(follower.watermarksAreCurrent()).isFalse();
    }

    @Test
    void aLeaderThatIsTheWholeIsrCommitsAtOnce() {
        cluster.changeIsr(1);
        leader.follow(cluster.partition(), 1, nowMs);
        leader.appended(3, 3);
        assertThat(leader.watermarks().high()).isEqualTo(3);
        assertThat(leader.apart(true)).isEmpty();
        assertThat(leader.apart(false)).containsExactly(2, 3);
    }

    @Test
    void aProposalLastsUntilThePartitionChanges() {
        cluster.changeIsr(1, 2);
        follow();
        fetch(2, 0);
        fetch(3, 0);
        IsrChange expansion = isrChange().orElseThrow();
        follow();
        assertThat(leader.isIdle()).isFalse();
        cluster.apply(cluster.byLeader(expansion));
        follow();
        assertThat(leader.isIdle()).isTrue();
    }

    @Test
    void aRepairRaisesTheLastStableOffsetOnlyInACommittedLog() {
        leader.appended(6, 2);
        fetch(2, 6);
        fetch(3, 6);
        leader.repaired(4);
        assertThat(leader.watermarks()).isEqualTo(new Watermarks(6, 4));
        leader.appended(7, 4);
        leader.repaired(7);
        assertThat(leader.watermarks()).isEqualTo(new Watermarks(6, 4));
    }

    @Test
    void aFetchIsRepeatedOnlyIfItsPredecessorWasSentRecords() {
        leader.appended(5, 5);
        fetch(2, 3);
        assertThat(leader.isRepeated(servingFetch(3))).isTrue();
        assertThat(leader.isRepeated(servingFetch(4))).isFalse();
        fetch(2, 5);
        assertThat(leader.isRepeated(servingFetch(5))).isFalse();
    }

    @Test
    void aFollowerServesTheOffsetsOfItsRecentFetch() {
        leader.appended(9, 9);
        nowMs = 500;
        followerStartOffset = 2;
        leader.onFetch(servingFetch(4), nowMs);
        fetch(3, 4);
        assertThat(LongStream.range(0, 9).filter(offset -> leader.followerServes(2, offset, 600, 100)))
                .containsExactly(2L, 3L, 4L);
        assertThat(leader.followerServes(2, 3, 601, 100)).isFalse();
        assertThat(leader.followerServes(3, 3, 500, 100)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"append", "truncation", "fetch"})
    void theRequestsOfAParkedFollowerCountUntilSomethingChanges(String change) {
        fetch(2, 0);
        assertThat(leader.park(servingFetch(0), () -> nowMs))
                .as("not its last fetch")
                .isFalse();
        leader.onFetch(servingFetch(0), nowMs);
        assertThat(leader.park(servingFetch(0), () -> nowMs)).isTrue();
        nowMs = 5_000;
        assertThat(leader.followerServes(2, 0, nowMs, 0)).isTrue();
        nowMs = 6_000;
        switch (change) {
            case "append" -> leader.appended(1, 1);
            case "truncation" -> leader.replaced(0, 0, 0);
            default -> leader.onFetch(servingFetch(0), nowMs);
        }
        nowMs += LAG_MAX_MS;
        assertThat(leader.followerServes(2, 0, nowMs, LAG_MAX_MS)).isTrue();
        assertThat(leader.followerServes(2, 0, nowMs, LAG_MAX_MS - 1)).isFalse();
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 2);
    }

    @Test
    void aDeletionWaitsForTheFollowersThatRunOrCouldBeElected() {
        followerStartOffset = 3;
        fetch(3, 0);
        followerStartOffset = 7;
        fetch(2, 0);
        assertThat(leader.lowestFollowerStart(cluster.state().brokers())).isEqualTo(3);
        cluster.fence(3, 2);
        follow();
        assertThat(leader.lowestFollowerStart(cluster.state().brokers())).isEqualTo(7);
    }

    @Test
    void aBrokerWithoutAReplicaCountsForNothing() {
        FollowerFetch stranger = new FollowerFetch(9, 1, 0, 0, 0, true);
        leader.onFetch(stranger, nowMs);
        assertThat(leader.isRepeated(stranger)).isFalse();
        assertThat(leader.park(stranger, () -> nowMs)).isFalse();
        assertThat(leader.followerServes(9, 0, nowMs, LAG_MAX_MS)).isFalse();
    }

    @Test
    void onlyTheLastFetchOfTheCurrentEpochAtTheCommittedLogEndIsParked() {
        leader.appended(4, 4);
        leader.onFetch(servingFetch(3), nowMs);
        assertThat(leader.park(servingFetch(3), () -> nowMs))
                .as("below the log end")
                .isFalse();
        leader.onFetch(servingFetch(4), nowMs);
        assertThat(leader.park(servingFetch(4), () -> nowMs))
                .as("not committed")
                .isFalse();
        fetch(3, 4);
        long epoch = cluster.epoch(2);
        assertThat(List.of(
                        new FollowerFetch(2, epoch + 1, 0, 4, 0, true),
                        new FollowerFetch(2, epoch, 1, 4, 0, true),
                        new FollowerFetch(2, epoch, 0, 3, 0, true),
                        new FollowerFetch(2, epoch, 0, 4, 1, true)))
                .noneMatch(fetch -> leader.park(fetch, () -> nowMs));
        assertThat(leader.park(servingFetch(4), () -> nowMs)).isTrue();
    }

    @Test
    void aLateFetchOfAFollowersPreviousProcessCommitsNothing() {
        leader.appended(4, 4);
        fetch(3, 4);
        fetch(2, 1);
        leader.onFetch(new FollowerFetch(2, cluster.epoch(2) - 1, 0, 4, 0, false), nowMs);
        assertThat(leader.watermarks().high()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"RECOVERED, true", "LOST, false", "OFFLINE, false"})
    void aReplicaWhoseLogIsLostOrOfflineDoesNotJoin(ReplicationChange.Failure failure, boolean joins) {
        cluster.apply(new ReplicationChange.ReplicasFailed(3, cluster.epoch(3), failure, List.of(PARTITION)));
        follow();
        fetch(2, 0);
        fetch(3, 0);
        assertThat(isrChange().isPresent()).isEqualTo(joins);
    }

    @Test
    void aDeletionWaitsForALastKnownEligibleReplicaThatIsDown() {
        followerStartOffset = 7;
        fetch(2, 0);
        cluster.fence(3, 2);
        cluster.restart(2, false);
        cluster.fence(2);
        follow();
        assertThat(cluster.partition().lastKnownElr()).containsExactly(2);
        assertThat(leader.lowestFollowerStart(cluster.state().brokers())).isEqualTo(7);
    }

    @Test
    void manyUncommittedAppendsOnlyDelayTheLastStableOffset() {
        LongStream.rangeClosed(1, 2_000).forEach(end -> leader.appended(end, end));
        fetch(2, 2_000);
        fetch(3, 1_500);
        assertThat(leader.watermarks()).isEqualTo(new Watermarks(1_500, 1_023));
        fetch(3, 2_000);
        assertThat(leader.watermarks()).isEqualTo(new Watermarks(2_000, 2_000));
    }

    @Test
    void aFollowerJoinsANewLeaderOnlyWithAllThatThePreviousOneMayHaveCommitted() {
        cluster.changeIsr(1, 2);
        ReplicaState successor = new ReplicaState(PARTITION, 2, new Watermarks(3, 3), 7, 7);
        successor.follow(cluster.partition(), 2, nowMs);
        cluster.fence(1);
        successor.follow(cluster.partition(), 2, nowMs);
        successor.appended(9, 9);

        for (long offset = 3; offset <= 7; offset++) {
            successor.onFetch(new FollowerFetch(3, cluster.epoch(3), 1, offset, 0, false), nowMs);

            assertThat(successor
                            .isrChange(cluster.state().brokers(), 0, nowMs, LAG_MAX_MS)
                            .isPresent())
                    .as("at %d", offset)
                    .isEqualTo(offset == 7);
        }
    }

    @Test
    void nothingIsCommittedBelowTheMinimumIsr() {
        cluster.changeIsr(1);
        follow();
        leader.appended(4, 4);
        fetch(2, 4);

        assertThat(leader.watermarks().high()).isZero();
    }

    @Test
    void aFollowerOutsideTheProposedIsrDoesNotHoldTheHighWatermark() {
        cluster.changeIsr(1);
        leader.follow(cluster.partition(), 1, nowMs);
        fetch(2, 0);
        assertThat(isrChange().orElseThrow().members()).containsOnlyKeys(1, 2);
        leader.appended(4, 4);
        fetch(2, 3);

        assertThat(leader.watermarks().high()).isEqualTo(3);
    }

    @Test
    void aLeaderIsIsolatedOnlyIfItHasInSyncFollowersAndAllLag() {
        fetch(2, 0);
        assertThat(leader.isIsolated(LAG_MAX_MS, LAG_MAX_MS)).isFalse();
        assertThat(leader.isIsolated(LAG_MAX_MS + 1, LAG_MAX_MS)).isTrue();
        nowMs = 1;
        fetch(3, 0);
        assertThat(leader.isIsolated(LAG_MAX_MS + 1, LAG_MAX_MS)).isFalse();
        cluster.changeIsr(1);
        follow();
        assertThat(leader.isIsolated(9 * LAG_MAX_MS, LAG_MAX_MS)).isFalse();
    }
}
