package io.kagami.broker.group.core.record;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;

/**
 * The topology of a streams group.
 *
 * @param message is never changed; its subtopologies are sorted by ID
 */
public record StreamsTopology(Topology message) {
    /** Of a group whose topology is not in the log. */
    public static final StreamsTopology NONE = new StreamsTopology(new Topology());

    /** Copies it, without unknown tagged fields. */
    public static StreamsTopology of(Topology sent) {
        Topology copy = sent.duplicate();
        copy.subtopologies().sort(Comparator.comparing(Subtopology::subtopologyId));
        return new StreamsTopology(copy);
    }

    public int epoch() {
        return message.epoch();
    }

    public List<Subtopology> subtopologies() {
        return message.subtopologies();
    }

    /** The source, repartition and changelog topics. */
    public NavigableSet<String> topics() {
        NavigableSet<String> topics = new TreeSet<>();
        for (Subtopology each : subtopologies()) {
            topics.addAll(each.sourceTopics());
            topics.addAll(each.repartitionSinkTopics());
            internalTopics(each).forEach(topic -> topics.add(topic.name()));
        }
        return topics;
    }

    /** The topics that its active tasks consume. */
    public static List<String> inputs(Subtopology subtopology) {
        return Stream.concat(
                        subtopology.sourceTopics().stream(),
                        subtopology.repartitionSourceTopics().stream().map(TopicInfo::name))
                .distinct()
                .toList();
    }

    /** The topics that the coordinator creates for it. */
    public static List<TopicInfo> internalTopics(Subtopology subtopology) {
        return Stream.concat(
                        subtopology.repartitionSourceTopics().stream(), subtopology.stateChangelogTopics().stream())
                .toList();
    }
}
