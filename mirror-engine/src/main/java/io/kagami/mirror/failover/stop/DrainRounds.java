package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.failover.stop.core.DrainRound;
import io.kagami.mirror.forward.coordinator.ForwardReport;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse.Producers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/** What a drain and its dry run have read, from which both build the input of their decisions. */
record DrainRounds(MirrorContext mirror, StatusSnapshot statuses, Map<String, ForwardReport> forwards) {
    static final String IN_USE = "applications still use the source";

    DrainRound.Topic of(LocalTopic topic, ClusterMetadata metadata, Map<SourceKey, End> ends, DrainSilence silence) {
        ClusterMetadata.Topic onSource = metadata.topics().get(topic.name());
        if (onSource == null || onSource.errorCode() != 0) {
            Errors error = onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode());
            return unread(topic, StatusCode.DRAIN_NO_METADATA.of("error", error));
        }
        List<PartitionStatus> parts = statuses.of(topic.name());
        List<Notice> obstacles = new ArrayList<>();
        if (onSource.partitions().size() != parts.size()) {
            obstacles.add(StatusCode.DRAIN_PARTITIONS_DIFFER.of(
                    "sourcePartitions", onSource.partitions().size(), "partitions", parts.size()));
        }
        silence.obstacle(topic.name()).ifPresent(obstacles::add);
        ForwardReport forwarded = forwards.get(topic.name());
        if (forwarded != null) {
            obstacles.addAll(forwarded.obstacles());
        }
        return new DrainRound.Topic(
                topic.name(),
                forwarded != null,
                obstacles,
                parts.stream()
                        .map(part -> new DrainRound.Partition(
                                part,
                                ends.getOrDefault(
                                        SourceKey.of(topic, part.id().partition()),
                                        End.unknown("the partition is new")),
                                mirror.cluster().lacksSpace(part.id())))
                        .toList(),
                silence.producers(topic.name()));
    }

    /** A topic of which the source has told nothing. */
    DrainRound.Topic unread(LocalTopic topic, Notice cause) {
        return new DrainRound.Topic(
                topic.name(), forwards.containsKey(topic.name()), List.of(cause), List.of(), Producers.NONE);
    }

    static Reason describe(List<Notice> obstacles) {
        return Reason.of(context -> Texts.some(
                obstacles.stream().map(obstacle -> obstacle.cause(context)).toList()));
    }
}
