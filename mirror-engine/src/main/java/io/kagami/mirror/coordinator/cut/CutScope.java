package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The logs that a cut covers, according to the source's metadata. A tracker follows one scope, and is replaced when that changes.
 *
 * @param topics the mirrored topics that the source still has, ordered by name
 * @param gone the other mirrored topics
 */
record CutScope(Local local, List<Topic> topics, Set<String> gone, Topic offsets, Topic states) {
    record Topic(String name, Uuid topicId, int partitions, long forwardingIndex) {
        static Topic of(LocalTopic topic) {
            return new Topic(topic.name(), topic.topicId(), topic.partitions(), topic.forwardingIndex());
        }

        List<PartitionName> all() {
            return IntStream.range(0, partitions)
                    .mapToObj(number -> new PartitionName(name, number))
                    .toList();
        }
    }

    /** What this cluster contributes to a scope. */
    record Local(List<Topic> topics, Map<MirrorKey, List<String>> filters) {
        static Local of(MirrorContext mirror) {
            return new Local(
                    mirrored(mirror).stream().map(Topic::of).toList(),
                    mirror.config().filters());
        }

        List<String> names() {
            return Stream.concat(
                            topics.stream().map(Topic::name),
                            Stream.of(InternalRecords.OFFSETS_TOPIC, InternalRecords.TRANSACTIONS_TOPIC))
                    .toList();
        }
    }

    static List<LocalTopic> mirrored(MirrorContext mirror) {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .sorted(Comparator.comparing(LocalTopic::name))
                .toList();
    }

    /** Requests the source's metadata. It fails with a {@link Halt} if no cut can be kept. */
    static CompletableFuture<CutScope> read(MirrorContext mirror, SourceCluster source) {
        Local local = Local.of(mirror);
        return Stages.<ClusterMetadata>of(
                        result -> source.metadata(local.names(), result::complete, result::completeExceptionally))
                .thenApply(metadata -> of(mirror, source, local, metadata));
    }

    private static CutScope of(MirrorContext mirror, SourceCluster source, Local local, ClusterMetadata metadata) {
        Topic offsets = internal(metadata, InternalRecords.OFFSETS_TOPIC);
        Topic states = internal(metadata, InternalRecords.TRANSACTIONS_TOPIC);
        Set<String> gone = new TreeSet<>();
        for (Topic topic : local.topics()) {
            ClusterMetadata.Topic found = metadata.topics().get(topic.name());
            boolean same = mirror.cluster()
                    .topic(topic.name())
                    .filter(own -> source.same(SourceKey.of(own, 0)))
                    .isPresent();
            if (found == null || found.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code() || !same) {
                gone.add(topic.name());
            } else if (found.partitions().size() > topic.partitions()) {
                throw new Halt(StatusCode.CUT_WAITS_FOR_TOPICS.of(topic.name() + "-" + topic.partitions()));
            }
        }
        return new CutScope(
                local,
                local.topics().stream()
                        .filter(topic -> !gone.contains(topic.name()))
                        .toList(),
                gone,
                offsets,
                states);
    }

    private static Topic internal(ClusterMetadata metadata, String name) {
        ClusterMetadata.Topic found = metadata.topics().get(name);
        if (found != null && found.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            throw new Halt(StatusCode.CUT_DENIED.of(name));
        } else if (found == null || found.partitions().isEmpty()) {
            throw new Halt(StatusCode.CUT_TOPIC_HIDDEN.of(name));
        }
        return new Topic(name, found.topicId(), found.partitions().size(), 0);
    }

    List<PartitionName> mirroredPartitions() {
        return topics.stream().flatMap(topic -> topic.all().stream()).toList();
    }
}
