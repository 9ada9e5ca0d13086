package io.kagami.mirror.undo.core;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * Decides where an undo puts the groups of one topic.
 *
 * @param startOffsets and {@code endOffsets} bound the records that each log has once it is rewritten
 * @param past by group and partition, the offsets in the point to return to
 * @param unread by group and partition, the first record that a deletion has taken and that is back; it applies without a past offset
 * @param restartsUnknown whether a group without a past offset begins at the log start
 */
public record OffsetTargets(
        List<Long> startOffsets,
        List<Long> endOffsets,
        Map<String, Map<Integer, GroupPosition>> past,
        Map<String, Map<Integer, GroupPosition>> unread,
        boolean restartsUnknown) {
    /** Each group returns to the first record that a deletion has taken from it, if that record is back. */
    public static OffsetTargets afterDeletions(
            List<Long> startOffsets, List<Long> endOffsets, List<LedgerEntry> deletions) {
        Map<String, Map<Integer, GroupPosition>> unread = new TreeMap<>();
        for (LedgerEntry entry : deletions) {
            long start = startOffsets.get(entry.partition());
            entry.groups().forEach((group, offset) -> {
                if (entry.lastOffset() >= start) {
                    unread.computeIfAbsent(group, any -> new TreeMap<>())
                            .merge(
                                    entry.partition(),
                                    GroupPosition.consumer(Math.max(start, offset), -1, ""),
                                    BinaryOperator.minBy(Comparator.comparingLong(GroupPosition::offset)));
                }
            });
        }
        return new OffsetTargets(startOffsets, endOffsets, Map.of(), unread, false);
    }

    /** Adds the offsets of a point. */
    public OffsetTargets with(Map<String, Map<Integer, GroupPosition>> offsets, boolean restarts) {
        return new OffsetTargets(startOffsets, endOffsets, offsets, unread, restarts);
    }

    /**
     * The positions that differ from the current ones, by partition.
     *
     * @param current by partition
     */
    public Map<Integer, GroupPosition> changes(String group, Map<Integer, GroupPosition> current) {
        Map<Integer, GroupPosition> changes = new TreeMap<>();
        for (int partition = 0; partition < endOffsets.size(); partition++) {
            GroupPosition now = current.get(partition);
            GroupPosition target = target(group, partition, now);
            if (target != null) {
                GroupPosition within = target.below(endOffsets.get(partition), -1);
                if (now == null
                        || within.offset() != now.offset()
                        || !within.metadata().equals(now.metadata())) {
                    changes.put(
                            partition,
                            within.isShare() ? within : GroupPosition.consumer(within.offset(), -1, within.metadata()));
                }
            }
        }
        return changes;
    }

    /** Of the groups with these positions, those that would read records again. */
    public List<String> rewound(Map<String, Map<Integer, GroupPosition>> current) {
        return current.keySet().stream()
                .filter(group -> rewinds(current.get(group), changes(group, current.get(group))))
                .sorted()
                .toList();
    }

    private static boolean rewinds(Map<Integer, GroupPosition> current, Map<Integer, GroupPosition> changes) {
        return current.entrySet().stream()
                .anyMatch(now ->
                        changes.getOrDefault(now.getKey(), now.getValue()).offset()
                                < now.getValue().offset());
    }

    /** Null if the group has no offset, and gets none. */
    private GroupPosition target(String group, int partition, GroupPosition now) {
        GroupPosition before = past.getOrDefault(group, Map.of()).get(partition);
        if (before != null) {
            return now == null || now.type() == before.type() ? before : now;
        } else if (now != null && restartsUnknown) {
            return at(now, startOffsets.get(partition));
        }
        // A sync has raised the offset to the log start, even if the group has not moved on the source.
        GroupPosition first = unread.getOrDefault(group, Map.of()).get(partition);
        return now != null && first != null && first.offset() < now.offset() ? at(now, first.offset()) : now;
    }

    /** The metadata describes another position. */
    private static GroupPosition at(GroupPosition position, long offset) {
        GroupPosition moved = GroupPosition.consumer(offset, -1, "");
        return position.isShare() ? moved.asShare() : moved;
    }
}
