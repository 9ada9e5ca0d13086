package io.kagami.broker.mirror.ports;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.mirror.kept.HandoverFixture;
import io.kagami.broker.mirror.kept.KeptStore;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the ports of a push and a stop confirm, although the metadata ignores a stale record without an error. */
class PushPortsTest extends HandoverFixture {
    private static final MirrorPartition ORIGIN = new MirrorPartition("m", "t", ID, 0);

    private ClusterPushes pushes(Partitions partitions) {
        return new ClusterPushes(leader(), partitions, null, new KeptStore(leader(), null, Optional.empty()));
    }

    @ParameterizedTest
    @CsvSource({"0, 0, true", "1, 0, false", "0, 1, false"})
    void progressCountsAsStoredOnlyForTheCurrentPushAndLeader(long laterPush, int laterEpoch, boolean stored) {
        int epoch = cluster.partition().electedEpoch() + laterEpoch;

        try (ClusterPushes pushes = pushes(null)) {
            assertThat(get(pushes.store(
                            ORIGIN,
                            topic().push().id() + laterPush,
                            epoch,
                            PushProgress.NEW.ownedBy(PushProgress.NEW.generation() + 1, epoch))))
                    .isEqualTo(stored);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "WRITABLE, true,  true,  3, 3",
        "WRITABLE, true,  true,  9, 4",
        "OFFLINE,  true,  true,  9,",
        "WRITABLE, false, true,  9,",
        "WRITABLE, true,  false, 9,"
    })
    void onlyStableRecordsOfASettledLogArePushed(
            Partition.Mode mode, boolean settled, boolean current, long limit, Long pushable) {
        Partition log = fake(
                Partition.class,
                Map.of(
                        "mode",
                        mode,
                        "settled",
                        settled,
                        "watermarksAreCurrent",
                        current,
                        "pushableOffset",
                        limit,
                        "watermarks",
                        new Watermarks(6, 4),
                        "leaderEpoch",
                        0));

        try (ClusterPushes pushes = pushes(fake(Partitions.class, Map.of("get", Optional.of(log))))) {
            assertThat(pushes.log(ORIGIN).map(found -> found.pushableOffset()))
                    .isEqualTo(Optional.ofNullable(pushable));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, NONE", "1, NOT_LEADER_OR_FOLLOWER"})
    void onlyTheLeaderLearnsThatItsRestoreAndItsReleaseAreStored(int laterEpoch, Errors error) {
        handOver(false);
        truncate();
        long stopId = stop(Permit.FORCE);
        int epoch = cluster.partition().electedEpoch() + laterEpoch;

        assertThat(errorOf(new ClusterRetainedRecords(leader(), null, null).storeRestored(ORIGIN, epoch, stopId, 200)))
                .isEqualTo(error);
        try (MirrorChanges changes = new MirrorChanges(leader(), InstantSource.system(), Runnable::run)) {
            assertThat(errorOf(changes.release(PARTITION, epoch))).isEqualTo(error);
        }
        assertThat(cluster.partition().mirroring().readOnly()).isEqualTo(error != Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "true, 1"})
    void neitherAWritableLogNorThatOfAnotherLeaderIsTruncated(boolean mirrored, int laterEpoch) {
        if (mirrored) {
            handOver(false);
            truncate();
        }
        long index = cluster.state().index();

        try (MirrorChanges changes = new MirrorChanges(leader(), InstantSource.system(), retry -> {})) {
            assertThat(errorOf(changes.truncate(
                            PARTITION, cluster.partition().electedEpoch() + laterEpoch, Truncation.restartAt(0))))
                    .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        }
        assertThat(cluster.state().index()).isEqualTo(index);
    }

    @Test
    void aRestoreGetsNothingFromOutsideItsRangeAndWaitsForAHolderThatIsDown() {
        RetainedRecords retained =
                new ClusterRetainedRecords(leader(), null, new KeptStore(leader(), null, Optional.empty()));
        long pushId = topic().push().id();
        cluster.fence(2);
        assertThat(errorOf(retained.read(2, ORIGIN, pushId, 40))).isEqualTo(Errors.BROKER_NOT_AVAILABLE);

        store(range.from(50).orElseThrow());

        assertThat(get(retained.read(2, ORIGIN, pushId, 49)).remaining()).isZero();
        assertThat(get(retained.read(2, ORIGIN, pushId, 200)).remaining()).isZero();
    }

    @Test
    void onlyTheLeaderHasAnEpochAndItIsSettledOnlyAfterItsTruncation() {
        ClusterLeadership leader = new ClusterLeadership(leader(), null);
        ClusterLeadership follower = new ClusterLeadership(cluster.asNode(2, null), null);
        assertThat(leader.released(ORIGIN)).isTrue();
        handOver(false);
        assertThat(leader.settled(ORIGIN)).isFalse();
        truncate();

        assertThat(List.of(leader.settled(ORIGIN), follower.settled(ORIGIN), leader.released(ORIGIN)))
                .containsExactly(true, false, false);
        assertThat(leader.electedEpoch(ORIGIN)).isEqualTo(cluster.partition().electedEpoch());
        assertThat(follower.electedEpoch(ORIGIN)).isEqualTo(Leadership.NONE);
    }
}
