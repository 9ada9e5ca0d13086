package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Leaderless;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** The roles according to the metadata. A mirror's coordinator is the leader of the partition of {@code __mirror_state} that its name hashes to. */
public record ClusterLeadership(Cluster cluster, CurrentImage currentImage) implements Leadership {

    public ClusterLeadership(Cluster cluster) {
        this(cluster, new CurrentImage(cluster));
    }

    @Override
    public int self() {
        return cluster.nodeId();
    }

    @Override
    public List<Integer> otherBrokers() {
        return cluster.image().brokers().active().stream()
                .map(BrokerImage::id)
                .filter(id -> id != self())
                .toList();
    }

    private Optional<PartitionImage> image(MirrorPartition partition) {
        return cluster.image().partition(new PartitionId(partition.topicId(), partition.partition()));
    }

    private int leaderOf(PartitionImage partition) {
        return partition.ledBy(self()) ? self() : partition.leader();
    }

    private int electedEpochOf(PartitionImage partition) {
        return partition.ledBy(self()) ? partition.electedEpoch() : NONE;
    }

    @Override
    public int leader(MirrorPartition partition) {
        return image(partition).map(this::leaderOf).orElse(NONE);
    }

    @Override
    public boolean hostsReplicaOf(Uuid topicId) {
        return cluster.image()
                .topic(topicId)
                .filter(topic -> IntStream.range(0, topic.partitions())
                        .anyMatch(partition -> topic.partition(partition).hostedBy(self())))
                .isPresent();
    }

    @Override
    public int electedEpoch(MirrorPartition partition) {
        return image(partition).map(this::electedEpochOf).orElse(NONE);
    }

    @Override
    public boolean settled(MirrorPartition partition) {
        return image(partition)
                .filter(image -> image.mirroring().settled(self()))
                .isPresent();
    }

    @Override
    public boolean released(MirrorPartition partition) {
        return image(partition).filter(image -> !image.mirroring().readOnly()).isPresent();
    }

    @Override
    public int coordinator(String mirror) {
        return cluster.image().coordinatorShard(mirror).map(this::leaderOf).orElse(NONE);
    }

    @Override
    public int coordinatorTerm(String mirror) {
        return cluster.image()
                .coordinatorShard(mirror)
                .map(this::electedEpochOf)
                .orElse(NONE);
    }

    @Override
    public String coordinatorRemedy(String mirror) {
        return Leaderless.remedy(
                cluster.image().coordinatorShard(mirror).stream().toList(),
                cluster.image().brokers());
    }

    @Override
    public String leaderRemedy(Collection<MirrorPartition> partitions) {
        return Leaderless.remedy(
                partitions.stream().flatMap(id -> image(id).stream()).toList(),
                cluster.image().brokers());
    }

    @Override
    public CompletionStage<?> catchUp() {
        return currentImage.get();
    }

    @Override
    public String quorumProblem() {
        return cluster.quorum().problem();
    }
}
