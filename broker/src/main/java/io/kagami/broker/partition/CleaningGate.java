package io.kagami.broker.partition;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.log.LogOptions;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

/**
 * Lets retention and compaction run on a mirror topic only with limits that its mirror has compared with the source's. The gate is closed after a
 * restart, and from the moment that a changed broker default reaches the log. Thread-safe.
 */
public final class CleaningGate {
    private final Map<Uuid, Limits> allowed = new ConcurrentHashMap<>();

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

    /** Forgets the topics that are no longer mirrored. */
    void prune(ClusterImage image) {
        allowed.keySet()
                .removeIf(id -> image.topic(id).filter(TopicImage::mirrored).isEmpty());
    }
}
