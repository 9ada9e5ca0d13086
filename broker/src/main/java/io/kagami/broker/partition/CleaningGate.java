package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.LogOptions;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.platform.Platform;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/**
 * Lets retention and compaction run on a mirror topic only with limits that its mirror has compared with the source's. The gate is closed after a
 * restart, and from the moment that a changed broker default reaches the log. Thread-safe.
 *
 * <p>The source may change its limits, and at once write records that only the new ones keep. So a record also stays until a comparison has begun after
 * its append.
 */
public final class CleaningGate {
    private final Map<Uuid, Limits> allowed = new ConcurrentHashMap<>();

    private final Map<Uuid, Ends> ends = new ConcurrentHashMap<>();

    /** By mirror and topic. */
    private final Map<String, Map<Uuid, List<CutHold>>> holds = new ConcurrentHashMap<>();

    private final CutReads reads = new CutReads(() -> TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime()));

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

    /** The end offsets by partition, when the last comparison ended and when the one before it did. */
    private record Ends(List<Long> last, List<Long> previous) {}

    /** A comparison has ended, and has thereby covered the records that this node had when the previous one ended. */
    public void onCompared(Uuid topicId, List<Long> endOffsets) {
        ends.compute(topicId, (id, known) -> new Ends(endOffsets, known == null ? List.of() : known.last()));
    }

    /** The offset below which the records are older than the last comparison. */
    long comparedEnd(Uuid topicId, int partition) {
        Ends known = ends.get(topicId);
        if (known == null) {
            return RemovalHolds.NONE;
        }
        return partition < known.previous().size() ? known.previous().get(partition) : 0;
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
        reads.onHolds(mirror, byTopic);
    }

    /** What the cut of the topic's mirror needs of a partition, until a stop has made it writable. */
    public CutHold hold(ClusterImage image, Uuid topicId, int partition) {
        String mirror = mirrorWithCut(image, topicId, partition);
        if (mirror == null) {
            return CutHold.NONE;
        }
        Map<Uuid, List<CutHold>> byTopic = holds.get(mirror);
        if (byTopic != null && !byTopic.containsKey(topicId)) {
            return CutHold.NONE;
        }
        return byTopic == null || partition >= byTopic.get(topicId).size()
                ? CutHold.ALL
                : byTopic.get(topicId).get(partition);
    }

    /** See {@link CutReads#limit}. */
    long committedReadLimit(ClusterImage image, Uuid topicId, int partition) {
        String mirror = mirrorWithCut(image, topicId, partition);
        return mirror == null ? Partition.NO_LIMIT : reads.limit(mirror, topicId, partition);
    }

    /** Null unless the partition is read-only, and its mirror keeps a cut. */
    private static String mirrorWithCut(ClusterImage image, Uuid topicId, int partition) {
        return image.topic(topicId)
                .filter(topic -> topic.mirror() != null
                        && partition < topic.partitions()
                        && topic.partition(partition).mirroring().readOnly())
                .map(topic -> image.mirrors().get(topic.mirror()))
                .filter(MirrorSpec::keepsCut)
                .map(MirrorSpec::name)
                .orElse(null);
    }

    /** Forgets the topics that are no longer mirrored. */
    void prune(ClusterImage image) {
        holds.keySet().retainAll(image.mirrors().keySet());
        reads.retain(image.mirrors().keySet());
        Predicate<Uuid> ended =
                id -> image.topic(id).filter(TopicImage::mirrored).isEmpty();
        allowed.keySet().removeIf(ended);
        ends.keySet().removeIf(ended);
    }
}
