package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.core.packed.OffsetMap;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The offsets from which transactional groups would compute their dropped output again. Retention must keep the records above them. An offset that has
 * not moved for long is that of a stopped application, and holds nothing. All times are those of cuts, so none expires during an outage.
 */
public final class NeededInput {
    private record Position(long offset, long movedAtMs) {}

    private static final Codec<Position> POSITION = new Codec<>(
            (out, position) -> out.number(position.offset()).number(position.movedAtMs()),
            in -> new Position(in.number(), in.number()));

    private OffsetMap<GroupPartition, String, Position> positions = GroupPartition.newMap(POSITION);
    private long additions;

    /** @param whole whether these are all rows of the cut, rather than those that have changed */
    public void onStored(Collection<GroupOffsets> groups, boolean whole, long atMs) {
        OffsetMap<GroupPartition, String, Position> earlier = positions;
        positions = whole ? GroupPartition.newMap(POSITION) : earlier;
        for (GroupOffsets group : groups) {
            Map<Integer, Position> before = earlier.row(group.topic(), group.group());
            before.keySet().forEach(partition -> positions.remove(key(group, partition)));
            if (group.transactional()) {
                group.offsets()
                        .forEach((partition, value) -> positions.put(
                                key(group, partition), moved(before.get(partition), value.offset(), atMs)));
            }
        }
    }

    private static GroupPartition key(GroupOffsets group, int partition) {
        return new GroupPartition(group.group(), new PartitionName(group.topic(), partition));
    }

    private Position moved(Position known, long offset, long atMs) {
        if (known == null || offset < known.offset()) {
            additions++;
        }
        return known != null && known.offset() == offset ? known : new Position(offset, atMs);
    }

    /** For each partition, the lowest offset that has moved after this time. */
    public Map<PartitionName, Long> lowest(long afterMs) {
        Map<PartitionName, Long> lowest = new HashMap<>();
        positions.forEach((key, position) -> {
            if (position.movedAtMs() > afterMs) {
                lowest.merge(key.at(), position.offset(), Math::min);
            }
        });
        return lowest;
    }

    /** Counts the offsets that were new or have moved back, for which earlier holds do not suffice. */
    public long additions() {
        return additions;
    }
}
