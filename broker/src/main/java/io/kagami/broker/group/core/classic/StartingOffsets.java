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
    /** A failover has set an offset that a consumer may have fetched from an earlier coordinator. */
    private static final long UNKNOWN = -2;

    /** Null until it is needed, which is never for most groups. */
    private Map<PartitionName, Long> offsets;

    private Map<PartitionName, Long> offsets() {
        offsets = offsets == null ? new PackedMap<>(Codec.PARTITION, Codec.NUMBER) : offsets;
        return offsets;
    }

    /** An old consumer or a tool has fetched the committed offset. */
    public void onFetched(String topic, int partition) {
        if (offsets != null) {
            offsets.remove(new PartitionName(topic, partition), UNKNOWN);
        }
    }

    /** A consumer has fetched it. */
    public void onFetchedStable(String topic, int partition, long offset, boolean mirrored) {
        if (mirrored) {
            offsets().put(new PartitionName(topic, partition), offset);
        } else if (offsets != null) {
            offsets.remove(new PartitionName(topic, partition));
        }
    }

    /** A failover has decided where the group continues. */
    public void onSet(PartitionName at, long offset) {
        offsets().merge(at, UNKNOWN, (fetched, _) -> fetched == offset || fetched == UNKNOWN ? fetched : REPLACED);
    }

    /** A doubt refuses only one commit, because an application that seeks by itself never fetches. */
    public boolean refusesCommit(String topic, int partition) {
        if (offsets == null) {
            return false;
        }
        PartitionName at = new PartitionName(topic, partition);
        return offsets.remove(at, UNKNOWN) || offsets.getOrDefault(at, 0L) == REPLACED;
    }
}
