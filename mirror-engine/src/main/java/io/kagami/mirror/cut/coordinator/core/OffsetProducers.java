package io.kagami.mirror.cut.coordinator.core;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The most recent producers whose commits have all had offsets. Only their dropped transactions are computed again after a failover. */
final class OffsetProducers {
    static final int MAX = 4_096;

    /** By producer ID, the least recent first. */
    private final Map<Long, Boolean> always = new LinkedHashMap<>(16, 0.75f, true);
    /** Null after a change. */
    private Set<Long> ids;

    void onCommit(long producerId, boolean hasOffsets) {
        Boolean before = always.get(producerId);
        if (before == null || (before && !hasOffsets)) {
            always.put(producerId, hasOffsets);
            ids = null;
        }
        if (always.size() > MAX) {
            always.remove(always.keySet().iterator().next());
        }
    }

    Set<Long> ids() {
        if (ids == null) {
            ids = always.entrySet().stream()
                    .filter(Map.Entry::getValue)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toUnmodifiableSet());
        }
        return ids;
    }
}
