package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The topics about which a cut says something.
 *
 * @param topics the mirrored ones, whether they are inside the cut or not
 * @param missed the last topics that kept transactions have used, and that were never mirrored or have failed over
 * @param undiscovered topics with partitions that the cut lacks, and that can have the output of its plain offsets
 */
record CutScope(List<Topic> topics, NewTopics newTopics, List<String> missed, List<String> undiscovered) {
    record Topic(String name, Uuid topicId, int partitions, long forwardingIndex) {
        static Topic of(LocalTopic topic) {
            return new Topic(topic.name(), topic.topicId(), topic.partitions(), topic.forwardingIndex());
        }

        /**
         * One of Kafka's internal topics. It has no partitions if the source does not show it, because Kafka creates it for its first user. It fails with
         * a {@link Halt} if the source denies it.
         */
        static Topic internal(ClusterMetadata metadata, String name) {
            ClusterMetadata.Topic found = metadata.topics().get(name);
            if (found != null && found.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
                throw new Halt(StatusCode.CUT_DENIED.of("name", name));
            } else if (found == null || found.partitions().isEmpty()) {
                return new Topic(name, Uuid.ZERO_UUID, 0, 0);
            }
            return new Topic(name, found.topicId(), found.partitions().size(), 0);
        }

        boolean isMissing() {
            return partitions == 0;
        }

        List<PartitionName> all() {
            return IntStream.range(0, partitions)
                    .mapToObj(number -> new PartitionName(name, number))
                    .toList();
        }
    }

    static List<LocalTopic> mirrored(MirrorContext mirror) {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .sorted(Comparator.comparing(LocalTopic::name))
                .toList();
    }
}
