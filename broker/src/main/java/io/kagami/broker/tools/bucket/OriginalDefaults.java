package io.kagami.broker.tools.bucket;

import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.core.ClusterImage;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;

/** The original's server files may be lost. With other topic defaults, the new node would delete records or refuse writes. */
final class OriginalDefaults {
    private static final List<String> KEYS = List.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.RETENTION_MS_CONFIG,
            TopicConfig.RETENTION_BYTES_CONFIG,
            TopicConfig.DELETE_RETENTION_MS_CONFIG,
            TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
            TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG);

    private OriginalDefaults() {}

    /** The original's defaults that the new node would not have. Cluster-wide dynamic configs are recovered, and override its file. */
    static SortedMap<String, String> differing(
            Map<String, String> original, ClusterImage point, Map<String, String> inFile) {
        Map<String, String> clusterWide = point.brokerConfigs().getOrDefault(ClusterImage.ALL_BROKERS, Map.of());
        SortedMap<String, String> differing = new TreeMap<>();
        for (String key : KEYS) {
            String before = TopicConfigs.value(key, Map.of(), original);
            if (!before.equals(TopicConfigs.brokerKey(key)
                    .map(clusterWide::get)
                    .orElse(TopicConfigs.value(key, Map.of(), inFile)))) {
                differing.put(key, before);
            }
        }
        return differing;
    }
}
