package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.log.LogOptions;
import io.kagami.log.StorageFault;
import io.kagami.mirror.core.cut.CutHold;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogUpkeepTest {
    @TempDir
    Path directory;

    private HostedReplica replica;

    @AfterEach
    void close() {
        replica.close();
    }

    private LogUpkeep host(LogOptions options, String mirror, Integer... replicas) {
        replica = new HostedReplica(directory, options, mirror, replicas);
        return replica.table.upkeep();
    }

    @Test
    void aLogThatHasFailedIsLeftAloneAndItsPartitionGoesOffline() throws IOException {
        LogUpkeep upkeep = host(HostedReplica.COMPACTED, null, 1);
        Cleanable cleanable = upkeep.cleanables().get(0);
        assertThat(upkeep.downloadables()).hasSize(1);
        cleanable.look().run();
        Files.move(directory.resolve("t-0"), directory.resolve("moved"));
        replica.run(log -> assertThatThrownBy(() -> log.rollIfActive(4)).isInstanceOf(StorageFault.class));
        assertThat(replica.partition.mode()).isEqualTo(Partition.Mode.WRITABLE);
        assertThat(upkeep.cleanables()).isEmpty();
        assertThat(upkeep.downloadables()).isEmpty();
        assertThat(upkeep.evictedBeyondCut()).isEmpty();
        upkeep.rollDue(Long.MAX_VALUE / 2);
        cleanable.look().run();
        replica.run(log -> assertThat(replica.partition.mode()).isEqualTo(Partition.Mode.OFFLINE));
    }

    @Test
    void aPartitionWithoutALogHasNoUpkeep() throws IOException {
        LogUpkeep upkeep = host(HostedReplica.COMPACTED, null, 1);
        Files.createFile(directory.resolve("u-0"));
        replica.apply(new TopicRecord.TopicCreated(
                "u", new Uuid(2, 2), List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(1))));
        assertThat(((LocalPartition) replica.table.replica("u", 0).orElseThrow()).log())
                .isNull();
        upkeep.rollDue(1);
        assertThat(upkeep.cleanables()).hasSize(1);
        assertThat(upkeep.downloadables()).hasSize(1);
        assertThat(upkeep.evictedBeyondCut()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"3, true", "4, false"})
    void aReplicaIsBeyondItsCutOnlyIfItHasEvictedLaterRecords(long cutOffset, boolean beyond) {
        LogUpkeep upkeep = host(HostedReplica.PLAIN, "m", 1);
        replica.run(log -> log.evictBelow(4));
        assertThat(upkeep.evictedBeyondCut()).as("no cut is stored").isEmpty();
        replica.table.cleaning().hold("m", Map.of(PARTITION.topicId(), List.of(new CutHold(cutOffset, cutOffset, 0))));
        assertThat(upkeep.evictedBeyondCut()).hasSize(beyond ? 1 : 0);
    }

    @Test
    void aFollowerOfAMirrorPartitionAppliesNoRetention() {
        host(HostedReplica.PLAIN.with(new LogOptions.Retention(true, 1, -1, 0)), "m", 2, 1)
                .retain(1_000);
        replica.run(log -> replica.partition.remover().retain(1_000));
        replica.assertLog(0, 6);
    }

    @Test
    void nothingIsEvictedUnderOtherMetadataOrWithoutTiering() {
        host(HostedReplica.PLAIN.with(new LogOptions.Tiering(LogOptions.Tiering.Mode.ON, -1, -1)), null, 1);
        Evictable evictable =
                new Evictable(replica.partition, new RemovalHolds(replica.table::image, replica.table.cleaning()));
        assertThat(evictable.agreedEnd(replica.cluster.state())).isEqualTo(6);
        assertThat(evictable.agreedEnd(ClusterState.EMPTY)).isZero();
        replica.run(log -> log.reconfigure(HostedReplica.PLAIN));
        assertThat(evictable.agreedEnd(replica.cluster.state())).isZero();
    }
}
