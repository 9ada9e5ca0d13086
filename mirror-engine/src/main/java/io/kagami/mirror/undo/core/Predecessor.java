package io.kagami.mirror.undo.core;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.status.KeptId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * A topic that the source has recreated, and whose copy has made room for the new one. Its records are in kept ranges, and this is all else that an
 * undo needs.
 *
 * @param index the copy's desired index, which orders the predecessors of one name
 * @param leaderEpoch the highest of its partitions
 * @param endOffsets by partition
 * @param offsets by group and partition
 * @param displaced the copies of later topics that an undo has removed for it
 */
public record Predecessor(
        String name,
        Uuid topicId,
        Uuid sourceTopicId,
        long index,
        int leaderEpoch,
        Map<String, String> overrides,
        List<Long> endOffsets,
        Map<String, Map<Integer, GroupPosition>> offsets,
        Stage stage,
        List<Displaced> displaced) {
    /** The names are stored. */
    public enum Stage {
        /** The copy is about to be deleted, or the new topic about to be started. */
        REPLACING,
        REPLACED,
        /** An undo has given it its name again, or is about to. Its logs are empty until the undo's stop refills them. */
        REINSTATED
    }

    /** The kept range of one partition of a later topic. */
    public record Displaced(Uuid sourceTopicId, int partition, KeptId range) {}

    public Predecessor with(Stage next) {
        return with(next, List.of());
    }

    public Predecessor with(Stage next, List<Displaced> more) {
        return new Predecessor(
                name,
                topicId,
                sourceTopicId,
                index,
                leaderEpoch,
                overrides,
                endOffsets,
                offsets,
                next,
                Stream.concat(displaced.stream(), more.stream()).distinct().toList());
    }

    /** A topic that an undo has reinstated, but not returned, lacks some or all of what it had. */
    public Predecessor after(Predecessor earlier) {
        Map<String, Map<Integer, GroupPosition>> groups = new TreeMap<>(earlier.offsets);
        groups.putAll(offsets);
        return new Predecessor(
                name,
                topicId,
                sourceTopicId,
                earlier.index,
                Math.max(leaderEpoch, earlier.leaderEpoch),
                overrides,
                IntStream.range(0, endOffsets.size())
                        .mapToObj(partition -> Math.max(endOffsets.get(partition), earlier.endOffsets.get(partition)))
                        .toList(),
                groups,
                stage,
                earlier.displaced);
    }

    public boolean isEmpty() {
        return endOffsets.stream().allMatch(offset -> offset == 0);
    }
}
