package io.kagami.broker.partition.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.core.FullDisks.Disk;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads a partition with three replicas and a minimum ISR of two. Its log ends at offset 10. */
class FullDisksTest {
    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);
    private final ReplicaState leader = new ReplicaState(PARTITION, 1, Watermarks.ZERO, 0, 0);

    @BeforeEach
    void replicate() {
        leader.follow(cluster.partition(), 2, 0);
        leader.appended(10, 10);
    }

    private static Disk full(int node) {
        return new Disk(node, "/data", false, true, Optional.empty());
    }

    private static Disk exhausted(int node) {
        return new Disk(node, "/data", true, true, Optional.empty());
    }

    private static FullDisks disks(Disk... disks) {
        return new FullDisks(List.of(disks));
    }

    private void fetch(int replica, long offset) {
        leader.onFetch(
                new FollowerFetch(
                        replica, cluster.epoch(replica), cluster.partition().leaderEpoch(), offset, 0, false),
                0);
    }

    private Optional<IsrChange> change(Disk... disks) {
        return disks(disks).shrinkIsr(cluster.state().brokers(), PARTITION, cluster.partition(), 2, leader.apart(true));
    }

    @Test
    void aFullLeaderResignsOnceItsFollowersHaveItsLog() {
        fetch(2, 10);
        fetch(3, 9);
        assertThat(change(full(1))).isEmpty();
        fetch(3, 10);
        assertThat(change(new Disk(1, "/data", false, false, Optional.empty()))).isEmpty();

        cluster.apply(cluster.byLeader(change(full(1)).orElseThrow()));

        assertThat(cluster.partition().leader()).isEqualTo(2);
        assertThat(cluster.partition().isr()).containsExactly(2, 3);
        assertThat(disks(full(1)).blocks(cluster.state(), PARTITION)).isFalse();
    }

    @Test
    void aResignationThatLeavesTooFewReplicasIsIgnored() {
        cluster.changeIsr(2);
        assertThat(cluster.partition().leader()).isEqualTo(1);
        assertThat(cluster.partition().isr()).containsExactly(1, 2, 3);
    }

    @Test
    void aFollowerThatHasStoppedLeavesTheIsrWithoutTheLagTime() {
        fetch(2, 10);
        fetch(3, 9);
        assertThat(change(full(3))).isEmpty();
        assertThat(change(exhausted(3)).orElseThrow().members()).containsOnlyKeys(1, 2);
        assertThat(disks(exhausted(3)).blocks(cluster.state(), PARTITION)).isFalse();
        assertThat(disks(exhausted(3)).needs(3, PARTITION, cluster.partition(), 2))
                .isFalse();
    }

    @Test
    void fullDisksNeverShrinkTheIsrBelowItsMinimum() {
        fetch(2, 9);
        fetch(3, 8);
        FullDisks all = disks(exhausted(1), exhausted(2), exhausted(3));
        assertThat(change(exhausted(1), exhausted(2), exhausted(3))).isEmpty();
        assertThat(all.needs(2, PARTITION, cluster.partition(), 2)).isTrue();
    }

    @Test
    void aLeaderWithRoomStopsForFollowersThatItNeeds() {
        assertThat(disks(full(2), full(3)).blocks(cluster.state(), PARTITION)).isTrue();
        cluster.fence(3);
        assertThat(disks(full(2)).blocks(cluster.state(), PARTITION)).isTrue();
        assertThat(FullDisks.NONE.blocks(cluster.state(), PARTITION)).isFalse();
    }

    @Test
    void aFullDirectoryAffectsOnlyItsOwnReplicas() {
        assertThat(disks(new Disk(1, "/a", true, true, Optional.of(Set.of()))).blocks(cluster.state(), PARTITION))
                .isFalse();
        assertThat(disks(new Disk(1, "/a", true, true, Optional.of(Set.of(PARTITION))))
                        .blocks(cluster.state(), PARTITION))
                .isTrue();
    }

    @Test
    void theDescriptionIsBounded() {
        FullDisks many = new FullDisks(
                IntStream.range(0, 100).mapToObj(FullDisksTest::full).toList());
        assertThat(many.describe().orElseThrow()).hasSizeLessThan(500);
        assertThat(FullDisks.NONE.describe()).isEmpty();
    }
}
