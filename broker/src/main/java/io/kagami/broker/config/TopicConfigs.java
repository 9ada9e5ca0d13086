package io.kagami.broker.config;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.log.LogOptions;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;

/** Validates and resolves topic configs, as defined by {@link TopicKey}. */
public final class TopicConfigs {
    /** Whether a mirror topic may follow its source through an unclean election, or fails instead. */
    public static final String MIRROR_UNCLEAN_ELECTION = ConfigRules.UNCLEAN_ELECTION;

    private static final ConfigDef DEFINITIONS = define();
    /** Topic-level key to the broker-level key that sets its default. */
    private static final Map<String, String> BROKER_KEYS = brokerKeys();

    private static final int INDEX_BYTES_MIN = 1 << 16;

    private TopicConfigs() {}

    /** Names that every topic shows, sorted. */
    public static Collection<String> names() {
        return names(Map.of());
    }

    /** Names that a topic with these overrides shows, sorted: internal keys are among them only where they are set. */
    public static Collection<String> names(Map<String, String> overrides) {
        return DEFINITIONS.configKeys().values().stream()
                .filter(key -> !key.internalConfig || overrides.containsKey(key.name))
                .map(key -> key.name)
                .filter(name -> !RetentionRules.HIDDEN_MARKERS.contains(name))
                .sorted()
                .toList();
    }

    public static boolean known(String name) {
        return DEFINITIONS.configKeys().containsKey(name);
    }

    public static ConfigDef.Type type(String name) {
        return key(name).type;
    }

    public static String documentation(String name) {
        return key(name).documentation;
    }

    /** Kafka's default as DescribeConfigs prints it. */
    public static String defaultValue(String name) {
        return ConfigDef.convertToString(key(name).defaultValue, type(name));
    }

    /** The broker-level key that sets the default of a topic-level one, if Kafka has one. */
    public static Optional<String> brokerKey(String name) {
        return Optional.ofNullable(BROKER_KEYS.get(name));
    }

    /** The topic-level key whose default this broker-level one sets. */
    public static Optional<String> ofBrokerKey(String brokerKey) {
        return BROKER_KEYS.entrySet().stream()
                .filter(each -> each.getValue().equals(brokerKey))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** The effective value: the topic's override, else the broker's, else Kafka's default. Null only for an unset internal key. */
    public static String value(String name, Map<String, String> overrides, Map<String, String> defaults) {
        if (name.equals(MIRROR_UNCLEAN_ELECTION) || name.equals(ConfigRules.UNCLEAN_ELECTION_ALIAS)) {
            return String.valueOf(ConfigRules.followsUncleanElection(overrides));
        }
        String value = overrides.get(name);
        if (value == null) {
            value = defaults.get(name);
        }
        return value == null ? defaultValue(name) : value;
    }

    /** The overrides as DescribeConfigs prints them, whatever they looked like when they were set. They must have passed {@link #problem}. */
    public static Map<String, String> printed(Map<String, String> overrides) {
        Map<String, String> all = withoutRepeats(overrides);
        all.replaceAll((name, value) -> printed(name, value, type(name)));
        return all;
    }

    /** A value in the one form that Kafka gives to all that mean the same. */
    public static String printed(String name, String value, ConfigDef.Type type) {
        return ConfigDef.convertToString(ConfigDef.parseType(name, value, type), type);
    }

    /** What is wrong with these overrides, as a sentence for the client; empty when they may be set. */
    public static Optional<String> problem(Map<String, String> overrides) {
        for (Map.Entry<String, String> override : new TreeMap<>(overrides).entrySet()) {
            if (!known(override.getKey())) {
                return Optional.of("Unknown topic config name: " + override.getKey());
            }
            if (override.getValue() == null) {
                return Optional.of("Null value not supported for topic configs: " + override.getKey());
            }
        }
        try {
            return conflict(DEFINITIONS.parse(withoutRepeats(overrides)));
        } catch (ConfigException e) {
            return Optional.of(e.getMessage());
        }
    }

    /**
     * Sizes and times of a topic's logs. The values must have passed {@link #problem}. That check trims as
     * {@link String#trim} does, control characters included, so every reader of a stored value must do the same.
     */
    public static LogOptions logOptions(Map<String, String> overrides, Map<String, String> defaults) {
        String internal = value(OwnTopics.INTERNAL_SEGMENT_BYTES, overrides, defaults);
        String segmentBytes =
                internal != null ? internal : value(TopicConfig.SEGMENT_BYTES_CONFIG, overrides, defaults);
        // Kafka takes the smallest at its word and rolls at each batch; an index is sparse, a small one saves nothing
        int indexBytes = Integer.parseInt(value(TopicConfig.SEGMENT_INDEX_BYTES_CONFIG, overrides, defaults)
                .trim());
        String policy = value(TopicConfig.CLEANUP_POLICY_CONFIG, overrides, defaults);
        return new LogOptions(
                Integer.parseInt(segmentBytes.trim()),
                number(TopicConfig.SEGMENT_MS_CONFIG, overrides, defaults),
                number(TopicConfig.SEGMENT_JITTER_MS_CONFIG, overrides, defaults),
                (int) number(TopicConfig.INDEX_INTERVAL_BYTES_CONFIG, overrides, defaults),
                Math.max(INDEX_BYTES_MIN, indexBytes),
                Boolean.parseBoolean(value(TopicConfig.PREALLOCATE_CONFIG, overrides, defaults)
                        .trim()),
                LogOptions.DEFAULT.producerExpiryMs(),
                new LogOptions.Retention(
                        policy.contains(TopicConfig.CLEANUP_POLICY_DELETE),
                        number(TopicConfig.RETENTION_MS_CONFIG, overrides, defaults),
                        number(TopicConfig.RETENTION_BYTES_CONFIG, overrides, defaults),
                        number(TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, overrides, defaults)),
                new LogOptions.Compaction(
                        policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT),
                        number(TopicConfig.DELETE_RETENTION_MS_CONFIG, overrides, defaults),
                        number(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, overrides, defaults),
                        number(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, overrides, defaults),
                        Double.parseDouble(value(TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG, overrides, defaults)
                                .trim())),
                new LogOptions.Flush(
                        number(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, overrides, defaults),
                        number(TopicConfig.FLUSH_MS_CONFIG, overrides, defaults)),
                Offloading.of(key -> value(key, overrides, defaults)));
    }

