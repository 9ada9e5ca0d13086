package io.kagami.mirror.sync.configs;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Spares the source most reads of the topics that have no replica on this node. Such a node needs their configs only if it becomes the coordinator
 * while the source is down. It therefore reads a topic when the coordinator has changed the copy's configs, and otherwise in every tenth round. Used on
 * the mirror's loop only.
 */
final class ForeignTopics {
    private static final int ROUNDS_PER_READ = 10;

    private record Read(LocalTopic topic, Map<String, String> overrides, long round) {}

    private final MirrorContext mirror;
    private final Map<String, Read> reads = new HashMap<>();
    private long round;

    ForeignTopics(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** Begins a round, and returns the topics that it need not read. */
    Set<String> skipped() {
        round++;
        reads.values()
                .removeIf(read -> round - read.round() >= ROUNDS_PER_READ
                        || !read.equals(now(read.topic().name(), read.round())));
        return new HashSet<>(reads.keySet());
    }

    void onRead(Collection<String> topics) {
        // Null removes the entry.
        topics.forEach(topic -> reads.compute(topic, (same, earlier) -> now(topic, round)));
    }

    /** Null unless the topic exists without a replica on this node. */
    private Read now(String name, long readRound) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> !mirror.leadership().hostsReplicaOf(topic.topicId()))
                .map(topic -> new Read(topic, mirror.cluster().configs().overrides(name), readRound))
                .orElse(null);
    }
}
