package io.kagami.broker.config;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.mirror.core.configs.ConfigRules;
import java.util.Map;
import java.util.Optional;

/**
 * The broker configs by which a single node would delete data of the whole cluster, as the leader of a partition or as a coordinator. Each broker
 * therefore declares its file's values in the metadata, and all brokers use the value that deletes least.
 */
public enum SharedRetention {
    RECORD_AGE("log.retention.ms"),
    LOG_SIZE("log.retention.bytes"),
    CLEANUP_POLICY("log.cleanup.policy"),
    TOMBSTONES("log.cleaner.delete.retention.ms"),
    MIN_COMPACTION_LAG("log.cleaner.min.compaction.lag.ms"),
    /** It must not fall below the shared minimum. */
    MAX_COMPACTION_LAG("log.cleaner.max.compaction.lag.ms"),
    OFFSETS("offsets.retention.minutes"),
    LEDGER("mirror.ledger.retention.ms"),
    BUCKET_HISTORY("bucket.history.ms");

    private final String key;
    private final Optional<String> topicKey;

    SharedRetention(String key) {
        this.key = key;
        this.topicKey = TopicConfigs.ofBrokerKey(key);
    }

    public String key() {
        return key;
    }

    /** The topic config whose default it sets. */
    public Optional<String> topicKey() {
        return topicKey;
    }

    /** Whether Kafka has the config, whose operators expect a value that they have written to apply at once. */
    public boolean isKafkaConfig() {
        return this != LEDGER && this != BUCKET_HISTORY;
    }

    /** The value that a server file states, if any. */
    public Optional<String> statedIn(StaticConfig file) {
        return topicKey.isPresent()
                ? topicKey.map(file.topicDefaults()::get)
                : Optional.ofNullable(file.shown().get(key).inFile());
    }

    /** The value that a server file states, or the default. */
    public String valueIn(StaticConfig file) {
        return statedIn(file)
                .or(() -> topicKey.map(TopicConfigs::defaultValue))
                .orElseGet(() -> BrokerKey.byKey().get(key).defaultValue())
                .trim();
    }

    /** The value that deletes least among {@code own} and those of all brokers, whose dynamic configs override their files. */
    public String inCluster(ClusterImage image, String own) {
        Map<String, Map<String, String>> configs = image.brokerConfigs();
        String result = own;
        for (Map.Entry<String, Map<String, String>> entry : configs.entrySet()) {
            if (ClusterImage.isServerFile(entry.getKey()) && entry.getValue().containsKey(key)) {
                String clusterWide = configs.getOrDefault(ClusterImage.ALL_BROKERS, Map.of())
                        .getOrDefault(key, entry.getValue().get(key));
                String node = entry.getKey().substring(ClusterImage.SERVER_FILE.length());
                result = safer(result, configs.getOrDefault(node, Map.of()).getOrDefault(key, clusterWide));
            }
        }
        return result;
    }

    public long inCluster(ClusterImage image, long own) {
        return Long.parseLong(inCluster(image, Long.toString(own)));
    }

    /** A value that deletes only what both do. It is {@code first}, as it is spelled, unless that deletes more. */
    public String safer(String first, String second) {
        return ConfigRules.safer(this == CLEANUP_POLICY, first, second);
    }
}
