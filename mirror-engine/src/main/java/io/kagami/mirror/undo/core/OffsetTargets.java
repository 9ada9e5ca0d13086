package io.kagami.mirror.undo.core;

import io.kagami.mirror.sync.offsets.core.GroupPosition;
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
 * @param past by group and partition, the offsets to return to
 * @param raises whether a lower offset returns too, as after a mistaken reset
 * @param restartsUnknown whether a group without a past offset begins at the log start
 */
public record OffsetTargets(
        List<Long> startOffsets,
        List<Long> endOffsets,
        Map<String, Map<Integer, GroupPosition>> past,
        boolean raises,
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
        return new OffsetTargets(startOffsets, endOffsets, unread, false, false);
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
            GroupPosition target =
                    target(now, past.getOrDefault(group, Map.of()).get(partition), startOffsets.get(partition));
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

    /** Null if the group has no offset, and gets none. */
    private GroupPosition target(GroupPosition now, GroupPosition before, long startOffset) {
        if (before == null) {
            return now != null && restartsUnknown ? at(now, startOffset) : now;
        } else if (raises) {
            return now == null || now.type() == before.type() ? before : now;
        }
        return now != null && before.offset() < now.offset() ? at(now, before.offset()) : now;
    }

    /** The metadata describes another position. */
    private static GroupPosition at(GroupPosition position, long offset) {
        GroupPosition moved = GroupPosition.consumer(offset, -1, "");
        return position.isShare() ? moved.asShare() : moved;
    }
}
