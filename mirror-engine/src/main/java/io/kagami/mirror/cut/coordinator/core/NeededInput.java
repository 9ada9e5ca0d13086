package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.cut.core.GroupOffsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The offsets from which transactional groups would compute their dropped output again. Retention must keep the records above them. An offset that has
 * not moved for long is that of a stopped application, and holds nothing. All times are those of cuts, so none expires during an outage.
 */
public final class NeededInput {
    private record Position(long offset, long movedAtMs) {}

    private record Row(String group, String topic) {}

    private final Map<Row, Map<Integer, Position>> rows = new HashMap<>();
    private long additions;

    /** @param whole whether these are all rows of the cut, rather than those that have changed */
    public void onStored(List<GroupOffsets> groups, boolean whole, long atMs) {
        if (whole) {
            rows.keySet()
                    .retainAll(groups.stream()
                            .map(group -> new Row(group.group(), group.topic()))
                            .collect(Collectors.toSet()));
        }
        for (GroupOffsets group : groups) {
            rows.compute(
                    new Row(group.group(), group.topic()),
                    (row, before) ->
                            group.transactional() ? moved(before == null ? Map.of() : before, group, atMs) : null);
        }
    }

    private Map<Integer, Position> moved(Map<Integer, Position> before, GroupOffsets group, long atMs) {
        Map<Integer, Position> positions = new HashMap<>();
        group.offsets().forEach((partition, value) -> {
            Position known = before.get(partition);
            if (known == null || value.offset() < known.offset()) {
                additions++;
            }
            positions.put(
                    partition,
                    known != null && known.offset() == value.offset() ? known : new Position(value.offset(), atMs));
        });
        return positions;
    }

    /** For each partition, the lowest offset that has moved after this time. */
    public Map<PartitionName, Long> lowest(long afterMs) {
        Map<PartitionName, Long> lowest = new HashMap<>();
        rows.forEach((row, positions) -> positions.forEach((partition, position) -> {
            if (position.movedAtMs() > afterMs) {
                lowest.merge(new PartitionName(row.topic(), partition), position.offset(), Math::min);
            }
        }));
        return lowest;
    }

    /** Counts the offsets that were new or have moved back, for which earlier holds do not suffice. */
    public long additions() {
        return additions;
    }
}
