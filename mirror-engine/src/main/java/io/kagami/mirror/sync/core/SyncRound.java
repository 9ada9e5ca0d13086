package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.PartitionName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * The source's end offsets after a sync that has found new group offsets. All times are on the mirror's clock.
 *
 * @param readAtMs when the end offsets were first read
 * @param covered whether all partitions that are not excused have been seen to pass them
 * @param syncedAtMs by topic, the last time at which the source had no newer group offsets
 * @param ends by topic and partition
 * @param absent the source's partitions that the mirror has yet to create
 */
public record SyncRound(
        long id,
        long readAtMs,
        boolean covered,
        Map<Uuid, Long> syncedAtMs,
        Map<Uuid, List<End>> ends,
        Map<PartitionName, End> absent) {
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

        /** The first excuse stays, and null adds none. */
        End excused(Shortfall why) {
            return excuse == null ? new End(offset, why) : this;
        }

        /** Whether the partition has received nothing between two rounds. */
        boolean isUnchangedSince(End earlier) {
            return offset >= 0 && offset == earlier.offset;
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

    /** Whether logs with these end offsets, by topic and partition, have all that the source had after the round. */
    public boolean isWithin(Map<Uuid, List<Long>> logEnds) {
        return logEnds.entrySet().stream()
                .allMatch(topic -> IntStream.range(0, topic.getValue().size()).allMatch(partition -> {
                    long end = end(topic.getKey(), partition).offset();
                    return end >= 0 && end <= topic.getValue().get(partition);
                }));
    }

    boolean isPassed(Uuid topicId, int partition, Progress progress) {
        long end = end(topicId, partition).offset();
        return end == 0 || (end > 0 && stableOffset(topicId, partition, progress) >= end);
    }

    boolean waitsFor(Uuid topicId, int partition, Progress progress) {
        return end(topicId, partition).excuse() == null && !isPassed(topicId, partition, progress);
    }

    /** Null if the partition has passed the round. */
    Shortfall shortfall(Uuid topicId, int partition, Progress progress) {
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

    /** Whether the round waits for a partition that the mirror has yet to create. */
    boolean waitsFor(PartitionName at) {
        End end = absent.get(at);
        return end != null && end.offset() != 0 && end.excuse() == null;
    }

    /** The partitions that have not passed the round, ordered by name. */
    public SortedMap<PartitionName, Shortfall> shortfalls(List<TopicProgress> topics) {
        SortedMap<PartitionName, Shortfall> found =
                new TreeMap<>(Comparator.comparing(PartitionName::topic).thenComparingInt(PartitionName::partition));
        absent.forEach((at, end) -> {
            if (end.offset() != 0) {
                found.put(at, Shortfall.NOT_MIRRORED);
            }
        });
        for (TopicProgress topic : topics) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                Shortfall shortfall =
                        shortfall(topic.id(), i, topic.partitions().get(i));
                if (shortfall != null) {
                    found.put(new PartitionName(topic.name(), i), shortfall);
                }
            }
        }
        return found;
    }

    public SyncRound with(Map<Uuid, List<End>> otherEnds, Map<PartitionName, End> otherAbsent) {
        return new SyncRound(id, readAtMs, covered, syncedAtMs, otherEnds, otherAbsent);
    }
}
