package io.kagami.mirror.sync.core;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The source's end offsets after a sync that has found new group offsets. All times are on the mirror's clock.
 *
 * @param readAtMs when the end offsets were first read
 * @param covered whether all partitions that are not excused have been seen to pass them
 * @param syncedAtMs by topic, the last time at which the source had no newer group offsets
 * @param ends by topic and partition
 */
public record SyncRound(
        long id, long readAtMs, boolean covered, Map<Uuid, Long> syncedAtMs, Map<Uuid, List<End>> ends) {
    /**
     * @param offset -1 if it is not known
     * @param excuse why the round does not wait for the partition; null if it does
     */
    public record End(long offset, Shortfall excuse) {
        static final End UNKNOWN = new End(-1, null);

        /** Any end offset that was read after the group offsets is valid. The lower one is closer to them, and survives a truncation of the source. */
        End with(long later) {
            return later >= 0 && (offset < 0 || later < offset) ? new End(later, excuse) : this;
        }
    }

    End end(Uuid topicId, int partition) {
        List<End> ofTopic = ends.getOrDefault(topicId, List.of());
        return partition < ofTopic.size() ? ofTopic.get(partition) : End.UNKNOWN;
    }

    /** The partition's last stable offset, or what an earlier observation has shown of it; -1 if neither is known. */
    public long stableOffset(Uuid topicId, int partition, Progress progress) {
        End end = end(topicId, partition);
        return progress.stableOffset() < 0 && covered && end.excuse() == null ? end.offset() : progress.stableOffset();
    }

    boolean isPassed(Uuid topicId, int partition, Progress progress) {
        long end = end(topicId, partition).offset();
        return end == 0 || (end > 0 && stableOffset(topicId, partition, progress) >= end);
    }

    boolean waitsFor(Uuid topicId, int partition, Progress progress) {
        return end(topicId, partition).excuse() == null && !isPassed(topicId, partition, progress);
    }

    /** Null if the partition has passed the round. */
    public Shortfall shortfall(Uuid topicId, int partition, Progress progress) {
        End end = end(topicId, partition);
        if (isPassed(topicId, partition, progress)) {
            return null;
        } else if (end.excuse() != null || progress.halted() != null) {
            return end.excuse() != null ? end.excuse() : progress.halted();
        } else if (end.offset() < 0 || progress.stableOffset() < 0) {
            return Shortfall.UNKNOWN;
        }
        return progress.highWatermark() >= end.offset() ? Shortfall.OPEN_TRANSACTION : Shortfall.BEHIND;
    }

    SyncRound with(Map<Uuid, List<End>> other) {
        return new SyncRound(id, readAtMs, covered, syncedAtMs, other);
    }
}
