package io.kagami.broker.mirror.ports;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.ConfigContext;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.mirror.core.Desired;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mirror m has the topic t, with a replica on each of two nodes. */
class ClusterMetadataPortTest {
    @AutoClose
    private HostedReplica replica;

    private ClusterMetadataPort port;

    @BeforeEach
    void start(@TempDir Path directory) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1, 2);
        Cluster node = replica.cluster.asNode(1, record -> {
            replica.apply(record);
            return completedFuture(replica.cluster.state());
        });
        port = new ClusterMetadataPort(
                node,
                replica.table,
                Map::of,
                2,
                null,
                null,
                fake(ConfigContext.class, Map.of("brokerConfigs", Map.of())));
    }

    @Test
    void noMirrorTakesAnInternalTopicOrGrowsThatOfAnother() {
        replica.apply(new TopicRecord.TopicCreated(
                OffsetsTopic.NAME, new Uuid(2, 2), List.of(0), Map.of(), null, Uuid.ZERO_UUID));

        assertThat(errorOf(
                        port.createMirrorTopic("m", OwnTopics.MIRROR_LEDGER, new Uuid(3, 3), Map.of(0, 0), Map.of())))
                .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
        assertThat(errorOf(port.adoptMirrorTopic("m", OffsetsTopic.NAME, new Uuid(2, 2), Set.of())))
                .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
        assertThat(port.creationProblem(OwnTopics.MIRROR_LEDGER, 1)).isPresent();
        assertThat(port.growMirrorTopic("other", "t", 1, 0)).isCompletedExceptionally();
        assertThat(port.growMirrorTopic("m", "t", 1, 0)).isCompleted();
    }

    @Test
    void aTopicNeedsAllPartitionsOfItsSource() {
        assertThat(errorOf(port.createMirrorTopic("m", "u", new Uuid(3, 3), Map.of(0, 0, 2, 0), Map.of())))
                .isEqualTo(Errors.INVALID_PARTITIONS);
    }

    @Test
    void aCopyIsNeverTakenForATopicThatWasCreatedHere() {
        replica.apply(new TopicRecord.TopicCreated("own", new Uuid(2, 2), List.of(0), Map.of(), null, Uuid.ZERO_UUID));
        replica.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        replica.apply(new ReplicationChange.MirrorsReleased(List.of(new ReplicationChange.Release(
                PARTITION,
                replica.cluster.partition().electedEpoch(),
                replica.cluster.state().index(),
                0))));
        replica.apply(new MirrorRecord.MirrorDeleted("m"));

        assertThat(port.wasCopied("t")).isTrue();
        assertThat(port.localCreationIndex("t")).isEmpty();
        assertThat(port.wasCopied("own")).isFalse();
        assertThat(port.localCreationIndex("own")).isPresent();
    }

    @Test
    void aPartitionIsUnavailableBelowItsMinimumIsrOrWithoutALeader() {
        replica.configure("min.insync.replicas", "2");
        assertThat(port.unavailablePartitions("t")).isEmpty();
        replica.fence(2);
        assertThat(port.unavailablePartitions("t")).containsExactly("t-0");
        replica.configure("min.insync.replicas", "1");
        assertThat(port.unavailablePartitions("t")).isEmpty();
        replica.fence(1);
        assertThat(port.unavailablePartitions("t")).containsExactly("t-0");
    }

    @Test
    void theProducerIdsPassACopiedOneUnlessItIsOfAnotherKagami() {
        long own = ProducerIdRange.of(port.clusterId()).first();
        for (long copied : List.of(7L, 8L, own, own + 1)) {
            get(port.passProducerId(copied));
            assertThat(replica.cluster.state().producerIdsPassed()).isEqualTo(copied + 1);
        }

        get(port.passProducerId(own + (1L << 36)));
        assertThat(replica.cluster.state().producerIdsPassed()).isEqualTo(own + 2);
    }
}
