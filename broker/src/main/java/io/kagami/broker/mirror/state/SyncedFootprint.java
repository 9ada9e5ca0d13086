package io.kagami.broker.mirror.state;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.mirror.core.StateTable;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.core.packed.PackedMap;
import io.kagami.protocol.LongNames;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Counts the heap that synced offsets take outside their groups. The store's own tables know their size, and those of the mirror's coordinator have the
 * same entries.
 */
final class SyncedFootprint {
    /** The coordinator's copy of the offsets, their ages, the times of their last commits, and the keys of the covered offsets and the cut's tracker. */
    private static final int TABLES_LIKE_THE_COPY = 5;
    /** What a round and the cut know about a group. */
    private static final int BYTES_PER_GROUP = 200;
    /** The covered offsets and the cut each have a failover row for every group and topic. */
    private static final int ROWS_PER_GROUP_AND_TOPIC = 2;
    /** What these rows and their copies are going to take for an offset, for a group and topic, and for each character of the group's ID. */
    private static final int EXPECTED_PER_OFFSET = 30;

    private static final int EXPECTED_PER_GROUP_AND_TOPIC = 30;
    private static final int EXPECTED_PER_CHARACTER = 3;

    /** A row with a long ID fills a block alone, so it shares nothing with its neighbours. This counts for each offset. */
    private static final int EXPECTED_PER_LONG_CHARACTER = 6;

    private SyncedFootprint() {}

    /**
     * Admits the new offsets of one portion by their group. A portion of ordinary ones is small, and counts once it is stored. One with long IDs could
     * exceed the heap, or at least leave no room to commit any of its offsets.
     */
    static Predicate<String> within(long roomBytes) {
        AtomicLong left = new AtomicLong(roomBytes);
        return group -> {
            long bytes = EXPECTED_PER_LONG_CHARACTER * LongNames.weight(group);
            return bytes < left.getAndUpdate(before -> bytes < before ? before - bytes : before);
        };
    }

    /**
     * For {@link CoordinatorMemory#settleMirrors}.
     *
     * @param copies by mirror
     */
    static long ofShard(
            ClusterImage image,
            int shard,
            StateTable table,
            Map<String, OffsetMap<StoreKey.OfSynced, ?, Long>> copies) {
        return of(
                table,
                copies.entrySet().stream()
                        .filter(mirror -> image.coordinatorShardNumber(mirror.getKey()) == shard)
                        .<OffsetMap<?, ?, ?>>map(Map.Entry::getValue)
                        .toList());
    }

    /** The failover rows follow their offsets only after a round, so the missing ones count from the start. */
    private static long of(StateTable table, List<OffsetMap<?, ?, ?>> copies) {
        PackedMap<?, ?> rows = table.failoverRows();
        // The coordinator has the cut's rows once more, and the values of all rows under shorter keys.
        long bytes = table.synced().bytes() + rows.bytes() * 3 / 2 + rows.valueBytes();
        long expectedRows = 0;
        long expectedBytes = 0;
        for (OffsetMap<?, ?, ?> copy : copies) {
            bytes += TABLES_LIKE_THE_COPY * copy.bytes() + (long) BYTES_PER_GROUP * copy.groupCount();
            expectedRows += (long) ROWS_PER_GROUP_AND_TOPIC * copy.rowCount();
            expectedBytes += (long) EXPECTED_PER_OFFSET * copy.size()
                    + (long) EXPECTED_PER_GROUP_AND_TOPIC * copy.rowCount()
                    + EXPECTED_PER_CHARACTER * copy.rowCharacters()
                    + EXPECTED_PER_LONG_CHARACTER * copy.longCharacters();
        }
        long missingRows = Math.max(0, expectedRows - rows.size());
        return bytes + (missingRows == 0 ? 0 : (long) ((double) missingRows / expectedRows * expectedBytes));
    }
}
