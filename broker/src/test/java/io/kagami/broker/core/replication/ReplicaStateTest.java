package io.kagami.broker.core.replication;

import static io.kagami.broker.core.cluster.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.cluster.ReplicationChange.IsrChange;
import io.kagami.broker.core.cluster.TestCluster;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
}
