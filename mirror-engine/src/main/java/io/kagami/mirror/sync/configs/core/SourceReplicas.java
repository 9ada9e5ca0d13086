package io.kagami.mirror.sync.configs.core;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import java.util.Map;
import java.util.OptionalInt;

/** A topic that is deleted on the source takes its replication factor along, so the marker {@link RetentionRules#SOURCE_REPLICAS} keeps it. */
public final class SourceReplicas {
    private SourceReplicas() {}

    /**
     * The change that stores the factor, if one is needed. Requires format version 11.
     *
     * @param replicas 0 if the source does not show the mirrored topic, which leaves the marker as it is
     */
    public static Map<String, String> change(Map<String, String> overrides, int replicas) {
        String value = Integer.toString(replicas);
        return replicas == 0 || value.equals(overrides.get(RetentionRules.SOURCE_REPLICAS))
                ? Map.of()
                : Map.of(RetentionRules.SOURCE_REPLICAS, value);
    }

    /** Empty if no release with format version 11 has seen the source's topic. */
    public static OptionalInt of(DestinationConfigs topic) {
        String stored = topic.overrides().get(RetentionRules.SOURCE_REPLICAS);
        return stored == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(stored.trim()));
    }
}
