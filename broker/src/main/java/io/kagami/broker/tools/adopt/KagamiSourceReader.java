package io.kagami.broker.tools.adopt;

import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.broker.tools.adopt.core.SourceCatalog;
import io.kagami.broker.tools.adopt.core.SourceLog;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads the directories of a stopped Kagami that has one voter. */
final class KagamiSourceReader {
    private static final int NODE_UNKNOWN = -1;

    private final ClusterState state;
    /** Whether there are several nodes, and stamps tell their directories apart. */
    private final boolean checksReplicas;

    KagamiSourceReader(Path metadataLog) {
        state = ClusterReader.read(metadataLog);
        checksReplicas = !state.brokers().singleNode()
                && state.brokers().nodes().stream()
                        .anyMatch(node -> !node.stamps().isEmpty());
    }

    Source read(List<Path> directories, boolean clean) throws IOException {
        List<SourceLog> logs = new ArrayList<>();
        for (Path directory : directories) {
            logs.addAll(new LogFinder(directory, checksReplicas ? owner(directory) : NODE_UNKNOWN, clean).find());
        }
        Map<String, SourceCatalog.Topic> topics = new TreeMap<>();
        for (TopicImage topic : state.topics().values()) {
            topics.put(
                    topic.name(),
                    new SourceCatalog.Topic(
                            topic.name(),
                            topic.id(),
                            topic.partitionImages().stream()
                                    .map(this::partition)
                                    .toList(),
                            topic.configs(),
                            topic.mirrored() ? topic.mirror() : null));
        }
        return new Source(
                "Kagami",
                directories,
                clean,
                new SourceCatalog(
                        state.clusterId(),
                        topics,
                        Set.of(),
                        state.nextProducerId(),
                        brokerConfigs(),
                        state.security().acls().stream().findAny().isPresent(),
                        notes()),
                logs);
    }

    private int owner(Path directory) throws IOException {
        for (var node : state.brokers().nodes()) {
            if (new StampFile(new FileDisk(), state.clusterId(), node.id())
                    .read(directory)
                    .isPresent()) {
                return node.id();
            }
        }
        return NODE_UNKNOWN;
    }

    private SourceCatalog.Partition partition(PartitionImage partition) {
        if (!checksReplicas) {
            return new SourceCatalog.Partition(
                    partition.leaderEpoch(), NODE_UNKNOWN, List.of(NODE_UNKNOWN), List.of(NODE_UNKNOWN));
        }
        List<Integer> complete = Stream.concat(partition.isr().stream(), partition.elr().stream())
                .toList();
        return new SourceCatalog.Partition(
                partition.leaderEpoch(),
                partition.leader(),
                partition.replicas(),
                complete.isEmpty() ? partition.lastKnownElr() : complete);
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!state.mirrors().isEmpty()) {
            notes.add("Its mirrors are not adopted: "
                    + String.join(
                            ", ", state.mirrors().keySet().stream().sorted().toList()) + ".");
        }
        if (!state.brokers().singleNode()) {
            notes.add(
                    "Adopt all topics of this cluster in one run. A topic that is adopted later can lose its committed group offsets.");
            if (!checksReplicas) {
                notes.add(
                        "Its directories do not name their nodes, so replicas are not checked. Use those of a node that was in sync.");
            }
        }
        return notes;
    }

    /** A broker's own dynamic configs override the cluster's defaults. */
    private Map<String, String> brokerConfigs() {
        Map<String, String> all = new HashMap<>(state.brokerConfigs().getOrDefault(ClusterImage.ALL_BROKERS, Map.of()));
        state.brokerConfigs().forEach((broker, own) -> {
            if (!broker.equals(ClusterImage.ALL_BROKERS) && !ClusterImage.isServerFile(broker)) {
                all.putAll(own);
            }
        });
        return all;
    }
}
