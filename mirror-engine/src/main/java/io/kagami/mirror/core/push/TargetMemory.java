package io.kagami.mirror.core.push;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * What the coordinators of a push have read on the target and must not forget. It is stored from format 8.
 *
 * @param recreation null unless the target's topic may have been deleted, and the push of its successor has not begun
 * @param offsets of the target's groups, or null if they are not known
 * @param carriedOver the configs that the push or its handovers may have set on the target, apart from the constant ones, as {@code key=value}
 */
public record TargetMemory(Recreation recreation, Map<GroupPartition, SeenOffset> offsets, List<String> carriedOver) {
    public static final TargetMemory NONE = new TargetMemory(null, null, List.of());

    /** For each of the two maps, so that both fit into one metadata record. */
    private static final int BYTES_MAX = 1_500_000;

    private static final int ROW_BYTES = 24;
    private static final int CARRIED_OVER_MAX = 200;

    public record GroupPartition(String group, int partition) {
        /** Sorted. */
        public static Set<String> groups(Collection<GroupPartition> keys) {
            return keys.stream().map(GroupPartition::group).collect(Collectors.toCollection(TreeSet::new));
        }
    }

    /**
     * @param offset as it was last read, or -1 if there was none
     * @param replacement what a handover may have committed since, or -1 if the offset may stay
     */
    public record SeenOffset(long offset, long replacement) {
        /** An offset above the end of the target's log says nothing about the records that are pushed there. */
        public static SeenOffset beforePush(long offset, long endOffset) {
            return new SeenOffset(offset, offset > endOffset ? offset : -1);
        }
    }

    /**
     * What the target had for a topic that is recreated.
     *
     * @param topicId of the deleted topic
     * @param commonOffsets by partition; below them, it had the same records as this cluster
     */
    public record Recreation(
            String clusterId,
            Uuid topicId,
            int replicas,
            Map<String, String> overrides,
            List<Long> commonOffsets,
            Map<GroupPartition, SavedOffset> offsets) {}

    /** @param metadata from {@code GroupPosition.storedMetadata} */
    public record SavedOffset(long offset, String metadata) {}

    /** Drops offsets that are too many to store. */
    public TargetMemory withOffsets(Map<GroupPartition, SeenOffset> seen) {
        return new TargetMemory(recreation, fits(seen, offset -> "") ? Map.copyOf(seen) : null, carriedOver);
    }

    public TargetMemory withRecreation(Recreation changed) {
        return new TargetMemory(changed, offsets, carriedOver);
    }

    public TargetMemory plusCarriedOver(List<String> added) {
        return new TargetMemory(
                recreation,
                offsets,
                Stream.concat(added.stream(), carriedOver.stream())
                        .limit(CARRIED_OVER_MAX)
                        .toList());
    }

    public static <T> boolean fits(Map<GroupPartition, T> offsets, Function<T, String> metadata) {
        long textBytes = Stream.concat(
                        offsets.keySet().stream().map(GroupPartition::group).distinct(),
                        offsets.values().stream().map(metadata))
                .mapToLong(text -> text.getBytes(StandardCharsets.UTF_8).length)
                .sum();
        return textBytes + (long) ROW_BYTES * offsets.size() <= BYTES_MAX;
    }
}
