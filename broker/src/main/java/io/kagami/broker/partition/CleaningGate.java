package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.LogOptions;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.cut.CutHold;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

/**
 * Lets retention and compaction run on a mirror topic only with limits that its mirror has compared with the source's. The gate is closed after a
 * restart, and from the moment that a changed broker default reaches the log. Thread-safe.
 */
public final class CleaningGate {
    private final Map<Uuid, Limits> allowed = new ConcurrentHashMap<>();

    /** By mirror and topic. */
    private final Map<String, Map<Uuid, List<CutHold>>> holds = new ConcurrentHashMap<>();

    private record Limits(boolean delete, long ms, long bytes, boolean compact, long tombstoneMs, long minLagMs) {
        static Limits of(LogOptions options) {
            LogOptions.Retention retention = options.retention();
            LogOptions.Compaction compaction = options.compaction();
            return new Limits(
                    retention.enabled(),
                    retention.ms(),
                    retention.bytes(),
                    compaction.enabled(),
                    compaction.deleteRetentionMs(),
                    compaction.minLagMs());
        }
    }

    public void allow(Uuid topicId, LogOptions options) {
        allowed.put(topicId, Limits.of(options));
    }

    public void suspend(Uuid topicId) {
        allowed.remove(topicId);
    }

    boolean allows(Uuid topicId, LogOptions options) {
        return Limits.of(options).equals(allowed.get(topicId));
    }

    /** See {@link io.kagami.mirror.ports.LocalConfigs#hold(String, Map)}. */
    public void hold(String mirror, Map<Uuid, List<CutHold>> byTopic) {
        holds.put(mirror, byTopic);
    }

    /** What the cut of the topic's mirror needs of a partition, until a stop has made it writable. */
    public CutHold hold(ClusterImage image, Uuid topicId, int partition) {
        MirrorSpec mirror = image.topic(topicId)
                .filter(topic -> topic.mirror() != null
                        && partition < topic.partitions()
                        && topic.partition(partition).mirroring().readOnly())
                .map(topic -> image.mirrors().get(topic.mirror()))
                .orElse(null);
        // A coordinator of an earlier release keeps no cut, and would never send the holds.
        if (mirror == null
                || !MirrorConfig.keepsCut(mirror.configs())
                || !image.brokers().supports(Feature.FAILOVER_OPTIONS)) {
            return CutHold.NONE;
        }
        Map<Uuid, List<CutHold>> byTopic = holds.get(mirror.name());
        if (byTopic != null && !byTopic.containsKey(topicId)) {
            return CutHold.NONE;
        }
        return byTopic == null || partition >= byTopic.get(topicId).size()
                ? CutHold.ALL
                : byTopic.get(topicId).get(partition);
    }

    /** Forgets the topics that are no longer mirrored. */
    void prune(ClusterImage image) {
        holds.keySet().retainAll(image.mirrors().keySet());
        allowed.keySet()
                .removeIf(id -> image.topic(id).filter(TopicImage::mirrored).isEmpty());
    }
}
