package io.kagami.mirror.sync.configs.core;

import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import java.util.stream.Stream;

/**
 * The ways in which a topic's new configs remove more than its present ones.
 *
 * @param age whether records expire sooner
 * @param bytes the lower limit on a partition's size, or {@link Long#MAX_VALUE}
 * @param compaction whether replaced records or tombstones are removed sooner
 */
public record StricterLimits(boolean age, long bytes, boolean compaction) {
    public static StricterLimits between(DestinationConfigs before, DestinationConfigs after) {
        long bytes = limit(after, "delete", "retention.bytes");
        return new StricterLimits(
                limit(after, "delete", "retention.ms") < limit(before, "delete", "retention.ms"),
                bytes < limit(before, "delete", "retention.bytes") ? bytes : Long.MAX_VALUE,
                Stream.of("min.compaction.lag.ms", "delete.retention.ms")
                        .anyMatch(key -> limit(after, "compact", key) < limit(before, "compact", key)));
    }

    private static long limit(DestinationConfigs topic, String rule, String key) {
        return ConfigRules.has(topic.value(RetentionRules.POLICY), rule)
                ? ConfigRules.bound(topic.value(key))
                : Long.MAX_VALUE;
    }
}
