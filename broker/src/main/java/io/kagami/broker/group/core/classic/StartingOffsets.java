package io.kagami.broker.group.core.classic;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.util.Map;

/**
 * The offsets at which a group's consumers have begun to read mirror topics. A consumer that is no member does not learn that a failover has replaced
 * one, and would skip or repeat the records in between. Only in memory.
 */
public final class StartingOffsets {
    private static final long REPLACED = -1;

    /** Null while it is empty, as it is for most groups. */
    private Map<PartitionName, Long> offsets;

    /** A consumer has fetched the committed offset. */
    public void onFetched(String topic, int partition, long offset, boolean mirrored) {
        if (mirrored) {
            offsets = offsets == null ? new PackedMap<>(Codec.PARTITION, Codec.NUMBER) : offsets;
            offsets.put(new PartitionName(topic, partition), offset);
        } else if (offsets != null) {
            offsets.remove(new PartitionName(topic, partition));
        }
    }

    /** A failover has decided where the group continues. */
    public void onSet(PartitionName at, long offset) {
        if (offsets != null) {
            offsets.computeIfPresent(at, (_, fetched) -> fetched == offset ? fetched : REPLACED);
        }
    }

    public boolean isReplaced(String topic, int partition) {
        return offsets != null && offsets.getOrDefault(new PartitionName(topic, partition), 0L) == REPLACED;
    }
}
