package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.role.RoleFlags;
import io.kagami.mirror.core.role.TopicRole;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * One topic.
 *
 * @param incarnation metadata index of its creation
 * @param configs overrides only, as they hold: see {@link OwnTopics}
 * @param mirror mirror it belongs to (also when stopped), or null
 * @param desired null unless {@code mirror} is set
 * @param sourceTopicId id at the source, zero when unknown or not mirrored
 * @param desiredIndex metadata index of the record that set {@code desired}; 0 without a mirror
 * @param permits what the operator allowed with that record
 * @param partitionImages by partition number
 * @param push null unless the topic has been pushed since it was last mirrored
 * @param formerSource the source cluster ID of the deleted mirror that it belonged to; null if there is none, or it has a mirror again
 * @param role replaced by the role that the other fields imply, and kept because deriving it visits the partitions of a stopped topic. Only the
 *     records and codecs of this package may combine those fields.
 */
public record TopicImage(
        String name,
        Uuid id,
        long incarnation,
        Map<String, String> configs,
        String mirror,
        Desired desired,
        Uuid sourceTopicId,
        long desiredIndex,
        Set<Flag> permits,
        List<PartitionImage> partitionImages,
        Push push,
        Forwarding forwarding,
        String formerSource,
        TopicRole role) {
    public TopicImage {
        configs = OwnTopics.settings(name, configs);
        List<PartitionImage> images = List.copyOf(partitionImages);
        partitionImages = images;
        role = new RoleFlags(mirror, desired, permits, forwarding, push)
                .role(() -> images.stream()
                        .anyMatch(partition -> partition.mirroring().readOnly()));
    }

    public TopicImage(
            String name,
            Uuid id,
            long incarnation,
            Map<String, String> configs,
            String mirror,
            Desired desired,
            Uuid sourceTopicId,
            long desiredIndex,
            Set<Flag> permits,
            List<PartitionImage> partitionImages,
            Push push,
            Forwarding forwarding) {
        this(
                name,
                id,
                incarnation,
                configs,
                mirror,
                desired,
                sourceTopicId,
                desiredIndex,
                permits,
                partitionImages,
                push,
                forwarding,
                null,
                null);
    }

    /** A topic whose partitions are not assigned yet. Those of a mirror topic are read-only. */
    public TopicImage(
            String name,
            Uuid id,
            long incarnation,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Desired desired,
            Uuid sourceTopicId,
            long desiredIndex,
            Set<Flag> permits) {
        this(
                name,
                id,
                incarnation,
                configs,
                mirror,
                desired,
                sourceTopicId,
                desiredIndex,
                permits,
                created(leaderEpochs, List.of()).stream()
                        .map(partition -> mirror == null ? partition : MirroringRules.started(partition))
                        .toList(),
                null,
                Forwarding.NONE);
    }

    /** @param replicas of each partition, or empty to leave them unassigned */
    static List<PartitionImage> created(List<Integer> leaderEpochs, List<List<Integer>> replicas) {
        return IntStream.range(0, leaderEpochs.size())
                .mapToObj(i ->
                        PartitionImage.created(replicas.isEmpty() ? List.of() : replicas.get(i), leaderEpochs.get(i)))
                .toList();
    }

    public int partitions() {
        return partitionImages.size();
    }

    public PartitionImage partition(int number) {
        return partitionImages.get(number);
    }

    /** A view of the leader epochs, by partition number. */
    public List<Integer> leaderEpochs() {
        return new AbstractList<>() {
            @Override
            public Integer get(int number) {
                return partition(number).leaderEpoch();
            }

            @Override
            public int size() {
                return partitions();
            }
        };
    }

    TopicImage withPartitions(List<PartitionImage> changed) {
        return with(configs, changed, push, forwarding, formerSource);
    }

    TopicImage withConfigs(Map<String, String> changed) {
        return with(changed, partitionImages, push, forwarding, formerSource);
    }

    TopicImage withPush(Push changed) {
        return with(configs, partitionImages, changed, forwarding, formerSource);
    }

    TopicImage withForwarding(Forwarding changed) {
        return with(configs, partitionImages, push, changed, formerSource);
    }

    TopicImage withFormerSource(String changed) {
        return with(configs, partitionImages, push, forwarding, changed);
    }

    private TopicImage with(
            Map<String, String> configs,
            List<PartitionImage> partitions,
            Push push,
            Forwarding forwarding,
            String formerSource) {
        return new TopicImage(
                name,
                id,
                incarnation,
                configs,
                mirror,
                desired,
                sourceTopicId,
                desiredIndex,
                permits,
                partitions,
                push,
                forwarding,
                formerSource,
                null);
    }

    TopicImage mapPartitions(UnaryOperator<PartitionImage> change) {
        return withPartitions(partitionImages.stream().map(change).toList());
    }

    RoleFlags flags() {
        return new RoleFlags(mirror, desired, permits, forwarding, push);
    }

    /** See {@link TopicRole#isStopping}. */
    public boolean stopping() {
        return role.isStopping();
    }

    /** See {@link TopicRole#isMirrored}. */
    public boolean mirrored() {
        return role.isMirrored();
    }

    /** Of the producers' aliases on the source; -1 unless the topic has been forwarded since its start. */
    public int aliasNamespace() {
        return forwarding.namespace();
    }

    /** The metadata index of the last change of its forwarding. */
    public long forwardingIndex() {
        return forwarding.index();
    }
}