    private static long number(String name, Map<String, String> overrides, Map<String, String> defaults) {
        return Long.parseLong(value(name, overrides, defaults).trim());
    }

    /** Kafka takes a list that names a value twice, though its check of the single value does not. */
    private static Map<String, String> withoutRepeats(Map<String, String> overrides) {
        Map<String, String> all = new HashMap<>(overrides);
        all.replaceAll((name, value) -> type(name) == ConfigDef.Type.LIST && !value.isBlank()
                ? String.join(",", new LinkedHashSet<>(List.of(value.strip().split("\\s*,\\s*", -1))))
                : value);
        return all;
    }

    private static Optional<String> conflict(Map<String, Object> parsed) {
        Object min = parsed.get(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG);
        Object max = parsed.get(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG);
        if ((Long) min > (Long) max) {
            return Optional.of("conflict topic config setting min.compaction.lag.ms (" + min
                    + ") > max.compaction.lag.ms (" + max + ")");
        }
        return Optional.empty();
    }

    private static ConfigKey key(String name) {
        ConfigKey key = DEFINITIONS.configKeys().get(name);
        if (key == null) {
            throw new IllegalArgumentException("there is no topic config " + name);
        }
        return key;
    }

    private static ConfigDef define() {
        ConfigDef def = new ConfigDef();
        for (TopicKey key : TopicKey.values()) {
            ValueRule rule = key.rule();
            if (key.internal()) {
                Validator ifSet = (name, value) -> {
                    if (value != null) {
                        rule.validator().ensureValid(name, value);
                    }
                };
                def.defineInternal(key.key(), rule.type(), null, ifSet, Importance.LOW, key.doc());
            } else {
                def.define(key.key(), rule.type(), key.defaultValue(), rule.validator(), Importance.MEDIUM, key.doc());
            }
        }
        return def;
    }

    private static Map<String, String> brokerKeys() {
        Map<String, String> keys = new HashMap<>();
        for (TopicKey key : TopicKey.values()) {
            if (key.brokerKey() != null) {
                keys.put(key.key(), key.brokerKey());
            }
        }
        return Map.copyOf(keys);
    }
}
